/* The two threads that fetch data, and the slots that they share with the UI thread (source.h). */
#include "tui/console/source.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/waiter.h"
#include "tui/console/connection.h"

enum {
    RETRY_MS = 1000,
    IDLE_FACTOR = 9,    /* pause after a fetch, as a multiple of its time */
    POLL_FACTOR = 400,  /* the same if nothing says that the data has changed */
    IDLE_MAX_MS = 5000, /* longest pause: a slow node may have recovered */
    POLL_MAX_MS = 60000,
    SILENT_MS = 5000, /* without an answer to the watcher */
    STALE_MS = 3000,  /* without the rows that were requested */
};

struct slot {
    char *command; /* request that has not begun; NULL: none */
    uint64_t tag;
    bool urgent, running;
    bool polled;
    unsigned pace;
    uint64_t wanted_ms;     /* since when the request waits; 0: there is none, or it is polled */
    uint64_t not_before_ms; /* earliest time of a request that is not urgent … */
    uint64_t poll_ms;       /* … and of one that is polled */
    uint64_t took_us;       /* time of the last fetch of the same command */
    struct ph_data *ready;
};

struct ph_source {
    /* Immutable after create. */
    int event_fd;
    unsigned period_ms;
    struct ph_connection watch, fetch;

    struct ph_text asked[PH_SLOTS]; /* the latest command of each slot; only for the UI thread */

    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t changed;
    struct slot slots[PH_SLOTS];
    uint64_t watch_ms; /* begin of the watcher's running question; 0: there is none */
    uint64_t fetch_ms; /* since when the running fetch is awaited; 0: there is none */
    bool stopping, held;
};

static void wake_ui(struct ph_source *source)
{
    uint64_t one = 1;
    ssize_t rc = write(source->event_fd, &one, sizeof one);
    (void)rc; /* fails only if the counter is full, which also wakes the UI thread */
}

/* Waits for a change, until the deadline at most; UINT64_MAX: without one. */
static void wait_until_locked(struct ph_source *source, uint64_t deadline_ms)
{
    if (deadline_ms == UINT64_MAX) {
        pthread_cond_wait(&source->changed, &source->lock);
        return;
    }
    struct timespec until = {.tv_sec = (time_t)(deadline_ms / 1000),
                             .tv_nsec = (long)(deadline_ms % 1000) * 1000000L};
    pthread_cond_timedwait(&source->changed, &source->lock, &until);
}

static bool is_overdue(uint64_t since_ms, uint64_t limit_ms)
{
    return since_ms && ph_now_ms() - since_ms >= limit_ms;
}

static void publish_locked(struct ph_source *source, enum ph_slot slot, struct ph_data *data)
{
    ph_data_destroy(source->slots[slot].ready);
    source->slots[slot].ready = data;
    wake_ui(source);
}

/* ---- The watcher ---------------------------------------------------------------------------- */

/* Reads the result of the watcher. True: it has something new. Sets the version to wait for
 * next. */
static bool read_snapshot(struct ph_source *source, const struct ph_data *data, uint64_t *version,
                          uint64_t *pause_ms)
{
    bool unchanged = ph_error_class(data->code) == PH_CLASS_TIMEOUT;
    *pause_ms = unchanged ? 0 : source->period_ms;
    if (unchanged)
        return false;
    if (data->code || !data->count) {
        *version = 0;
        *pause_ms = RETRY_MS;
        return true;
    }
    uint64_t before = *version;
    *version = ph_json_uint(&data->rows[0], "version", 0);
    return *version != before || !before;
}

static void pause_locked(struct ph_source *source, uint64_t pause_ms)
{
    uint64_t deadline = ph_now_ms() + pause_ms;
    while (!source->stopping && ph_now_ms() < deadline)
        wait_until_locked(source, deadline);
    while (!source->stopping && source->held)
        wait_until_locked(source, UINT64_MAX);
}

static void *watch(void *arg)
{
    struct ph_source *source = arg;
    uint64_t version = 0, pause_ms;
    pthread_mutex_lock(&source->lock);
    while (!source->stopping) {
        char command[80];
        snprintf(command, sizeof command, "status after=%llu timeout=1s",
                 (unsigned long long)version);
        source->watch_ms = ph_now_ms();
        pthread_mutex_unlock(&source->lock);
        struct ph_data *data = ph_data_create(0);
        ph_connection_run(&source->watch, command, data);
        pthread_mutex_lock(&source->lock);
        if (is_overdue(source->watch_ms, SILENT_MS))
            wake_ui(source);
        source->watch_ms = 0;
        bool news = read_snapshot(source, data, &version, &pause_ms);
        if (news && !source->stopping)
            publish_locked(source, PH_SLOT_STATUS, data);
        else
            ph_data_destroy(data);
        pause_locked(source, pause_ms);
    }
    pthread_mutex_unlock(&source->lock);
    ph_connection_close(&source->watch);
    return NULL;
}

/* ---- The fetcher ---------------------------------------------------------------------------- */

static uint64_t due_ms(const struct slot *slot)
{
    return slot->urgent ? 0 : slot->polled ? slot->poll_ms : slot->not_before_ms;
}

/* The slot to fetch next, or PH_SLOTS. Then `deadline_ms` is the time when one may be due. */
static enum ph_slot next_locked(struct ph_source *source, uint64_t *deadline_ms)
{
    uint64_t now = ph_now_ms();
    enum ph_slot found = PH_SLOTS;
    *deadline_ms = UINT64_MAX;
    for (enum ph_slot i = 0; i < PH_SLOTS; i++) {
        const struct slot *slot = &source->slots[i];
        if (slot->command && due_ms(slot) < *deadline_ms) {
            *deadline_ms = due_ms(slot);
            found = i;
        }
    }
    return *deadline_ms <= now ? found : PH_SLOTS;
}

/* The shorter of the last two times counts for polling, so that one hiccup does not stop it. */
static void note_time(struct slot *slot, uint64_t took_us, bool failed)
{
    uint64_t now = ph_now_ms(), idle_ms = took_us * IDLE_FACTOR / 1000;
    uint64_t most_ms = failed ? RETRY_MS : IDLE_MAX_MS;
    slot->not_before_ms = now + (idle_ms < most_ms ? idle_ms : most_ms);
    uint64_t poll_ms = (took_us < slot->took_us ? took_us : slot->took_us) * POLL_FACTOR / 1000;
    slot->poll_ms = now + (poll_ms < POLL_MAX_MS ? poll_ms : POLL_MAX_MS);
    slot->took_us = failed ? 0 : took_us;
}

/* A node of an earlier version lacks the commands for the whole hub. It has similar ones, whose
 * rows fill most of the screen. */
static struct ph_data *run_or_older(struct ph_connection *connection, const char *command,
                                    uint64_t tag)
{
    static const struct {
        const char *verb, *older;
        bool options;
    } table[] = {{"top ", "children", true},
                 {"timeline ", "events", true},
                 {"tail ", "logs", true},
                 {"moves ", "migrations", false}};
    struct ph_data *data = ph_data_create(tag);
    ph_connection_run(connection, command, data);
    for (size_t i = 0;
         i < PH_COUNT_OF(table) && strstr(ph_text_str(&data->error), "unknown command"); i++) {
        struct ph_text older = PH_TEXT_INIT;
        size_t length = strlen(table[i].verb);
        if (strncmp(command, table[i].verb, length) != 0 || strstr(command, " at="))
            continue;
        ph_text_printf(&older, "%s %s", table[i].older, table[i].options ? command + length : "");
        ph_data_destroy(data);
        data = ph_data_create(tag);
        ph_connection_run(connection, older.data, data);
        ph_text_fini(&older);
    }
    return data;
}

static void fetch_locked(struct ph_source *source, enum ph_slot index)
{
    struct slot *slot = &source->slots[index];
    char *command = slot->command;
    uint64_t tag = slot->tag;
    slot->took_us = slot->urgent ? 0 : slot->took_us;
    slot->command = NULL;
    slot->urgent = false;
    slot->running = true;
    source->fetch_ms = slot->wanted_ms ? slot->wanted_ms : ph_now_ms();
    slot->wanted_ms = 0;
    pthread_mutex_unlock(&source->lock);
    uint64_t began_ns = ph_now_ns();
    bool was_open = source->fetch.client != NULL;
    struct ph_data *data = run_or_older(&source->fetch, command, tag);
    /* The node may have been restarted since the last fetch. */
    if (was_open && !source->fetch.client) {
        ph_data_destroy(data);
        data = run_or_older(&source->fetch, command, tag);
    }
    ph_free(command);
    pthread_mutex_lock(&source->lock);
    slot->running = false;
    source->fetch_ms = 0;
    note_time(slot, (ph_now_ns() - began_ns) / 1000, data->code != 0);
    publish_locked(source, index, data);
}

static void *fetch(void *arg)
{
    struct ph_source *source = arg;
    pthread_mutex_lock(&source->lock);
    while (!source->stopping) {
        uint64_t deadline;
        enum ph_slot slot = next_locked(source, &deadline);
        if (slot < PH_SLOTS)
            fetch_locked(source, slot);
        else
            wait_until_locked(source, deadline);
    }
    pthread_mutex_unlock(&source->lock);
    ph_connection_close(&source->fetch);
    return NULL;
}

/* ---- The UI thread's side ------------------------------------------------------------------- */

/* The watcher comes last, so no status hides that a thread is missing. */
bool ph_source_start(struct ph_source *source)
{
    return ph_connection_start(&source->fetch, fetch, source) &&
           ph_connection_start(&source->watch, watch, source);
}

static void report_no_thread(struct ph_source *source)
{
    struct ph_data *data = ph_data_create(0);
    data->code = PH_EFAILED;
    ph_text_put(&data->error, PH_CONSOLE_NO_THREAD);
    pthread_mutex_lock(&source->lock);
    publish_locked(source, PH_SLOT_STATUS, data);
    pthread_mutex_unlock(&source->lock);
}

struct ph_source *ph_source_create(ph_console_open open_client, void *arg, const char *hub,
                                   int event_fd, unsigned period_ms)
{
    struct ph_source *source = ph_alloc(sizeof *source);
    pthread_condattr_t attr;
    source->event_fd = fcntl(event_fd, F_DUPFD_CLOEXEC, 3);
    source->period_ms = period_ms;
    ph_connection_init(&source->watch, open_client, arg);
    ph_connection_init(&source->fetch, open_client, arg);
    snprintf(source->watch.hub, sizeof source->watch.hub, "%s", hub);
    snprintf(source->fetch.hub, sizeof source->fetch.hub, "%s", hub);
    pthread_mutex_init(&source->lock, NULL);
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&source->changed, &attr);
    pthread_condattr_destroy(&attr);
    if (!ph_source_start(source))
        report_no_thread(source);
    return source;
}

void ph_source_destroy(struct ph_source *source)
{
    pthread_mutex_lock(&source->lock);
    source->stopping = true;
    pthread_cond_broadcast(&source->changed);
    pthread_mutex_unlock(&source->lock);
    bool watched = ph_connection_join(&source->watch);
    bool fetched = ph_connection_join(&source->fetch);
    if (!watched || !fetched)
        return; /* the thread still hangs in its client and uses the memory */
    for (enum ph_slot i = 0; i < PH_SLOTS; i++) {
        ph_free(source->slots[i].command);
        ph_text_fini(&source->asked[i]);
        ph_data_destroy(source->slots[i].ready);
    }
    ph_connection_fini(&source->watch);
    ph_connection_fini(&source->fetch);
    pthread_mutex_destroy(&source->lock);
    pthread_cond_destroy(&source->changed);
    close(source->event_fd);
    ph_free(source);
}

struct ph_source *ph_source_switch(struct ph_source *old, const char *hub)
{
    struct ph_source *source =
        ph_source_create(old->watch.open, old->watch.arg, hub, old->event_fd, old->period_ms);
    ph_source_destroy(old);
    return source;
}

static void ask_locked(struct ph_source *source, enum ph_slot index, const struct ph_want *want,
                       unsigned due)
{
    struct slot *slot = &source->slots[index];
    const char *command = ph_text_str(&want->command);
    bool same = strcmp(ph_text_str(&source->asked[index]), command) == 0;
    /* Rows that stood still may have missed a change. */
    due |= slot->pace == PH_ONCE ? PH_ON_CHANGE : 0;
    slot->pace = want->pace;
    if (same && (!*command || !(want->pace & due)))
        return;
    ph_text_clear(&source->asked[index]);
    ph_text_put(&source->asked[index], command);
    slot->polled = (want->pace & due) == PH_POLLED && (!slot->command || slot->polled);
    if (!*command || slot->polled)
        slot->wanted_ms = 0;
    else if (!slot->wanted_ms)
        slot->wanted_ms = ph_now_ms();
    slot->urgent |= !same;
    slot->tag = want->tag;
    ph_free(slot->command);
    slot->command = *command ? ph_copy_text(command, want->command.length) : NULL;
    pthread_cond_broadcast(&source->changed);
}

void ph_source_ask(struct ph_source *source, const struct ph_wants *wants, unsigned due)
{
    pthread_mutex_lock(&source->lock);
    for (enum ph_slot slot = PH_SLOT_STATUS + 1; slot < PH_SLOTS; slot++)
        ask_locked(source, slot, &wants->slot[slot], due);
    pthread_mutex_unlock(&source->lock);
}

/* Rows that are to stand still are not replaced by a request that was still under way. Nor are
 * those of a node that is gone. */
static bool is_wanted(const struct ph_want *want, const struct ph_data *data,
                      const struct ph_data *shown, bool paused)
{
    bool still = want->pace == PH_ONCE || (paused && !(want->pace & PH_UNPAUSED));
    bool stands =
        still && shown && !shown->code && shown->tag == want->tag && shown->count >= data->count;
    return ph_want_fits(want, data) && !stands && !(shown && data->code == PH_ECONNECTION);
}

uint32_t ph_source_take(struct ph_source *source, const struct ph_wants *wants,
                        struct ph_model *model)
{
    uint32_t taken = 0;
    for (enum ph_slot slot = model->paused ? PH_SLOT_STATUS + 1 : PH_SLOT_STATUS; slot < PH_SLOTS;
         slot++) {
        pthread_mutex_lock(&source->lock);
        struct ph_data *data = source->slots[slot].ready;
        source->slots[slot].ready = NULL;
        pthread_mutex_unlock(&source->lock);
        if (data && (slot == PH_SLOT_STATUS ||
                     is_wanted(&wants->slot[slot], data, model->data[slot], model->paused))) {
            ph_model_take(model, slot, data);
            taken |= 1u << slot;
        } else {
            ph_data_destroy(data);
        }
    }
    return taken;
}

bool ph_source_busy(struct ph_source *source)
{
    uint64_t now = ph_now_ms();
    bool busy = false;
    if (!source->fetch.has_thread)
        return false;
    pthread_mutex_lock(&source->lock);
    for (enum ph_slot i = 0; i < PH_SLOTS; i++) {
        const struct slot *slot = &source->slots[i];
        busy |= slot->running || (slot->command && due_ms(slot) <= now);
    }
    pthread_mutex_unlock(&source->lock);
    return busy;
}

enum ph_lag ph_source_lag(struct ph_source *source)
{
    pthread_mutex_lock(&source->lock);
    bool silent = is_overdue(source->watch_ms, SILENT_MS);
    bool stale = is_overdue(source->fetch_ms, STALE_MS);
    for (enum ph_slot i = 0; i < PH_SLOTS; i++)
        stale |= is_overdue(source->slots[i].wanted_ms, STALE_MS);
    pthread_mutex_unlock(&source->lock);
    return silent ? PH_LAG_SILENT : stale ? PH_LAG_STALE : PH_LAG_NONE;
}

void ph_source_hold(struct ph_source *source, bool hold)
{
    pthread_mutex_lock(&source->lock);
    source->held = hold;
    pthread_cond_broadcast(&source->changed);
    pthread_mutex_unlock(&source->lock);
}
