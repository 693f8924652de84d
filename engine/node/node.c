/* Creates and ends a node with all its parts, keeps the list of its hubs, and passes the events of
 * links to them. */
#include "engine/node/node.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/rcu.h"
#include "engine/base/thread.h"
#include "engine/cluster/journal.h"
#include "engine/strategy/strategy.h"

enum { DESTROY_GRACE_MS = 10000 }; /* added to the longest shutdown.timeout of a hub */

struct ph_node_peer {
    struct ph_node_peer *next;
    struct ph_peer peer;
};

static int choose_name(const char *wanted, char *name, struct ph_error *error)
{
    char host[PH_NAME_MAX + 1] = "";
    if (!wanted) {
        if (gethostname(host, sizeof host))
            memcpy(host, "localhost", 10);
        wanted = host;
    }
    if (!ph_name_is_valid(wanted))
        return ph_error_set(error, PH_EUSAGE, "node name '%s': use " PH_NAME_RULE, wanted);
    memcpy(name, wanted, strlen(wanted) + 1);
    return 0;
}

static uint64_t or_default(uint64_t value_ms, uint64_t default_ms)
{
    return value_ms ? value_ms : default_ms;
}

int ph_node_check_times(uint64_t heartbeat_ms, uint64_t dead_after_ms, uint64_t lease_ms,
                        struct ph_error *error)
{
    unsigned long long heartbeat = or_default(heartbeat_ms, PH_HEARTBEAT_MS);
    unsigned long long dead_after = or_default(dead_after_ms, PH_DEAD_AFTER_MS);
    unsigned long long lease = or_default(lease_ms, PH_LEASE_MS);
    if (heartbeat < PH_HEARTBEAT_MIN_MS)
        return ph_error_set(error, PH_EUSAGE, "heartbeat %llu ms: use at least %d ms", heartbeat,
                            PH_HEARTBEAT_MIN_MS);
    if (dead_after > PH_DEAD_AFTER_MAX_MS)
        return ph_error_set(error, PH_EUSAGE, "dead-after %llu ms: use at most %d ms", dead_after,
                            PH_DEAD_AFTER_MAX_MS);
    if (heartbeat >= (dead_after + 2) / 3)
        return ph_error_set(error, PH_EUSAGE,
                            "heartbeat %llu ms and dead-after %llu ms: three heartbeats must be "
                            "shorter than dead-after, or one lost frame kills a node",
                            heartbeat, dead_after);
    if (lease >= dead_after)
        return ph_error_set(error, PH_EUSAGE,
                            "lease %llu ms and dead-after %llu ms: the lease must be shorter, or "
                            "the others start children that still run here",
                            lease, dead_after);
    return 0;
}

static void set_times(struct ph_node *node, const struct ph_node_config *config)
{
    node->heartbeat_ms = or_default(config->heartbeat_ms, PH_HEARTBEAT_MS);
    node->dead_after_ms = or_default(config->dead_after_ms, PH_DEAD_AFTER_MS);
    node->lease_ms = or_default(config->lease_ms, PH_LEASE_MS);
}

/* With a state directory the incarnation is higher than all earlier ones, even if the clock was set
 * back. */
static int open_state(struct ph_node *node, const struct ph_node_config *config,
                      struct ph_error *error)
{
    if (config->state_copy && !config->state_dir)
        return ph_error_set(error, PH_EUSAGE,
                            "state-copy without state: there is nothing to copy; add --state DIR");
    if (config->storage && config->state_dir)
        return ph_error_set(error, PH_EUSAGE, "storage takes the place of state_dir: set only one");
    if (config->storage)
        return ph_state_dir_open_storage(config->storage, &node->state, error);
    if (!config->state_dir)
        return 0;
    int rc =
        ph_state_dir_open(config->state_dir, node->name, node->incarnation, &node->state, error);
    if (rc)
        return rc;
    node->incarnation = ph_state_dir_incarnation(node->state);
    return config->state_copy ? ph_state_dir_copy_to(node->state, config->state_copy, error) : 0;
}

static uint64_t system_seed(void)
{
    uint64_t seed;
    if (getrandom(&seed, sizeof seed, 0) != (ssize_t)sizeof seed)
        seed = ph_now_ns();
    return seed;
}

static void init_lock(struct ph_node *node)
{
    ph_cond_init(&node->released);
    pthread_mutex_init(&node->lock, NULL);
    pthread_mutex_init(&node->creating, NULL);
}

static void destroy_parts(struct ph_node *node, struct ph_error *uncopied)
{
    if (node->frontend)
        node->frontend->destroy(node->frontend);
    ph_monitor_destroy(node->monitor);
    ph_sched_destroy(node->sched);
    ph_rcu_barrier();
    ph_timers_destroy(node->timers);
    ph_modules_destroy(node->modules);
    ph_state_dir_close(node->state, uncopied);
    for (struct ph_node_peer *known = node->peers, *next; known; known = next) {
        next = known->next;
        ph_free(known);
    }
    pthread_cond_destroy(&node->released);
    pthread_mutex_destroy(&node->creating);
    pthread_mutex_destroy(&node->lock);
    ph_free(node);
}

static int lacks_thread(int code, struct ph_error *error)
{
    return ph_error_set(error, code, "cannot start the node's threads: %s%s", ph_error_text(code),
                        ph_limit_cure(code));
}

/* liburcu aborts if it gets no thread. Several are tried, because the kernel counts a thread for a
 * moment after its join. No node runs with fewer. */
static int check_threads(struct ph_error *error)
{
    enum { THREADS = 4 };
    int rc = ph_threads_try(THREADS);
    return rc ? lacks_thread(rc, error) : 0;
}

int ph_node_create(const struct ph_node_config *config, struct ph_node **result,
                   struct ph_error *error)
{
    static const struct ph_node_config defaults = {0};
    config = config ? config : &defaults;
    struct ph_node *node = ph_alloc(sizeof *node);
    int rc = choose_name(config->name, node->name, error);
    if (rc == 0)
        rc = ph_traits_set(&node->traits, config->weight, config->labels, error);
    if (config->strategies)
        node->strategies = *config->strategies;
    if (rc == 0)
        rc = ph_strategies_check(&node->strategies, error);
    if (rc == 0)
        rc = ph_node_check_times(config->heartbeat_ms, config->dead_after_ms, config->lease_ms,
                                 error);
    if (rc == 0)
        rc = check_threads(error);
    if (rc) {
        ph_free(node);
        return rc;
    }
    set_times(node, config);
    ph_rcu_join_thread();
    ph_rcu_start();
    node->started_ms = ph_now_ms();
    uint64_t seed = config->seed ? config->seed : system_seed();
    ph_prng_init(&node->prng, seed);
    node->trace = config->trace;
    node->trace_arg = config->trace_arg;
    init_lock(node);
    node->modules = ph_modules_create(config->modules_dir);
    rc = ph_timers_create(&node->timers);
    if (rc == 0)
        rc = ph_sched_create(config->workers, seed, &node->sched);
    if (rc)
        lacks_thread(rc, error);
    node->incarnation = ph_incarnation((uint64_t)ph_wall_ms(), ph_prng_next(&node->prng));
    if (rc == 0)
        rc = open_state(node, config, error);
    if (rc == 0)
        rc = ph_monitor_create(config->keeper_path, config->sole_parent, &node->monitor, error);
    if (rc == 0 && config->state_dir)
        ph_monitor_hold_any(node->monitor, PH_HOLD_STATE, ph_state_dir_lock(node->state));
    if (rc) {
        destroy_parts(node, NULL);
        return rc;
    }
    *result = node;
    return 0;
}

const char *ph_node_name(const struct ph_node *node)
{
    return node->name;
}

uint64_t ph_node_incarnation(const struct ph_node *node)
{
    return node->incarnation;
}

uint64_t ph_node_uptime_ms(const struct ph_node *node)
{
    return ph_now_ms() - node->started_ms;
}

void ph_node_reopen_logs(struct ph_node *node)
{
    ph_monitor_look_at_logs_any(node->monitor);
}

int ph_module_load(struct ph_node *node, const char *path, struct ph_error *error)
{
    return ph_modules_load(node->modules, path, error);
}

int ph_module_add(struct ph_node *node, const struct ph_module *module, struct ph_error *error)
{
    return ph_modules_add(node->modules, module, error);
}

/* ---- Peers ---------------------------------------------------------------------------------- */

static bool link_hub(void *arg, struct ph_hub *hub)
{
    (void)arg;
    ph_host_link(ph_host_of(hub));
    return true;
}

void ph_node_bind_links(struct ph_node *node, struct ph_links_port_binding binding,
                        const char *listen, uint64_t incarnation)
{
    pthread_mutex_lock(&node->creating);
    node->links = binding;
    node->incarnation = incarnation;
    memset(node->listen, 0, sizeof node->listen);
    memcpy(node->listen, listen, strnlen(listen, PH_ENDPOINT_MAX));
    if (binding.port)
        ph_node_each_hub(node, link_hub, NULL);
    pthread_mutex_unlock(&node->creating);
}

static struct ph_event *peer_up_event(const struct ph_peer *peer)
{
    struct ph_event *event = ph_event_create(PH_EVENT_PEER_UP);
    event->peer.peer = *peer;
    return event;
}

void ph_node_peer_up(struct ph_node *node, const struct ph_peer *peer)
{
    struct ph_node_peer *known = ph_alloc(sizeof *known);
    known->peer = *peer;
    pthread_mutex_lock(&node->lock);
    known->next = node->peers;
    node->peers = known;
    for (struct ph_host *host = node->hubs; host; host = host->next)
        ph_host_post_system(host, peer_up_event(peer));
    pthread_mutex_unlock(&node->lock);
}

void ph_node_name_taken(struct ph_node *node)
{
    if (!atomic_load_explicit(&node->refused_ms, memory_order_relaxed))
        atomic_store_explicit(&node->refused_ms, ph_now_ms(), memory_order_relaxed);
    pthread_mutex_lock(&node->lock);
    for (struct ph_host *host = node->hubs; host; host = host->next)
        ph_host_post_system(host, ph_event_create(PH_EVENT_NAME_TAKEN));
    pthread_mutex_unlock(&node->lock);
}

/* Removes a peer from the list; NULL: it is not there. */
static struct ph_node_peer *take_peer_locked(struct ph_node *node, uint64_t peer)
{
    struct ph_node_peer **link = &node->peers;
    while (*link && (*link)->peer.number != peer)
        link = &(*link)->next;
    struct ph_node_peer *known = *link;
    if (known)
        *link = known->next;
    return known;
}

void ph_node_peer_down(struct ph_node *node, uint64_t peer, enum ph_peer_end why)
{
    pthread_mutex_lock(&node->lock);
    struct ph_node_peer *known = take_peer_locked(node, peer);
    for (struct ph_host *host = known ? node->hubs : NULL; host; host = host->next) {
        struct ph_event *event = ph_event_create(PH_EVENT_PEER_DOWN);
        event->peer.peer = known->peer;
        event->peer.why = why;
        ph_host_post_system(host, event);
    }
    pthread_mutex_unlock(&node->lock);
    ph_free(known);
}

static bool has_name(const struct ph_host *host, const char *name, size_t length)
{
    return strlen(host->hub.name) == length && memcmp(host->hub.name, name, length) == 0;
}

bool ph_node_frame(struct ph_node *node, uint64_t peer, const char *hub, size_t hub_length,
                   struct ph_text *bytes, struct ph_text *attachment)
{
    pthread_mutex_lock(&node->lock);
    struct ph_host *host = node->hubs;
    while (host && !has_name(host, hub, hub_length))
        host = host->next;
    if (host) {
        struct ph_event *event = ph_event_create(PH_EVENT_FRAME);
        event->frame.peer = peer;
        event->frame.bytes = ph_text_take(bytes);
        event->frame.attachment = ph_text_take(attachment);
        ph_host_queue_frame(host, event);
        host->wake_due = true;
    }
    pthread_mutex_unlock(&node->lock);
    return host != NULL;
}

void ph_node_end_packet(struct ph_node *node)
{
    pthread_mutex_lock(&node->lock);
    for (struct ph_host *host = node->hubs; host; host = host->next) {
        if (host->wake_due)
            ph_sched_wake(node->sched, &host->actor);
        host->wake_due = false;
    }
    pthread_mutex_unlock(&node->lock);
}

/* Tells a new hub of the present peers. */
static void tell_peers_locked(struct ph_node *node, struct ph_host *host)
{
    for (struct ph_node_peer *known = node->peers; known; known = known->next)
        ph_host_post_system(host, peer_up_event(&known->peer));
}

/* ---- Hubs ---------------------------------------------------------------------------------- */

static struct ph_host *find_locked(struct ph_node *node, const char *name)
{
    struct ph_host *host = node->hubs;
    while (host && strcmp(host->hub.name, name) != 0)
        host = host->next;
    return host;
}

struct ph_hub *ph_hub_get(struct ph_node *node, const char *name)
{
    pthread_mutex_lock(&node->lock);
    struct ph_host *host = find_locked(node, name);
    if (host)
        ph_host_get(host);
    pthread_mutex_unlock(&node->lock);
    return host ? &host->hub : NULL;
}

void ph_hub_put(struct ph_hub *hub)
{
    if (hub)
        ph_host_put(ph_host_of(hub));
}

const char *ph_hub_name(const struct ph_hub *hub)
{
    return hub->name;
}

/* Returns a free lease number, or 0. A hub that has ended keeps its number until it is freed. */
static uint32_t take_lease_locked(struct ph_node *node)
{
    _Static_assert((int)PH_KEEPER_LEASES > (int)PH_HUBS_MAX, "there is one for every hub");
    uint32_t number = 1;
    while (number < PH_KEEPER_LEASES && node->lease_numbers[number])
        number++;
    if (number == PH_KEEPER_LEASES)
        return 0;
    node->lease_numbers[number] = true;
    return number;
}

static int check_name_locked(struct ph_node *node, const char *name, struct ph_error *error)
{
    if (node->stops)
        return ph_error_set(error, PH_ESTOPPING, "the node is being stopped");
    if (find_locked(node, name))
        return ph_error_set(error, PH_EEXISTS, "a hub named '%s' runs on this node", name);
    if (node->hub_count == PH_HUBS_MAX)
        return ph_error_set(error, PH_ELIMIT, "the node has %d hubs already", PH_HUBS_MAX);
    return 0;
}

static void list_locked(struct ph_node *node, struct ph_host *host)
{
    struct ph_host **link = &node->hubs;
    if (!node->first_hub[0])
        snprintf(node->first_hub, sizeof node->first_hub, "%s", ph_hub_name(&host->hub));
    while (*link && strcmp(ph_hub_name(&host->hub), node->first_hub) != 0)
        link = &(*link)->next;
    ph_host_get(host);
    host->next = *link;
    *link = host;
    node->hub_count++;
    tell_peers_locked(node, host);
}

/* Called when a hub has ended: removes it from the list. */
static void forget(struct ph_host *host)
{
    struct ph_node *node = host->node;
    pthread_mutex_lock(&node->lock);
    struct ph_host **link = &node->hubs;
    while (*link && *link != host)
        link = &(*link)->next;
    bool listed = *link != NULL;
    if (listed) {
        *link = host->next;
        node->hub_count--;
    }
    pthread_mutex_unlock(&node->lock);
    if (listed)
        ph_host_put(host);
}

/* Called before a host is freed: releases its lease number. */
static void release(struct ph_host *host)
{
    struct ph_node *node = host->node;
    pthread_mutex_lock(&node->lock);
    node->host_count--;
    node->lease_numbers[host->hub.child_host.lease_number] = false;
    pthread_cond_broadcast(&node->released);
    pthread_mutex_unlock(&node->lock);
}

/* Creates a host with a lease number. Other threads do not find it yet. */
static int create_host(struct ph_node *node, const char *name, const struct ph_hub_options *options,
                       struct ph_host **host, struct ph_error *error)
{
    pthread_mutex_lock(&node->lock);
    int rc = check_name_locked(node, name, error);
    uint32_t lease = rc ? 0 : take_lease_locked(node);
    /* Different for each hub, so that their random delays differ. */
    uint64_t seed = ph_prng_next(&node->prng);
    node->host_count += lease != 0;
    pthread_mutex_unlock(&node->lock);
    if (rc)
        return rc;
    if (lease == 0)
        return ph_error_set(error, PH_ELIMIT, "%d hubs of the node have not quite ended",
                            PH_KEEPER_LEASES - 1);
    ph_host_create(node, name, options, seed, host);
    (*host)->hub.child_host.lease_number = lease;
    (*host)->ended = forget;
    (*host)->freed = release;
    return 0;
}

static bool expect_others(void *arg, struct ph_hub *hub)
{
    struct ph_event *event = ph_event_create(PH_EVENT_LEAVE);
    (void)arg;
    event->place.on = event->place.expects = true;
    ph_host_post_system(ph_host_of(hub), event);
    return true;
}

static int create_hub(struct ph_node *node, const struct ph_new_hub *wanted,
                      const struct ph_hub_options *options, struct ph_host **host,
                      struct ph_error *error)
{
    uint64_t joins_until_ms = atomic_load_explicit(&node->joins_until_ms, memory_order_relaxed);
    int rc = create_host(node, wanted->name, options, host, error);
    if (rc)
        return rc;
    (*host)->hub.hooks.awaited = wanted->prepare != NULL;
    rc = ph_host_read_journal(*host, error);
    if (rc) {
        ph_host_put(*host);
        return rc;
    }
    if (wanted->prepare) {
        wanted->prepare(wanted->arg, &(*host)->hub);
        ph_host_post_system(*host, ph_event_create(PH_EVENT_PREPARED));
    }
    ph_host_end_journal(*host);
    pthread_mutex_lock(&node->lock);
    list_locked(node, *host);
    if (joins_until_ms != atomic_load_explicit(&node->joins_until_ms, memory_order_relaxed))
        expect_others(NULL, &(*host)->hub);      /* a `join` has not found it in the list */
    ph_sched_wake(node->sched, &(*host)->actor); /* the hub handles the records that were read */
    bool missed = node->stops > 0;               /* a stop has begun while the journal was read */
    pthread_mutex_unlock(&node->lock);
    return missed ? ph_hub_stop(&(*host)->hub, NULL, error) : 0;
}

struct first_hooks {
    const struct ph_hook_options *list;
    size_t count;
};

/* Nobody waits for the hub's answers, so what it would refuse is refused here. */
static int check_hooks(const struct first_hooks *hooks, struct ph_error *error)
{
    if (hooks->count > PH_HOOKS_MAX)
        return ph_error_set(error, PH_ELIMIT, "a hub has %d hook handlers at most", PH_HOOKS_MAX);
    for (size_t i = 0; i < hooks->count; i++) {
        int rc = ph_hook_check(&hooks->list[i], error);
        if (rc)
            return rc;
        const char *id = hooks->list[i].id;
        for (size_t before = 0; id && before < i; before++) {
            const char *other = hooks->list[before].id;
            if (other ? strcmp(id, other) == 0 : strncmp(id, "hook-", strlen("hook-")) == 0)
                return ph_error_set(error, PH_EEXISTS,
                                    "handler name '%s': an earlier one %s it; use another", id,
                                    other ? "has" : "without a name may get");
        }
    }
    return 0;
}

static void add_hooks(void *arg, struct ph_hub *hub)
{
    const struct first_hooks *hooks = arg;
    for (size_t i = 0; i < hooks->count; i++)
        (void)!ph_hook_add(hub, &hooks->list[i], NULL, NULL); /* checked, and the queue is empty */
}

static int create_and_await(struct ph_node *node, const struct ph_new_hub *wanted,
                            struct ph_hub **hub, struct ph_error *error)
{
    int rc = ph_hub_create_from(node, wanted, hub, error);
    if (rc || ph_sched_worker() == 0) /* the hub needs that worker */
        return rc;
    struct ph_waiter *waiter = ph_waiter_create();
    rc = ph_host_await_journal(ph_host_of(*hub), waiter); /* nobody can cancel that */
    ph_waiter_destroy(waiter);
    return rc;
}

int ph_hub_create(struct ph_node *node, const char *name, const char *const *texts, size_t count,
                  struct ph_hub **hub, struct ph_error *error)
{
    const struct ph_new_hub wanted = {.name = name, .options = texts, .option_count = count};
    return create_and_await(node, &wanted, hub, error);
}

int ph_hub_create_with(struct ph_node *node, const char *name, const char *const *texts,
                       const struct ph_hook_options *list, struct ph_hub **hub,
                       struct ph_error *error)
{
    struct first_hooks hooks = {.list = list};
    struct ph_new_hub wanted = {
        .name = name, .options = texts, .prepare = add_hooks, .arg = &hooks};
    while (texts && texts[wanted.option_count])
        wanted.option_count++;
    while (list && (list[hooks.count].hook || list[hooks.count].function || list[hooks.count].exec))
        hooks.count++;
    int rc = check_hooks(&hooks, error);
    return rc ? rc : create_and_await(node, &wanted, hub, error);
}

int ph_hub_create_from(struct ph_node *node, const struct ph_new_hub *wanted, struct ph_hub **hub,
                       struct ph_error *error)
{
    const char *name = wanted->name;
    struct ph_hub_options options;
    struct ph_host *host;
    int rc = ph_hub_options_read(&options, name, wanted->options, wanted->option_count, error);
    if (rc)
        return rc;
    pthread_mutex_lock(&node->creating);
    rc = create_hub(node, wanted, &options, &host, error);
    pthread_mutex_unlock(&node->creating);
    if (rc == 0)
        *hub = &host->hub;
    return rc;
}

void ph_node_each_hub(struct ph_node *node, bool (*fn)(void *arg, struct ph_hub *), void *arg)
{
    struct ph_host *hosts[PH_HUBS_MAX];
    unsigned count = 0;
    pthread_mutex_lock(&node->lock);
    for (struct ph_host *host = node->hubs; host; host = host->next) {
        ph_host_get(host);
        hosts[count++] = host;
    }
    pthread_mutex_unlock(&node->lock);
    bool go_on = true;
    for (unsigned i = 0; i < count; i++) {
        go_on = go_on && fn(arg, &hosts[i]->hub);
        ph_host_put(hosts[i]);
    }
}

void ph_node_expect_others(struct ph_node *node)
{
    uint64_t until_ms = ph_now_ms() + PH_JOURNAL_AWAIT * node->dead_after_ms;
    atomic_store_explicit(&node->joins_until_ms, until_ms, memory_order_relaxed);
    ph_node_each_hub(node, expect_others, NULL);
}

struct awaiting {
    struct ph_waiter *waiter;
    int rc;
};

static bool await_journal(void *arg, struct ph_hub *hub)
{
    struct awaiting *awaiting = arg;
    awaiting->rc = ph_host_await_journal(ph_host_of(hub), awaiting->waiter);
    return awaiting->rc == 0;
}

int ph_node_await_journals(struct ph_node *node, struct ph_waiter *waiter)
{
    struct awaiting awaiting = {.waiter = waiter};
    /* Acquire: pairs with the release in end_reading. */
    if (atomic_load_explicit(&node->reading, memory_order_acquire))
        ph_node_each_hub(node, await_journal, &awaiting);
    return awaiting.rc;
}

/* ---- The end ------------------------------------------------------------------------------- */

int ph_hub_stop(struct ph_hub *hub, struct ph_op **op, struct ph_error *error)
{
    struct ph_event *event = ph_event_create(PH_EVENT_SHUTDOWN);
    if (op)
        *op = event->op = ph_op_create();
    ph_host_post_system(ph_host_of(hub), event);
    (void)error; /* events of the system are always accepted */
    return 0;
}

static bool stop_hub(void *arg, struct ph_hub *hub)
{
    (void)arg;
    return ph_hub_stop(hub, NULL, NULL) == 0;
}

static bool note_timeout(void *arg, struct ph_hub *hub)
{
    uint64_t *longest_ms = arg;
    struct ph_hub_options options;
    ph_hub_options_now(hub, &options, NULL);
    if (options.shutdown_timeout_ms > *longest_ms)
        *longest_ms = options.shutdown_timeout_ms;
    return true;
}

/* Waits until all hosts are freed. Returns false if time is up, because a child's handler does not
 * return and its hub cannot end. */
static bool wait_released(struct ph_node *node, uint64_t deadline_ms)
{
    int rc = 0;
    pthread_mutex_lock(&node->lock);
    while (node->host_count && rc == 0)
        rc = ph_cond_wait_until(&node->released, &node->lock, deadline_ms);
    bool released = node->host_count == 0;
    pthread_mutex_unlock(&node->lock);
    return released;
}

uint64_t ph_node_stop_ms(struct ph_node *node)
{
    uint64_t longest_ms = 0;
    ph_node_each_hub(node, note_timeout, &longest_ms);
    return longest_ms + DESTROY_GRACE_MS;
}

bool ph_node_stop(struct ph_node *node)
{
    pthread_mutex_lock(&node->lock);
    struct ph_node_frontend *frontend = node->frontend;
    node->stops++;
    pthread_mutex_unlock(&node->lock);
    if (frontend)
        frontend->close(frontend);
    uint64_t deadline_ms = ph_now_ms() + ph_node_stop_ms(node);
    ph_node_each_hub(node, stop_hub, NULL);
    bool released = wait_released(node, deadline_ms);
    pthread_mutex_lock(&node->lock);
    node->stops--;
    pthread_mutex_unlock(&node->lock);
    return released;
}

/* An actor that never returns. All hubs share its worker, so none of them runs after it. */
struct halt {
    struct ph_actor actor;
    struct ph_node *node;
    struct ph_op *begun;
};

static bool run_halt(struct ph_actor *actor)
{
    ph_op_complete(ph_container_of(actor, struct halt, actor)->begun, 0, NULL);
    for (;;)
        pause();
    return false;
}

/* Threads in handlers still use the node, so it is not freed. But the caller frees the arguments of
 * its trace and hooks next: the hubs, which call these, are halted first. */
static void abandon(struct ph_node *node)
{
    static const struct ph_actor_class halt_class = {.lane = PH_LANE_SYSTEM, .run = run_halt};
    struct halt *halt = ph_alloc(sizeof *halt);
    halt->node = node; /* a leak checker finds the node by it */
    halt->begun = ph_op_create();
    ph_actor_init(&halt->actor, &halt_class);
    ph_sched_wake(node->sched, &halt->actor);
    ph_assert(ph_op_wait(halt->begun, UINT64_MAX, NULL) == 0);
    ph_op_put(halt->begun);
    ph_monitor_stop(node->monitor);
}

void ph_node_end(struct ph_node *node, struct ph_error *uncopied)
{
    if (!node)
        return;
    if (ph_node_stop(node))
        destroy_parts(node, uncopied);
    else
        abandon(node);
}

void ph_node_destroy(struct ph_node *node)
{
    ph_node_end(node, NULL);
}
