/* What an event loop needs (ipc/prochub.h): a waiter that an eventfd stands for, and the events of
 * a hub without waiting. */
#include <errno.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/op.h"
#include "engine/node/host.h"
#include "ipc/prochub.h"

enum {
    EVENT_BATCH = 256, /* records that are copied in one read section */
    OPS_PASSED = 64,   /* unfinished ops that a clear looks at, besides one for each new op */
};

struct watched_op {
    struct watched_op *next;
    struct ph_op *op;
    struct ph_wait_entry entry;
};

struct ph_watch {
    struct ph_waiter waiter;
    int fd;
    struct ph_host *host;
    struct ph_wait_entry entry;       /* in the host's list of changes */
    struct watched_op *first, **last; /* in the order in which they are looked at */
    size_t count, added;              /* ops in all, and since the last clear */
};

static void make_readable(struct ph_waiter *waiter)
{
    eventfd_write(ph_container_of(waiter, struct ph_watch, waiter)->fd, 1);
}

int ph_watch_create(struct ph_hub *hub, struct ph_watch **result)
{
    int fd = eventfd(1, EFD_CLOEXEC | EFD_NONBLOCK);
    if (fd < 0)
        return -errno;
    struct ph_watch *watch = ph_alloc(sizeof *watch);
    ph_waiter_init(&watch->waiter);
    watch->waiter.roused = make_readable;
    watch->fd = fd;
    watch->last = &watch->first;
    watch->host = ph_host_of(hub);
    ph_host_get(watch->host);
    ph_waitlist_join(&watch->host->changes, &watch->entry, &watch->waiter);
    *result = watch;
    return 0;
}

int ph_watch_fd(const struct ph_watch *watch)
{
    return watch->fd;
}

static void append(struct ph_watch *watch, struct watched_op *watched)
{
    watched->next = NULL;
    *watch->last = watched;
    watch->last = &watched->next;
    watch->count++;
}

static struct watched_op *take_first(struct ph_watch *watch)
{
    struct watched_op *first = watch->first;
    watch->first = first->next;
    if (--watch->count == 0)
        watch->last = &watch->first;
    return first;
}

void ph_watch_op(struct ph_watch *watch, struct ph_op *op)
{
    struct watched_op *watched = ph_alloc(sizeof *watched);
    watched->op = ph_op_get(op);
    append(watch, watched);
    watch->added++;
    ph_waitlist_join(&op->waiters, &watched->entry, &watch->waiter);
    if (ph_op_is_done(op))
        ph_waiter_wake(&watch->waiter);
}

static void drop_op(struct watched_op *watched)
{
    ph_waitlist_leave(&watched->op->waiters, &watched->entry);
    ph_op_put(watched->op);
    ph_free(watched);
}

/* Takes the ops in turn, so that a wake-up costs the same however many are under way. */
static void drop_done(struct ph_watch *watch)
{
    size_t passes = OPS_PASSED + watch->added;
    watch->added = 0;
    for (size_t left = watch->count; left && passes; left--) {
        struct watched_op *watched = take_first(watch);
        if (ph_op_is_done(watched->op)) {
            drop_op(watched);
        } else {
            append(watch, watched);
            passes--;
        }
    }
}

/* The descriptor is read before the waiter is reset. In the other order a wake between the two
 * would be read away, and the waiter, which counts as woken, would never write again. */
void ph_watch_clear(struct ph_watch *watch)
{
    eventfd_t count;
    eventfd_read(watch->fd, &count);
    ph_waiter_reset(&watch->waiter);
    drop_done(watch);
}

void ph_watch_destroy(struct ph_watch *watch)
{
    if (!watch)
        return;
    while (watch->count)
        drop_op(take_first(watch));
    ph_waitlist_leave(&watch->host->changes, &watch->entry);
    ph_host_put(watch->host);
    close(watch->fd);
    ph_free(watch);
}

/* ---- Events --------------------------------------------------------------------------------- */

/* Copies of records, because the caller's function must not run inside a read section. */
struct batch {
    struct ph_record records[EVENT_BATCH];
    size_t count;
    struct ph_text texts; /* type, id and text of each, with their NULs */
};

static bool copy_record(void *arg, const struct ph_record *record)
{
    struct batch *batch = arg;
    const char *const texts[] = {record->type, record->id, record->text};
    for (size_t i = 0; i < PH_COUNT_OF(texts); i++)
        ph_text_append(&batch->texts, texts[i], strlen(texts[i]) + 1);
    batch->records[batch->count++] = *record;
    return batch->count < EVENT_BATCH;
}

static void read_batch(struct batch *batch, const struct ph_hub *hub, uint64_t after)
{
    batch->count = 0;
    ph_text_clear(&batch->texts);
    ph_rcu_enter();
    ph_history_each_rcu(hub->history, after, copy_record, batch);
    ph_rcu_exit();
    const char *next = batch->texts.data;
    for (struct ph_record *record = batch->records; record < batch->records + batch->count;
         record++) {
        record->type = next;
        record->id = strchr(record->type, '\0') + 1;
        record->text = strchr(record->id, '\0') + 1;
        next = strchr(record->text, '\0') + 1;
    }
}

/* Ends at the record that was the last one at the call, so that a busy hub cannot keep an event
 * loop here. */
uint64_t ph_events(struct ph_hub *hub, uint64_t *seq,
                   bool (*fn)(void *arg, const struct ph_record *), void *arg)
{
    struct batch batch = {0};
    uint64_t last = ph_history_last(hub->history), missed = 0;
    for (bool more = *seq < last; more;) {
        read_batch(&batch, hub, *seq);
        for (size_t i = 0; i < batch.count && more; i++) {
            missed += batch.records[i].seq - *seq - 1;
            *seq = batch.records[i].seq;
            more = fn(arg, &batch.records[i]) && *seq < last;
        }
    }
    ph_text_fini(&batch.texts);
    return missed;
}
