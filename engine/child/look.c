/* Checks on threads of their own. The last one to leave frees the shared struct: a thread that
 * hung, or ph_looks_close. */
#include "engine/child/look.h"

#include <pthread.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/thread.h"
#include "engine/base/waiter.h"
#include "engine/spec/spec.h"

enum {
    LOOKS_MAX = 64,
    FRESH_MS = 50, /* a check that began earlier is joined by no more children: it may hang */
};

/* A child that waits for the result of a check. */
struct asker {
    struct asker *next;
    uint64_t number;
    char id[];
};

struct look {
    struct look *next;
    ph_look_fn check;
    struct ph_spec *spec;
    char *modules_dir;
    struct asker *askers, **last;
    uint64_t began_ms; /* 0: it waits for a thread */
};

struct ph_looks {
    pthread_mutex_t lock; /* protects everything below, and the askers and the time of each look */
    ph_looked_fn tell;    /* NULL: closed */
    void *arg;
    struct look *first, **last; /* checks that wait for a thread */
    struct look *newest;        /* NULL: it has ended */
    unsigned threads;
};

struct ph_looks *ph_looks_create(ph_looked_fn tell, void *arg)
{
    struct ph_looks *looks = ph_alloc(sizeof *looks);
    pthread_mutex_init(&looks->lock, NULL);
    looks->tell = tell;
    looks->arg = arg;
    looks->last = &looks->first;
    return looks;
}

static void free_look(struct look *look)
{
    for (struct asker *next; look->askers; look->askers = next) {
        next = look->askers->next;
        ph_free(look->askers);
    }
    ph_spec_put(look->spec);
    ph_free(look->modules_dir);
    ph_free(look);
}

/* Releases the lock, and frees the looks if nobody uses them any more. */
static void leave_locked(struct ph_looks *looks)
{
    bool last = !looks->tell && !looks->threads;
    pthread_mutex_unlock(&looks->lock);
    if (!last)
        return;
    pthread_mutex_destroy(&looks->lock);
    ph_free(looks);
}

static struct look *take_locked(struct ph_looks *looks)
{
    struct look *look = looks->first;
    if (!look)
        return NULL;
    looks->first = look->next;
    if (!looks->first)
        looks->last = &looks->first;
    return look;
}

/* Holds the lock while it reports, because the receiver exists only until the looks are closed. */
static void tell_next_locked(struct ph_looks *looks, struct look *look, const char *why)
{
    struct asker *asker = look->askers;
    look->askers = asker->next;
    if (!look->askers)
        look->last = &look->askers;
    looks->tell(looks->arg, asker->id, asker->number, why);
    pthread_mutex_unlock(&looks->lock); /* the hub must not wait for a long list */
    ph_free(asker);
    pthread_mutex_lock(&looks->lock);
}

static void end_locked(struct ph_looks *looks, struct look *look, const char *why)
{
    while (look->askers && looks->tell)
        tell_next_locked(looks, look, why);
    if (looks->newest == look)
        looks->newest = NULL;
    free_look(look);
}

static void check_locked(struct ph_looks *looks, struct look *look)
{
    struct ph_error error = {0};
    look->began_ms = ph_now_ms();
    pthread_mutex_unlock(&looks->lock);
    int rc = look->check(look->spec, look->modules_dir, &error);
    pthread_mutex_lock(&looks->lock);
    end_locked(looks, look, rc ? error.text : NULL);
}

static void *run(void *arg)
{
    struct ph_looks *looks = arg;
    struct look *look;
    pthread_mutex_lock(&looks->lock);
    while ((look = take_locked(looks)))
        check_locked(looks, look);
    looks->threads--;
    leave_locked(looks);
    return NULL;
}

static bool start_thread(struct ph_looks *looks)
{
    pthread_t thread;
    if (ph_thread_start(&thread, "ph-look", run, looks, 0))
        return false;
    pthread_detach(thread);
    return true;
}

static void add_look_locked(struct ph_looks *looks, ph_look_fn check, struct ph_spec *spec,
                            const char *modules_dir)
{
    struct look *look = ph_alloc(sizeof *look);
    look->check = check;
    look->spec = ph_spec_get(spec);
    look->modules_dir = modules_dir ? ph_copy_text(modules_dir, strlen(modules_dir)) : NULL;
    look->last = &look->askers;
    looks->newest = *looks->last = look;
    looks->last = &look->next;
}

static bool may_join(const struct look *look, const struct ph_spec *spec)
{
    return look && look->spec == spec &&
           (!look->began_ms || ph_now_ms() < look->began_ms + FRESH_MS);
}

void ph_looks_begin(struct ph_looks *looks, ph_look_fn check, struct ph_spec *spec,
                    const char *modules_dir, const char *id, uint64_t number)
{
    size_t id_bytes = strlen(id) + 1;
    struct asker *asker = ph_alloc(sizeof *asker + id_bytes);
    asker->number = number;
    memcpy(asker->id, id, id_bytes);
    pthread_mutex_lock(&looks->lock);
    bool joins = may_join(looks->newest, spec);
    if (!joins)
        add_look_locked(looks, check, spec, modules_dir);
    *looks->newest->last = asker;
    looks->newest->last = &asker->next;
    if (!joins && looks->threads < LOOKS_MAX)
        looks->threads += start_thread(looks);
    if (!looks->threads) /* else one of them takes the check when it is free */
        end_locked(looks, take_locked(looks), "the node can start no thread: " PH_THREADS_CURE);
    pthread_mutex_unlock(&looks->lock);
}

void ph_looks_close(struct ph_looks *looks)
{
    struct look *look;
    if (!looks)
        return;
    pthread_mutex_lock(&looks->lock);
    looks->tell = NULL;
    while ((look = take_locked(looks)))
        free_look(look);
    leave_locked(looks);
}
