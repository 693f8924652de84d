#include "ipc/command/rewind.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/cluster/members.h"
#include "ipc/command/child_row.h"
#include "ipc/command/command_run.h"

/* The fields of a clue. ABOUT is "child", "node", "drain" or "reach". A STATE of "" means that it
 * did not exist. */
enum { TIME, SEQ, ABOUT, NAME, STATE, NODE, REASON };

#define SEQ_OF_NOW INT64_MAX      /* the clue is a child or drain as it is now, and no record */
#define AFTER_ALL (INT64_MAX / 2) /* a time behind any moment */
#define RESTARTED "restarted: "

/* ---- The clues of one node ------------------------------------------------------------------ */

/* What a record says about the time before it and after it. NULL: nothing. */
static const struct meaning {
    const char *type, *about, *before, *after;
    const char *verb; /* begins the reason */
} meanings[] = {
    {"child_started", "child", "", "running", ""},
    {"child_restarted", "child", "running", "running", RESTARTED},
    {"child_resumed", "child", "running", "running", "resumed: "},
    {"replica_promoted", "child", NULL, "running", "promoted"},
    {"child_exited", "child", "running", "done", ""},
    {"child_backoff", "child", NULL, "backoff", ""},
    {"child_waits", "child", NULL, "backoff", ""},
    {"child_failed", "child", NULL, "failed", ""},
    {"child_retry", "child", NULL, "failed", ""},
    {"child_stopped", "child", "running", "stopped", ""},
    {"start_failed", "child", "", NULL, ""},
    {"child_moved", "child", "running", "running", "moved "},
    {"child_left", "child", "running", "running", "moved "},
    {"child_taken_over", "child", "running", "starting", "taken over "},
    {"child_duplicate", "child", NULL, "running", ""},
    {"node_up", "node", "", "up", ""},
    {"node_down", "node", "up", "down", ""},
    {"node_left", "node", "up", "", ""},
    {"drain", "drain", "", "draining", ""},
    {"undrain", "drain", "draining", "", ""},
};

struct witness {
    struct ph_text *out;
    const char *self;
    int64_t at_ms;
    int64_t zero_ms;   /* the wall clock at the start of the monotonic one */
    int64_t oldest_ms; /* time of the oldest record */
    struct ph_child_row row;
};

static const struct meaning *meaning_of(const char *type)
{
    for (size_t i = 0; i < PH_COUNT_OF(meanings); i++)
        if (strcmp(meanings[i].type, type) == 0)
            return &meanings[i];
    return NULL;
}

static void put_clue(struct ph_text *out, const char *about, uint64_t seq, struct ph_was was)
{
    const char *texts[] = {about, was.name, was.state, was.node, was.reason};
    ph_field_uint(out, (uint64_t)was.since_ms);
    ph_field_uint(out, seq);
    for (size_t i = 0; i < PH_COUNT_OF(texts); i++)
        ph_field_put(out, texts[i]);
    ph_field_row(out);
}

/* Copies the name of a node that follows `prefix` at the start of a text; NULL: there is none. */
static const char *name_after(const char *text, const char *prefix, char name[PH_NAME_MAX + 1])
{
    size_t length = strlen(prefix);
    if (strncmp(text, prefix, length) != 0)
        return NULL;
    snprintf(name, PH_NAME_MAX + 1, "%.*s", (int)strcspn(text + length, ",: "), text + length);
    return name;
}

/* The record of a takeover stands in for the last record that the lost node had of the child. */
static void read_origin(const struct witness *witness, const struct ph_record *record)
{
    char node[PH_NAME_MAX + 1], state[16];
    unsigned instance;
    long long for_ms;
    if (!*record->id || sscanf(record->text, "from %64[^,], where instance %9u was %15s for %15lld",
                               node, &instance, state, &for_ms) != 4)
        return;
    struct ph_was was = {record->id, state, node, "",
                         witness->zero_ms + (int64_t)record->now_ms - for_ms};
    if (was.since_ms > witness->at_ms)
        was.state = instance > 1 ? "running" : "";
    put_clue(witness->out, "child", 0, was);
}

/* A move names the other node by "from" or "to", a duplicate the one that stays. */
static bool read_record(void *arg, const struct ph_record *record)
{
    struct witness *witness = arg;
    const struct meaning *meaning = record->custom ? NULL : meaning_of(record->type);
    char name[PH_NAME_MAX + 1], reason[512];
    struct ph_was was = {.name = record->id,
                         .node = witness->self,
                         .reason = "",
                         .since_ms = witness->zero_ms + (int64_t)record->now_ms};
    bool later = was.since_ms > witness->at_ms;
    witness->oldest_ms = witness->oldest_ms ? witness->oldest_ms : was.since_ms;
    if (!meaning || !(was.state = later ? meaning->before : meaning->after))
        return true;
    if (strcmp(record->type, "child_taken_over") == 0)
        read_origin(witness, record);
    if (strcmp(meaning->about, "child") != 0)
        was.name = name_after(record->text, "", name);
    else if (*meaning->verb ? name_after(record->text, later ? "from " : "to ", name)
                            : name_after(record->text, "it runs on ", name))
        was.node = name;
    if (!later && *record->text) {
        snprintf(reason, sizeof reason, "%s%s", meaning->verb, record->text);
        was.reason = reason;
    }
    if (*was.name)
        put_clue(witness->out, meaning->about, record->seq, was);
    return true;
}

/* A child that has not changed since the moment is its own clue, however old its records are. */
static bool read_child(void *arg, struct ph_subject *subject)
{
    struct witness *witness = arg;
    struct ph_child_row *row = &witness->row;
    if (ph_child_is_replica(subject->child))
        return true;
    ph_child_row_read_rcu(row, subject);
    struct ph_was was = {row->info.id, ph_state_name(row->info.state), witness->self,
                         ph_text_str(&row->reason), witness->zero_ms + (int64_t)row->info.since_ms};
    if (was.since_ms <= witness->at_ms)
        put_clue(witness->out, "child", SEQ_OF_NOW, was);
    return true;
}

int ph_rewind_part(struct ph_session *session, const struct ph_args *args, int64_t at_ms,
                   struct ph_text *out)
{
    (void)args;
    struct witness witness = {
        .out = out, .self = session->node->name, .at_ms = at_ms, .zero_ms = ph_wall_of(0)};
    struct ph_subject subject = {0};
    int64_t began_ms = witness.zero_ms + (int64_t)ph_host_of(session->hub)->began_ms;
    ph_rcu_enter();
    bool dropped = ph_history_each_rcu(session->hub->history, 0, read_record, &witness) > 1;
    ph_subject_open_rcu(&subject, session->hub);
    ph_subject_each_rcu(&subject, true, read_child, &witness);
    const struct ph_directory *directory = ph_hub_directory(session->hub);
    bool drained = directory && ph_drain_holds_rcu(directory, witness.self);
    ph_rcu_exit();
    put_clue(out, "drain", SEQ_OF_NOW,
             (struct ph_was){witness.self, drained ? "draining" : "", "", "", AFTER_ALL});
    put_clue(out, "node", 0,
             (struct ph_was){witness.self, began_ms > at_ms ? "" : "up", "", "", began_ms});
    put_clue(out, "reach", 0,
             (struct ph_was){witness.self, dropped ? "dropped" : "", "", "",
                             dropped ? witness.oldest_ms : began_ms});
    ph_subject_fini(&subject);
    ph_child_row_fini(&witness.row);
    return 0;
}

/* ---- Conclusions ---------------------------------------------------------------------------- */

static bool says(const struct ph_gather_row *clue, size_t field, const char *text)
{
    return strcmp(clue->fields[field], text) == 0;
}

/* Nodes come first, then drains, then children, because each needs those before it. */
static int compare_subjects(const struct ph_gather_row *a, const struct ph_gather_row *b)
{
    int order = strcmp(b->fields[ABOUT], a->fields[ABOUT]);
    return order ? order : strcmp(a->fields[NAME], b->fields[NAME]);
}

static int compare_clues(const void *a, const void *b)
{
    int64_t order = compare_subjects(a, b);
    order = order ? order : ph_gather_number(a, TIME) - ph_gather_number(b, TIME);
    order = order ? order : ph_gather_number(a, SEQ) - ph_gather_number(b, SEQ);
    return (order > 0) - (order < 0);
}

/* The start that follows a takeover or a move does not hide that reason, nor does a back-off hide
 * the exit that led to it. */
static bool keeps_reason(const struct ph_was *was, const struct ph_gather_row *clue)
{
    if (says(clue, STATE, "backoff") && strcmp(was->state, "done") == 0)
        return true;
    return says(clue, NODE, was->node) && says(clue, REASON, "") && says(clue, STATE, "running") &&
           (strcmp(was->state, "starting") == 0 || strcmp(was->state, "running") == 0);
}

/* Is it the record of an instance that ends, or begins again where it has ended? */
static bool tells_of_an_end(const struct ph_gather_row *clue)
{
    bool begins = says(clue, STATE, "running") || says(clue, STATE, "starting");
    return ph_gather_number(clue, SEQ) != SEQ_OF_NOW &&
           (!begins || strncmp(clue->fields[REASON], RESTARTED, strlen(RESTARTED)) == 0);
}

/* The source records a move after the target, and a duplicate or a replica ends while the child
 * goes on. Neither changes what the node of the child has said. */
static bool is_hearsay(const struct ph_was *was, const struct ph_gather_row *clue)
{
    return says(clue, ABOUT, "child") && strcmp(clue->node, was->node) != 0 &&
           (says(clue, NODE, was->node) ||
            (tells_of_an_end(clue) && strcmp(was->state, "running") == 0));
}

/* Is the first that this node says of the child a start, and no arrival? The clocks of two nodes
 * may put that after the move to the next one. */
static bool is_born_on(const char *node, const struct ph_gather_row *clues, size_t count)
{
    const struct ph_gather_row *own[2] = {NULL, NULL};
    for (size_t i = 0, found = 0; i < count && found < 2; i++)
        if (strcmp(clues[i].node, node) == 0)
            own[found++] = &clues[i];
    return own[0] && says(own[0], STATE, "") && (!own[1] || says(own[1], NODE, node));
}

/* From later clues only. A start means that the child did not exist, unless it is that of a move.
 */
static struct ph_was look_back(const struct ph_gather_row *clues, size_t count)
{
    bool arrives = count > 1 && says(clues, ABOUT, "child") && says(clues, STATE, "") &&
                   !says(&clues[1], NODE, clues->fields[NODE]);
    const struct ph_gather_row *clue = &clues[arrives];
    if (arrives && is_born_on(clue->fields[NODE], clues, count))
        clue = clues;
    return (struct ph_was){clue->fields[NAME], clue->fields[STATE], clue->fields[NODE],
                           "presumed from later events", 0};
}

/* Has the node that `clue` names just said that the child has stopped there? The clocks of two
 * nodes may put that before the start on the source. */
static bool is_outdated(const struct ph_gather_row *clues, const struct ph_gather_row *clue)
{
    enum { CLOSE_MS = 100 };
    const struct ph_gather_row *own = clue;
    if (says(clue, NODE, clue->node))
        return false;
    while (own > clues && !says(clue, NODE, own->node))
        own--;
    return says(clue, NODE, own->node) && says(own, STATE, "stopped") &&
           ph_gather_number(clue, TIME) - ph_gather_number(own, TIME) <= CLOSE_MS;
}

static struct ph_was conclude(const struct ph_gather_row *clues, size_t count, int64_t at_ms)
{
    struct ph_was was = {clues->fields[NAME], "", "", "", 0};
    if (ph_gather_number(clues, TIME) > at_ms)
        return look_back(clues, count);
    for (const struct ph_gather_row *clue = clues;
         clue < clues + count && ph_gather_number(clue, TIME) <= at_ms; clue++) {
        if (is_hearsay(&was, clue))
            continue;
        if (!keeps_reason(&was, clue))
            was.reason = clue->fields[REASON];
        was.state = is_outdated(clues, clue) ? "stopped" : clue->fields[STATE];
        was.node = clue->fields[NODE];
        was.since_ms = ph_gather_number(clue, TIME);
    }
    return was;
}

static struct ph_was *find_node(const struct ph_rewind *rewind, const char *name, const char *state)
{
    for (size_t i = 0; i < rewind->node_count; i++)
        if (strcmp(rewind->nodes[i].name, name) == 0 &&
            (!state || strcmp(rewind->nodes[i].state, state) == 0))
            return &rewind->nodes[i];
    return NULL;
}

/* Have only others said that the child is on a node, which has started anew since? The record of
 * its end was lost with that node's history. */
static bool has_not_lasted(const struct ph_rewind *rewind, const struct ph_was *child,
                           const struct ph_gather_row *clues, size_t count)
{
    const struct ph_was *node = find_node(rewind, child->node, NULL);
    for (size_t i = 0; i < count; i++)
        if (strcmp(clues[i].node, child->node) == 0)
            return false;
    int64_t began_ms = rewind->began_ms[node - rewind->nodes];
    return child->since_ms && child->since_ms < began_ms && began_ms <= rewind->at_ms;
}

static void add_child(struct ph_rewind *rewind, const struct ph_gather_row *clues, size_t count)
{
    struct ph_was child = conclude(clues, count, rewind->at_ms);
    const struct ph_was *lost = find_node(rewind, child.node, "down");
    if (!*child.state || strcmp(child.state, "stopped") == 0 || strcmp(child.state, "done") == 0)
        return;
    if (!find_node(rewind, child.node, NULL) || has_not_lasted(rewind, &child, clues, count))
        return;
    if (lost && lost->since_ms > child.since_ms)
        child =
            (struct ph_was){child.name, "unknown", child.node, "its node was lost", lost->since_ms};
    rewind->children[rewind->child_count++] = child;
}

static void add_node(struct ph_rewind *rewind, const struct ph_gather_row *clues, size_t count)
{
    struct ph_was node = conclude(clues, count, rewind->at_ms);
    int64_t began_ms = AFTER_ALL;
    if (!*node.state || rewind->node_count == PH_MEMBERS_MAX)
        return;
    for (size_t i = 0; i < count; i++)
        if (says(&clues[i], NAME, clues[i].node) && ph_gather_number(&clues[i], SEQ) == 0)
            began_ms = ph_gather_number(&clues[i], TIME);
    if (began_ms > rewind->at_ms && strcmp(node.state, "up") == 0)
        ph_text_printf(&rewind->forgotten, "%s%s", rewind->forgotten.length ? ", " : "", node.name);
    rewind->began_ms[rewind->node_count] = began_ms;
    rewind->nodes[rewind->node_count++] = node;
}

/* Only the node that was asked records a drain, and may have taken the record with it. But if none
 * is missing since the moment and none has come, it was as it is now. */
static void add_drain(struct ph_rewind *rewind, const struct ph_gather_row *clues, size_t count)
{
    struct ph_was drain = conclude(clues, count, rewind->at_ms);
    struct ph_was *node = find_node(rewind, drain.name, "up");
    const struct ph_gather_row *last = &clues[count - 1];
    bool whole = !rewind->forgotten.length && rewind->reach_ms <= rewind->at_ms;
    if (whole && ph_gather_number(last, SEQ) == SEQ_OF_NOW && !says(last, STATE, drain.state) &&
        ph_gather_number(last - (count > 1), TIME) <= rewind->at_ms)
        drain = look_back(last, 1);
    if (node && *drain.state)
        *node = drain;
}

/* The start of the oldest node, or the latest time before which one has dropped records. */
static int64_t find_reach(const struct ph_gather *gather)
{
    int64_t began_ms = INT64_MAX, dropped_ms = 0;
    for (size_t i = 0; i < gather->count && says(&gather->rows[i], ABOUT, "reach"); i++) {
        int64_t ms = ph_gather_number(&gather->rows[i], TIME);
        began_ms = ms < began_ms ? ms : began_ms;
        if (says(&gather->rows[i], STATE, "dropped") && ms > dropped_ms)
            dropped_ms = ms;
    }
    return dropped_ms || began_ms == INT64_MAX ? dropped_ms : began_ms;
}

static void note_gaps(const struct ph_rewind *rewind, struct ph_session *session)
{
    static const char doubt[] = "children may be missing or wrong";
    struct ph_text since = PH_TEXT_INIT;
    ph_text_time(&since, rewind->reach_ms);
    if (rewind->at_ms < rewind->reach_ms)
        ph_session_note(session, "the history is whole only since %s: %s", since.data, doubt);
    else if (rewind->forgotten.length)
        ph_session_note(session, "the history of %s at that time is missing: %s",
                        rewind->forgotten.data, doubt);
    ph_text_fini(&since);
}

void ph_rewind_init(struct ph_rewind *rewind, struct ph_session *session, struct ph_gather *gather)
{
    struct ph_gather_row *clues = gather->rows;
    qsort(clues, gather->count, sizeof *clues, compare_clues);
    *rewind = (struct ph_rewind){
        .children = ph_alloc(gather->count * sizeof *rewind->children),
        .nodes = ph_alloc(PH_MEMBERS_MAX * sizeof *rewind->nodes),
        .began_ms = ph_alloc(PH_MEMBERS_MAX * sizeof *rewind->began_ms),
        .at_ms = gather->at_ms,
        .reach_ms = find_reach(gather),
    };
    for (size_t first = 0, end = 0; first < gather->count; first = end) {
        while (end < gather->count && compare_subjects(&clues[first], &clues[end]) == 0)
            end++;
        if (says(&clues[first], ABOUT, "child"))
            add_child(rewind, clues + first, end - first);
        else if (says(&clues[first], ABOUT, "node"))
            add_node(rewind, clues + first, end - first);
        else if (says(&clues[first], ABOUT, "drain"))
            add_drain(rewind, clues + first, end - first);
    }
    note_gaps(rewind, session);
}

void ph_rewind_fini(struct ph_rewind *rewind)
{
    ph_free(rewind->children);
    ph_free(rewind->nodes);
    ph_free(rewind->began_ms);
    ph_text_fini(&rewind->forgotten);
}
