#include "tui/program/reloads.h"

#include "engine/base/error.h"
#include "engine/base/waiter.h"
#include "ipc/command/run.h"

/* A request on the stack of the thread that waits for it. */
struct ph_reload_wait {
    struct ph_reload_wait *next;
    struct ph_reload *reload;
    bool served, done;
};

void ph_reloads_init(struct ph_reloads *reloads)
{
    *reloads = (struct ph_reloads){0};
    pthread_mutex_init(&reloads->lock, NULL);
    pthread_cond_init(&reloads->changed, NULL);
}

void ph_reloads_fini(struct ph_reloads *reloads)
{
    pthread_cond_destroy(&reloads->changed);
    pthread_mutex_destroy(&reloads->lock);
}

void ph_reloads_ask(struct ph_reloads *reloads, struct ph_reload *reload,
                    struct ph_waiter *main_waiter)
{
    struct ph_reload_wait wait = {.reload = reload};
    pthread_mutex_lock(&reloads->lock);
    if (!reloads->over) {
        struct ph_reload_wait **link = &reloads->first;
        while (*link)
            link = &(*link)->next;
        *link = &wait;
        ph_waiter_wake(main_waiter);
        while (!wait.done)
            pthread_cond_wait(&reloads->changed, &reloads->lock);
    }
    pthread_mutex_unlock(&reloads->lock);
    if (wait.served)
        return;
    reload->code = ph_run_exit_code(PH_ESTOPPING);
    reload->cut_short = true;
}

static struct ph_reload_wait *take_first(struct ph_reloads *reloads)
{
    pthread_mutex_lock(&reloads->lock);
    struct ph_reload_wait *wait = reloads->first;
    if (wait)
        reloads->first = wait->next;
    pthread_mutex_unlock(&reloads->lock);
    return wait;
}

static void finish(struct ph_reloads *reloads, struct ph_reload_wait *wait)
{
    pthread_mutex_lock(&reloads->lock);
    wait->done = true;
    pthread_cond_broadcast(&reloads->changed);
    pthread_mutex_unlock(&reloads->lock);
}

bool ph_reloads_serve(struct ph_reloads *reloads, void (*fn)(void *arg, struct ph_reload *),
                      void *arg)
{
    struct ph_reload_wait *wait;
    bool any = false;
    while ((wait = take_first(reloads))) {
        fn(arg, wait->reload);
        wait->served = true;
        finish(reloads, wait);
        any = true;
    }
    return any;
}

void ph_reloads_end(struct ph_reloads *reloads)
{
    struct ph_reload_wait *wait;
    pthread_mutex_lock(&reloads->lock);
    reloads->over = true;
    pthread_mutex_unlock(&reloads->lock);
    while ((wait = take_first(reloads)))
        finish(reloads, wait);
}
