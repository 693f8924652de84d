#include "tui/program/node_log.h"

#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/checksum.h"
#include "engine/base/exit_text.h"
#include "engine/base/limits.h"
#include "tui/program/output.h"

enum {
    WINDOW_MS = 5000, /* in which like events are one line */
    SLOTS = 64,       /* lines in that time, … */
    CHILD_SLOTS = 48, /* … and how many of them children may have: a lost node is always said */
    TEXT_BYTES = 200, /* of an event that is kept until its number is said */
    PLACES = 256,     /* of the hash table of rows */
};

enum form { FORM_TEXT, FORM_JSON, FORM_JOURNAL };

struct row {
    const char *type; /* of the event */
    enum ph_log_level level;
    const char *said; /* behind the id of a child, or behind "hub NAME" */
    const char *cure; /* behind the text of the event; NULL: nothing */
    bool plain;       /* it was said before there were times and levels, and scripts know it so */
    bool always;      /* also said by the node of a script, as those that are plain */
    bool alike;       /* those of a hub are counted together, whatever their texts */
    bool sum;         /* only the number is said */
};

static const struct row rows[] = {
    {.type = "check_failed", .level = PH_LOG_WARNING, .said = "failed its check: "},
    {.type = "child_backoff", .level = PH_LOG_INFO, .said = ""},
    {.type = "child_conflict",
     .level = PH_LOG_ERROR,
     .said = "has a state that needs a decision: "},
    {.type = "child_duplicate", .level = PH_LOG_NOTICE, .said = "ran twice: "},
    {.type = "child_exited", .level = PH_LOG_WARNING, .said = "ended by itself: "},
    {.type = "child_failed", .level = PH_LOG_ERROR, .said = "was given up: "},
    {.type = "child_handed_on", .level = PH_LOG_NOTICE, .said = "goes to another node: "},
    {.type = "child_killed", .level = PH_LOG_WARNING, .said = "was killed: "},
    {.type = "child_moved",
     .level = PH_LOG_NOTICE,
     .said = ": children that came from other nodes: ",
     .sum = true},
    {.type = "child_restarted", .level = PH_LOG_NOTICE, .said = "was restarted: "},
    {.type = "child_resumed", .level = PH_LOG_INFO, .said = "goes on here: "},
    {.type = "child_retry", .level = PH_LOG_INFO, .said = ""},
    {.type = "child_started", .level = PH_LOG_INFO, .said = "was started"},
    {.type = "child_stopped", .level = PH_LOG_INFO, .said = "was stopped: "},
    {.type = "child_unfit", .level = PH_LOG_WARNING, .said = "cannot run here: "},
    {.type = "child_unhealthy", .level = PH_LOG_WARNING, .said = "is being stopped: "},
    {.type = "children_stopped",
     .level = PH_LOG_NOTICE,
     .said = " does not start what a command has stopped: "},
    {.type = "children_withheld", .level = PH_LOG_WARNING, .said = " withholds children: "},
    {.type = "config_differs",
     .level = PH_LOG_NOTICE,
     .said = "is not as the configuration says: "},
    {.type = "control_failed", .level = PH_LOG_ERROR, .said = ": the control socket is gone: "},
    {.type = "copy_failed", .level = PH_LOG_ERROR, .said = ": the journal is not copied: "},
    {.type = "copy_kept", .level = PH_LOG_NOTICE, .said = ": "},
    {.type = "copy_set_aside", .level = PH_LOG_WARNING, .said = ": "},
    {.type = "drain", .level = PH_LOG_NOTICE, .said = " empties node "},
    {.type = "drained", .level = PH_LOG_NOTICE, .said = " begins drained: "},
    {.type = "gate_discarded", .level = PH_LOG_WARNING, .said = ": a lock discards requests: "},
    {.type = "gate_dropped", .level = PH_LOG_WARNING, .said = " ends, and drops "},
    {.type = "gate_expired", .level = PH_LOG_WARNING, .said = ": a lock has expired: "},
    {.type = "gate_full", .level = PH_LOG_WARNING, .said = " refuses events and requests: "},
    {.type = "heir_missing", .level = PH_LOG_WARNING, .said = " begins without node "},
    {.type = "hook_dropped", .level = PH_LOG_WARNING, .said = ": hook ", .plain = true},
    {.type = "hook_failed", .level = PH_LOG_WARNING, .said = ": a hook has failed: "},
    {.type = "hub_stopping", .level = PH_LOG_INFO, .said = " ends with "},
    {.type = "journal_damaged", .level = PH_LOG_ERROR, .said = ": the journal is damaged: "},
    {.type = "journal_failed", .level = PH_LOG_ERROR, .said = ": the journal cannot be written: "},
    {.type = "journal_kept", .level = PH_LOG_NOTICE, .said = ": the journal is complete: "},
    {.type = "journal_refused",
     .level = PH_LOG_WARNING,
     .said = ": the journal has what this version cannot read: "},
    {.type = "journal_torn",
     .level = PH_LOG_WARNING,
     .said = ": the journal had an incomplete end: "},
    {.type = "keys_unsaved", .level = PH_LOG_WARNING, .said = ": keys cannot be written: "},
    {.type = "leader_elected", .level = PH_LOG_INFO, .said = " is balanced by node "},
    {.type = "leave_aborted", .level = PH_LOG_WARNING, .said = " does not leave: "},
    {.type = "leave_late", .level = PH_LOG_WARNING, .said = " leaves, but "},
    {.type = "leaving", .level = PH_LOG_NOTICE, .said = " leaves the others: "},
    {.type = "link_failed", .level = PH_LOG_WARNING, .said = " has no link with "},
    {.type = "log_failed", .level = PH_LOG_WARNING, .said = "has trouble with its log: "},
    {.type = "member_refused", .level = PH_LOG_ERROR, .said = " refuses a node: "},
    {.type = "move_aborted", .level = PH_LOG_WARNING, .said = "was not moved "},
    {.type = "no_taker", .level = PH_LOG_WARNING, .said = " hands nothing over: "},
    {.type = "node_down", .level = PH_LOG_WARNING, .said = " has lost node "},
    {.type = "node_left", .level = PH_LOG_NOTICE, .said = " was left by node "},
    {.type = "node_up", .level = PH_LOG_NOTICE, .said = " was joined by node "},
    {.type = "options_set", .level = PH_LOG_NOTICE, .said = " has new options: "},
    {.type = "options_taken",
     .level = PH_LOG_WARNING,
     .said = " has other options than this node: ",
     .cure = "; `hub set` changes them on all nodes",
     .plain = true},
    {.type = "output_dropped", .level = PH_LOG_WARNING, .said = "lost output: "},
    {.type = "partitioned", .level = PH_LOG_ERROR, .said = " is cut off: "},
    {.type = "quorum_regained", .level = PH_LOG_NOTICE, .said = " has its quorum again: "},
    {.type = "quorum_reset", .level = PH_LOG_NOTICE, .said = " has a new quorum: "},
    {.type = "reconciled", .level = PH_LOG_INFO, .said = ": "},
    {.type = "recovery_forced", .level = PH_LOG_WARNING, .said = " waits no longer: "},
    {.type = "recovery_released", .level = PH_LOG_NOTICE, .said = " starts its children "},
    {.type = "replica_promoted", .level = PH_LOG_NOTICE, .said = "was promoted from a replica"},
    {.type = "request_dropped",
     .level = PH_LOG_WARNING,
     .said = " drops a request: ",
     .always = true,
     .alike = true},
    {.type = "session_lost", .level = PH_LOG_WARNING, .said = " has lost its session with node "},
    {.type = "shutdown_late", .level = PH_LOG_ERROR, .said = " did not end in time: "},
    {.type = "socket_failed",
     .level = PH_LOG_WARNING,
     .said = "broke the protocol of its socket: "},
    {.type = "start_dropped",
     .level = PH_LOG_WARNING,
     .said = " drops a start: ",
     .always = true,
     .alike = true},
    {.type = "start_failed", .level = PH_LOG_ERROR, .said = "could not be started: "},
    {.type = "start_refused", .level = PH_LOG_WARNING, .said = "was not started or replaced: "},
    {.type = "state_lost", .level = PH_LOG_ERROR, .said = "lost its state: "},
    {.type = "stream_failed", .level = PH_LOG_WARNING, .said = "gives its replicas no state: "},
    {.type = "tombstones_kept", .level = PH_LOG_WARNING, .said = ": "},
    {.type = "undrain", .level = PH_LOG_NOTICE, .said = " gives children again to node "},
    {.type = "unlinked", .level = PH_LOG_WARNING, .said = " begins without --listen: "},
    {.type = "waits", .level = PH_LOG_INFO, .said = " waits: "},
};

_Static_assert(PH_COUNT_OF(rows) < PLACES / 2, "a search soon comes to a free place");

/* An end without an error is no news. */
static const struct row job_done = {
    .type = "child_exited", .level = PH_LOG_INFO, .said = "ended by itself: "};

static const struct row left_out = {
    .type = "", .level = PH_LOG_WARNING, .said = "events that only `events` lists: ", .sum = true};

/* The texts are borrowed: most events of a mass move or restart are only counted. */
struct event {
    const struct row *row;
    const char *hub, *id, *text;
    uint64_t id_hash;
};

/* Events of one kind in one window. */
struct slot {
    const struct row *row; /* NULL: free */
    uint64_t id_hash;
    char hub[PH_NAME_MAX + 1];
    char id[PH_ID_MAX + 1];    /* "" for the hub */
    char text[TEXT_BYTES + 1]; /* of the last one */
    uint64_t count;            /* how many have not been said */
    uint64_t until_ms;
};

struct ph_node_log {
    enum form form;
    enum ph_log_level level;
    bool full;
    struct ph_waiter *waiter;
    /* The rows that this log says, by the hashes of their types: every event is looked up. */
    const struct row *said[PLACES];
    pthread_mutex_t lock; /* guards the slots, and keeps lines apart */
    struct slot slots[SLOTS];
    struct slot left_out; /* events without a slot, and lines that nobody read */
    uint64_t review_ms;   /* no window ends before */
    bool torn;            /* a terminal took only the beginning of the last line */
};

/* ---- Lines ---------------------------------------------------------------------------------- */

struct line {
    enum ph_log_level level;
    const char *type, *hub, *id, *text;
    bool plain;
};

static const char *const level_names[] = {
    [PH_LOG_ERROR] = "error",
    [PH_LOG_WARNING] = "warning",
    [PH_LOG_NOTICE] = "notice",
    [PH_LOG_INFO] = "info",
};

static void put_json(const struct line *line, struct ph_text *out)
{
    const char *const members[][2] = {
        {"type", line->type}, {"hub", line->hub}, {"id", line->id}, {"text", line->text}};
    ph_text_put(out, "{\"time\":\"");
    ph_text_time(out, ph_wall_ms());
    ph_text_printf(out, "\",\"level\":\"%s\"", level_names[line->level]);
    for (size_t i = 0; i < PH_COUNT_OF(members); i++) {
        ph_text_printf(out, ",\"%s\":", members[i][0]);
        ph_text_json(out, members[i][1], strlen(members[i][1]));
    }
    ph_text_put(out, "}\n");
}

static void put_line(enum form form, const struct line *line, struct ph_text *out)
{
    if (form == FORM_JSON) {
        put_json(line, out);
        return;
    }
    if (form == FORM_JOURNAL) {
        ph_text_printf(out, "<%d>", (int)line->level);
        ph_text_printable(out, line->id, strlen(line->id));
        ph_text_put(out, *line->id ? ": " : "");
    } else if (line->plain) {
        ph_text_put(out, "prochub: ");
    } else {
        ph_text_time(out, ph_wall_ms());
        ph_text_printf(out, " %s ", level_names[line->level]);
        ph_text_printable(out, *line->id ? line->id : "-", *line->id ? strlen(line->id) : 1);
        ph_text_put(out, " ");
    }
    ph_text_printable(out, line->text, strlen(line->text));
    ph_text_put(out, "\n");
}

/* False if nobody reads, or the line is too long for a pipe to take it in one piece. */
static bool write_line(struct ph_node_log *log, const struct ph_text *line)
{
    if (line->length > PIPE_BUF || (log->torn && ph_output_now(STDERR_FILENO, "\n", 1) != 1))
        return false;
    ssize_t written = ph_output_now(STDERR_FILENO, line->data, line->length);
    log->torn = written > 0 && (size_t)written < line->length;
    return written == (ssize_t)line->length;
}

/* ---- Events --------------------------------------------------------------------------------- */

static void put_words(const struct slot *slot, const char *text, struct ph_text *out)
{
    const struct row *row = slot->row;
    if (!*slot->id && *slot->hub)
        ph_text_printf(out, "hub %s", slot->hub);
    size_t length = strlen(row->said);
    bool leads_nowhere = !row->sum && !*text && length > 2 && row->said[length - 2] == ':';
    ph_text_append(out, row->said, length - (leads_nowhere ? 2 : 0));
    if (row->sum) {
        ph_text_printf(out, "%llu", (unsigned long long)slot->count);
        return;
    }
    ph_text_printf(out, "%s%s", text, row->cure ? row->cure : "");
    if (slot->count)
        ph_text_printf(out, " (%llu more)", (unsigned long long)slot->count);
}

static bool say_slot(struct ph_node_log *log, const struct slot *slot, const char *text)
{
    struct ph_text words = PH_TEXT_INIT, out = PH_TEXT_INIT;
    put_words(slot, text, &words);
    struct line line = {
        .level = slot->row->level,
        .type = slot->row->type,
        .hub = slot->hub,
        .id = slot->id,
        .text = words.data,
        .plain = slot->row->plain,
    };
    put_line(log->form, &line, &out);
    bool said = write_line(log, &out);
    ph_text_fini(&words);
    ph_text_fini(&out);
    return said;
}

/* Says what is counted; what nobody reads joins the events without a slot. */
static void say_count(struct ph_node_log *log, struct slot *slot)
{
    if (say_slot(log, slot, slot->text))
        slot->count = 0;
    else if (slot != &log->left_out)
        log->left_out.count += slot->count;
}

/* A slot that had something to say stays for one more window: it says one line in each. */
static uint64_t review(struct ph_node_log *log, struct slot *slot, uint64_t now_ms)
{
    if (slot->row && now_ms >= slot->until_ms) {
        if (slot->count)
            say_count(log, slot);
        else if (slot != &log->left_out)
            slot->row = NULL;
        if (slot != &log->left_out)
            slot->count = 0;
        slot->until_ms = now_ms + WINDOW_MS;
    }
    if (slot->row && slot->until_ms < log->review_ms)
        log->review_ms = slot->until_ms;
    return slot->row && slot->count ? slot->until_ms : UINT64_MAX;
}

static uint64_t review_locked(struct ph_node_log *log, uint64_t now_ms)
{
    log->review_ms = UINT64_MAX;
    uint64_t next_ms = review(log, &log->left_out, now_ms);
    for (size_t i = 0; i < SLOTS; i++) {
        uint64_t due_ms = review(log, &log->slots[i], now_ms);
        next_ms = due_ms < next_ms ? due_ms : next_ms;
    }
    return next_ms;
}

/* The place of the row for that type, or a free one. */
static size_t place_of(const struct ph_node_log *log, const char *type)
{
    size_t place = XXH3_64bits(type, strlen(type)) % PLACES;
    while (log->said[place] && strcmp(log->said[place]->type, type) != 0)
        place = (place + 1) % PLACES;
    return place;
}

static bool says(const struct ph_node_log *log, const struct row *row)
{
    return row->level <= log->level && (log->full || row->plain || row->always);
}

/* The row of an event that has a line in this log, else NULL. */
static const struct row *row_of(const struct ph_node_log *log, const struct ph_record *record)
{
    const struct row *row = record->custom ? NULL : log->said[place_of(log, record->type)];
    if (row && strcmp(row->type, job_done.type) == 0 && ph_exit_text_is_normal(record->text) &&
        !strchr(record->text, ':')) /* a remark follows, such as the last words of a failed start */
        return says(log, &job_done) ? &job_done : NULL;
    return row;
}

/* Events of a hub are like each other if they say the same, those of a child if it is the same. */
static bool is_like(const struct slot *slot, const struct event *event)
{
    return slot->row == event->row && slot->id_hash == event->id_hash &&
           strncmp(slot->id, event->id, PH_ID_MAX) == 0 && strcmp(slot->hub, event->hub) == 0 &&
           (*slot->id || slot->row->sum || slot->row->alike ||
            strncmp(slot->text, event->text, TEXT_BYTES) == 0);
}

/* The slot of events like this one, else a free one, else that of all others. */
static struct slot *find_slot(struct ph_node_log *log, const struct event *event)
{
    struct slot *free = &log->left_out;
    size_t most = *event->id ? CHILD_SLOTS : SLOTS;
    for (size_t i = most; i-- > 0;) {
        if (!log->slots[i].row)
            free = &log->slots[i];
        else if (is_like(&log->slots[i], event))
            return &log->slots[i];
    }
    return free;
}

static void begin_window(struct slot *slot, const struct event *event, uint64_t now_ms)
{
    *slot =
        (struct slot){.row = event->row, .id_hash = event->id_hash, .until_ms = now_ms + WINDOW_MS};
    snprintf(slot->hub, sizeof slot->hub, "%s", event->hub);
    snprintf(slot->id, sizeof slot->id, "%s", event->id);
}

/* Says an event at once or counts it. True: it is the first one that its slot counts. */
static bool take_event(struct ph_node_log *log, const struct event *event, uint64_t now_ms)
{
    struct slot *slot = find_slot(log, event);
    bool first = !slot->row;
    if (first)
        begin_window(slot, event, now_ms);
    if (slot->row->sum)
        return ++slot->count == 1;
    snprintf(slot->text, sizeof slot->text, "%s", event->text);
    if (!first)
        return ++slot->count == 1;
    /* A text that makes the line too long is cut. */
    bool said = say_slot(log, slot, event->text) || say_slot(log, slot, slot->text);
    return !said && ++log->left_out.count == 1;
}

/* ---- The log -------------------------------------------------------------------------------- */

static enum form form_of(const char *name)
{
    return !name                          ? FORM_TEXT
           : strcmp(name, "json") == 0    ? FORM_JSON
           : strcmp(name, "journal") == 0 ? FORM_JOURNAL
                                          : FORM_TEXT;
}

static enum ph_log_level level_of(const char *name)
{
    for (int level = PH_LOG_ERROR; name && level <= PH_LOG_INFO; level++)
        if (strcmp(name, level_names[level]) == 0)
            return (enum ph_log_level)level;
    return PH_LOG_NOTICE;
}

struct ph_node_log *ph_node_log_create(const struct ph_settings *settings, bool full,
                                       struct ph_waiter *waiter)
{
    struct ph_node_log *log = ph_alloc(sizeof *log);
    *log = (struct ph_node_log){
        .form = form_of(ph_settings_get(settings, PH_SETTING_LOG_FORMAT)),
        .level = level_of(ph_settings_get(settings, PH_SETTING_LOG_LEVEL)),
        .full = full,
        .waiter = waiter,
        .left_out.row = &left_out,
    };
    for (const struct row *row = rows; row < rows + PH_COUNT_OF(rows); row++)
        if (says(log, row))
            log->said[place_of(log, row->type)] = row;
    pthread_mutex_init(&log->lock, NULL);
    return log;
}

void ph_node_log_destroy(struct ph_node_log *log)
{
    if (!log)
        return;
    pthread_mutex_destroy(&log->lock);
    ph_free(log);
}

void ph_node_log_record(void *arg, const struct ph_hub *hub, const struct ph_record *record)
{
    struct ph_node_log *log = arg;
    const struct row *row = row_of(log, record);
    if (!row)
        return;
    const char *id = row->sum ? "" : record->id;
    const struct event event = {
        .row = row,
        .hub = ph_hub_name(hub),
        .id = id,
        .text = record->text,
        .id_hash = XXH3_64bits(id, strlen(id)),
    };
    uint64_t now_ms = ph_now_ms();
    pthread_mutex_lock(&log->lock);
    if (now_ms >= log->review_ms)
        review_locked(log, now_ms);
    bool counts = take_event(log, &event, now_ms);
    pthread_mutex_unlock(&log->lock);
    if (counts)
        ph_waiter_wake(log->waiter);
}

uint64_t ph_node_log_tick(struct ph_node_log *log)
{
    pthread_mutex_lock(&log->lock);
    uint64_t next_ms = review_locked(log, ph_now_ms());
    pthread_mutex_unlock(&log->lock);
    return next_ms;
}

void ph_node_log_flush(struct ph_node_log *log)
{
    pthread_mutex_lock(&log->lock);
    review_locked(log, UINT64_MAX - WINDOW_MS);
    pthread_mutex_unlock(&log->lock);
}

void ph_node_log_say(struct ph_node_log *log, enum ph_log_level level, const char *format, ...)
{
    struct ph_text out = PH_TEXT_INIT;
    char words[PIPE_BUF / 8]; /* escaped, they still fit into a line */
    va_list list;
    if (level > log->level)
        return;
    va_start(list, format);
    vsnprintf(words, sizeof words, format, list);
    va_end(list);
    struct line line = {.level = level, .type = "", .hub = "", .id = "", .text = words};
    put_line(log->form, &line, &out);
    pthread_mutex_lock(&log->lock);
    if (!write_line(log, &out))
        log->left_out.count++;
    pthread_mutex_unlock(&log->lock);
    ph_text_fini(&out);
}

void ph_node_log_line(const struct ph_node_log *log, enum ph_log_level level, const char *text,
                      struct ph_text *out)
{
    struct line line = {
        .level = level, .type = "", .hub = "", .id = "", .text = text, .plain = true};
    put_line(log->form, &line, out);
}

bool ph_node_log_is_strict(const struct ph_node_log *log)
{
    return log && log->form != FORM_TEXT;
}
