#include "tests/sim/children.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/child/saved_state.h"
#include "engine/cluster/move.h"
#include "engine/spec/spec.h"
#include "tests/lib/ballast.h"
#include "tests/sim/checks.h"
#include "tests/sim/oracle.h"
#include "tests/sim/report.h"
#include "tests/sim/services.h"
#include "tests/sim/workload.h"

/* What every simulated child carries. */
struct tail {
    struct ph_queue unread;
    struct sim_instance *now;           /* NULL: no instance exists, as far as the hub knows */
    bool loaded, busy;                  /* busy: it handles a message */
    struct ph_text state;               /* what its next instance begins with */
    uint64_t copy_from;                 /* SAVES: from how many bytes on it goes on */
    bool after_copy;                    /* SAVES: a copy went ahead */
    bool forced;                        /* … and whether it may not put that off */
    struct ph_saved_state *saved_state; /* that its instance is to join */
};

/* Instances that are like modules carry out orders at multiples of this time, and so together. */
enum { BATCH_US = 2000 };
enum { CONSENTS_WITHIN_US = 1500 * 1000 }; /* so some come after the next question */

enum what {
    COMES_UP,
    STANDS_BY,
    FAILS,
    CRASHES,
    FINISHES,
    ENDS,
    SAVES,
    MERGES,
    HANDLES,
    STREAMS,
    CONSENTS
};

/* Something that an instance does later. */
struct deed {
    struct sim_item item; /* first */
    struct sim_instance *instance;
    enum what what;
};

/* ---- Names --------------------------------------------------------------------------------- */

/* Without snprintf, which would take a sixth of a run: the checks name each child in each step. */
void sim_id_name(unsigned id, char name[16])
{
    size_t length = 2;
    for (unsigned rest = id / 10; rest; rest /= 10)
        length++;
    name[0] = 'c';
    name[length] = '\0';
    for (; length > 1; id /= 10)
        name[--length] = (char)('0' + id % 10);
}

unsigned sim_id_of(const char *id)
{
    return id[0] == 'c' ? (unsigned)strtoul(id + 1, NULL, 10) : SIM_IDS_MAX;
}

bool sim_acts(const struct sim_instance *instance)
{
    const struct sim_node *node = instance->node;
    if (instance->ended || instance->killed || instance->standby)
        return false;
    uint64_t lease_ms = ph_lease_end_ms(&instance->hub->hub.child_host.lease);
    return sim_local_ms(node) < lease_ms;
}

/* ---- What instances do ---------------------------------------------------------------------- */

static void act(struct sim *, struct sim_item *);

static void later(struct sim_instance *instance, enum what what, uint64_t delay_us)
{
    struct deed *deed = ph_alloc(sizeof *deed);
    deed->item.act = act;
    deed->instance = instance;
    deed->what = what;
    uint64_t at_us = instance->node->sim->now_us + delay_us;
    bool ordered = what == COMES_UP || what == STANDS_BY || what == ENDS || what == SAVES;
    if (ordered && !instance->like_process)
        at_us += BATCH_US - at_us % BATCH_US;
    sim_at(instance->node->sim, at_us, &deed->item);
}

/* Adds a report to the newest event of the hub, if that has reports, so that it overtakes none. */
static void gather(struct sim_instance *instance, enum ph_event_type type, struct ph_text *saved)
{
    struct ph_event *event = instance->hub->newest;
    bool joins = event && event->type == PH_EVENT_REPORTS && event->reports.count < PH_ORDER_BATCH;
    if (!joins)
        event = ph_event_create(PH_EVENT_REPORTS);
    struct ph_plain_reports *reports = &event->reports;
    reports->list = ph_realloc(reports->list, (reports->count + 1) * sizeof *reports->list);
    reports->list[reports->count++] = (struct ph_plain_report){
        .child = instance->child,
        .instance = instance->instance,
        .type = type == PH_EVENT_CHILD_UP     ? PH_REPORT_UP
                : type == PH_EVENT_CHILD_DOWN ? PH_REPORT_DOWN
                                              : PH_REPORT_STANDBY,
        .state = saved ? ph_text_take(saved) : PH_TEXT_INIT,
    };
    if (!joins)
        sim_post(instance->hub, event);
}

/* `saved`: moved, or NULL. */
static void tell(struct sim_instance *instance, enum ph_event_type type, struct ph_exit *exit,
                 struct ph_text *saved)
{
    if (!instance->like_process && !exit && type != PH_EVENT_CHILD_COPIED &&
        type != PH_EVENT_CHILD_SNAPSHOT && type != PH_EVENT_CHILD_CONSENTS) {
        gather(instance, type, saved);
        return;
    }
    struct ph_event *event = ph_event_create(type);
    event->child.child = instance->child;
    event->child.instance = instance->instance;
    event->child.exit = exit;
    if (saved) {
        event->child.saved = *saved;
        *saved = PH_TEXT_INIT;
    }
    sim_post(instance->hub, event);
}

static struct ph_exit *make_exit(enum ph_exit_how how, int value, const char *text)
{
    struct ph_exit *exit = ph_alloc(sizeof *exit);
    exit->how = how;
    exit->value = value;
    snprintf(exit->text, sizeof exit->text, "%s", text);
    return exit;
}

static void end(struct sim_instance *instance, struct ph_exit *exit, struct ph_text *saved)
{
    struct tail *tail = ph_child_tail(instance->child);
    const struct ph_hub_options *options = &instance->hub->hub.options;
    bool given_back = options->migration == PH_MIGRATION_COLD || options->hot_confirm;
    bool no_program = exit && exit->how == PH_EXIT_EXEC;
    bool leaves_it = instance->instance > 1 ? no_program : given_back;
    if (saved)
        sim_check_saved(instance);
    else if (!instance->standby && !(leaves_it && (instance->stopping || no_program)))
        sim_check_spent(instance); /* else its node gives it back, or the next one begins with it */
    if (!saved)
        sim_check_unsaved(instance);
    instance->ended = true;
    instance->ended_us = instance->node->sim->now_us;
    tail->now = NULL;
    tail->busy = false;
    struct ph_text *unused = no_program && instance->loaded ? &tail->state : NULL;
    tell(instance, PH_EVENT_CHILD_DOWN, exit, saved ? saved : unused);
}

static uint64_t work_us(struct sim *sim)
{
    return 50 + sim_exponential(&sim->children, 500);
}

static void handle_next(struct sim_instance *instance)
{
    struct tail *tail = ph_child_tail(instance->child);
    if (tail->busy || !instance->up || instance->killed || ph_queue_is_empty(&tail->unread))
        return;
    tail->busy = true;
    later(instance, HANDLES, work_us(instance->node->sim));
}

/* The canary: the same child acts on another node, too, and no hub knows. The checks have to see
 * it. */
static void plant_twin(const struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        struct sim_hub *hub = sim->nodes[i].hub;
        if (!hub || i == instance->node->index || hub->hub.fenced)
            continue;
        struct sim_instance *twin = ph_alloc(sizeof *twin);
        *twin = *instance;
        twin->hub = hub;
        twin->node = hub->node;
        twin->life = hub->node->lives;
        twin->epoch = hub->hub.last_epoch + 1;
        ph_spec_get(twin->spec);
        twin->next = sim->instances;
        sim->instances = twin;
        sim_check_start(twin);
        return;
    }
}

static void crash_later(struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    if (!sim->healing && sim_chance(&sim->children, sim->config.crashes))
        later(instance, CRASHES, sim_exponential(&sim->children, 5000000));
}

static void stand_by(struct sim_instance *instance)
{
    bool works = instance->replica && instance->works;
    tell(instance, works ? PH_EVENT_CHILD_UP : PH_EVENT_CHILD_PREPARED, NULL, NULL);
    if (instance->replica)
        crash_later(instance);
}

static void come_up(struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    instance->up = true;
    ph_text_fini(&((struct tail *)ph_child_tail(instance->child))->state);
    sim_check_spent(instance);
    sim_check_age(instance);
    if (sim->canary)
        plant_twin(instance);
    tell(instance, PH_EVENT_CHILD_UP, NULL, NULL);
    crash_later(instance);
    if (!sim->healing && sim_has(&sim->config, SIM_JOBS) &&
        instance->spec->restart != PH_RESTART_PERMANENT)
        later(instance, FINISHES, sim_exponential(&sim->children, 500));
    else if (!sim->healing && instance->spec->every)
        later(instance, FINISHES, sim_exponential(&sim->children, 500000));
    handle_next(instance);
}

/* A message: how much to add, and its number. */
static void handle(struct sim_instance *instance)
{
    struct tail *tail = ph_child_tail(instance->child);
    struct ph_queue_node *node;
    tail->busy = false;
    if (instance->killed)
        return;
    if (!ph_lease_holds(&instance->child->host->lease, sim_local_ms(instance->node)))
        return; /* until kind_resume */
    if (ph_queue_pop(&tail->unread, &node) != PH_QUEUE_OK)
        return;
    struct ph_message_box *box = ph_container_of(node, struct ph_message_box, link);
    sim_check_message(instance->node->sim, instance, strtoull(box->data, NULL, 10));
    instance->counter++;
    if (box->op) {
        char reply[24];
        int length = snprintf(reply, sizeof reply, "%llu", (unsigned long long)instance->counter);
        ph_op_set_reply(box->op, reply, (size_t)length);
        ph_op_complete(box->op, 0, NULL);
        box->op = NULL;
    }
    ph_message_box_destroy(box, 0, NULL);
    handle_next(instance);
}

/* Drawn, or planted. */
static bool goes_wrong(struct sim *sim, unsigned thousandths, uint64_t *count, bool *planted)
{
    bool wrong = *planted || (!sim->healing && sim_chance(&sim->children, thousandths));
    ++*count;
    *planted = false;
    return wrong;
}

static struct ph_text state_of(const struct sim_instance *instance, const char *remark)
{
    uint64_t ballast = instance->node->sim->config.ballast;
    struct ph_text state = PH_TEXT_INIT;
    ph_text_printf(&state, "%llu %llu %u%s", (unsigned long long)instance->counter,
                   (unsigned long long)instance->epoch, instance->node->index, remark);
    if (ballast)
        ballast_put(&state, instance->counter, ballast);
    return state;
}

static void stream(struct sim_instance *instance)
{
    struct ph_text state = state_of(instance, " streamed");
    tell(instance, PH_EVENT_CHILD_SNAPSHOT, NULL, &state);
}

bool sim_is_streamed(const char *state)
{
    return strstr(state, " streamed") != NULL;
}

static bool puts_off(const struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    const struct tail *tail = ph_child_tail(instance->child);
    return sim_has(&sim->config, SIM_CONSENT) && !tail->forced && !sim->healing &&
           sim_chance(&sim->children, 700);
}

/* Stands for the saves of other children, which a worker has done meanwhile. */
static bool is_crowded(const struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    const struct tail *tail = ph_child_tail(instance->child);
    return sim->config.attached_from && !instance->like_process && !tail->forced &&
           !tail->after_copy && ph_mix(sim->now_us, instance->id) % 4 == 0;
}

static void save(struct sim_instance *instance)
{
    struct sim *sim = instance->node->sim;
    const struct tail *tail = ph_child_tail(instance->child);
    if (is_crowded(instance)) {
        instance->saving = false;
        tell(instance, PH_EVENT_CHILD_NOT_SAVED, make_exit(PH_EXIT_CODE, PH_SAVE_CROWDED, ""),
             NULL);
        return;
    }
    if (puts_off(instance)) {
        instance->saving = false;
        tell(instance, PH_EVENT_CHILD_NOT_SAVED, make_exit(PH_EXIT_CODE, PH_SAVE_DEFERRED, "busy"),
             NULL);
        if (instance->id % 2)
            later(instance, CONSENTS, ph_mix(sim->now_us, instance->id) % CONSENTS_WITHIN_US);
        return;
    }
    if (goes_wrong(sim, sim->config.save_fails, &sim->planted.saves, &sim->planted.next_save)) {
        instance->saving = false;
        tell(instance, PH_EVENT_CHILD_NOT_SAVED, make_exit(PH_EXIT_FAILED, -EIO, "cannot save"),
             NULL);
        sim->fault_count++;
        return;
    }
    struct ph_text saved = state_of(instance, "");
    if (saved.length < tail->copy_from) {
        end(instance, NULL, &saved);
        return;
    }
    instance->saving = false;
    tell(instance, PH_EVENT_CHILD_COPIED, NULL, &saved);
}

struct sim_instance *sim_saver_of(struct sim *sim, unsigned id, const char *state)
{
    unsigned long long counter, epoch;
    unsigned node;
    if (sscanf(state, "%llu %llu %u", &counter, &epoch, &node) != 3)
        return NULL;
    for (struct sim_instance *at = sim->instances; at; at = at->next)
        if (at->id == id && at->epoch == epoch && at->node->index == node)
            return at;
    return NULL;
}

/* Those with odd numbers cannot. */
static void merge(struct sim_instance *instance)
{
    struct tail *tail = ph_child_tail(instance->child);
    int code = instance->id % 2 ? PH_EUNSUPPORTED : 0;
    if (!tail->saved_state)
        return;
    if (code == 0) {
        instance->counter += strtoull(tail->saved_state->state, NULL, 10);
        sim_check_joined(instance, tail->saved_state->state);
    }
    ph_saved_state_put(tail->saved_state);
    tail->saved_state = NULL;
    tell(instance, PH_EVENT_CHILD_MERGED, make_exit(PH_EXIT_CODE, code, "it cannot"), NULL);
}

void sim_child_crash(struct sim_instance *instance, int signal)
{
    end(instance, make_exit(PH_EXIT_SIGNAL, signal, ""), NULL);
}

static void do_deed(struct sim_instance *instance, enum what what)
{
    struct sim *sim = instance->node->sim;
    switch (what) {
    case COMES_UP:
        come_up(instance);
        break;
    case STANDS_BY:
        stand_by(instance);
        break;
    case STREAMS:
        stream(instance);
        break;
    case CONSENTS:
        tell(instance, PH_EVENT_CHILD_CONSENTS, NULL, NULL);
        break;
    case FAILS:
        sim->fault_count++;
        end(instance, make_exit(PH_EXIT_EXEC, -ENOENT, "no such program"), NULL);
        break;
    case CRASHES:
        if (sim->healing)
            break;
        sim->fault_count++;
        if (sim_chance(&sim->children, 300))
            end(instance, NULL, NULL);
        else
            sim_child_crash(instance, SIGSEGV);
        break;
    case FINISHES:
        instance->completed = !instance->stopping && !instance->saving;
        if (instance->completed)
            end(instance, NULL, NULL);
        break;
    case ENDS:
        end(instance, instance->killed ? make_exit(PH_EXIT_SIGNAL, 9, "") : NULL, NULL);
        break;
    case SAVES:
        if (instance->saving && !instance->stopping)
            save(instance);
        break;
    case MERGES:
        merge(instance);
        break;
    case HANDLES:
        handle(instance);
        break;
    }
}

static void act(struct sim *sim, struct sim_item *item)
{
    struct deed *deed = ph_container_of(item, struct deed, item);
    struct sim_instance *instance = deed->instance;
    if (!instance->ended && !instance->like_process &&
        instance->node->paused_until_us > sim->now_us) {
        sim_at(sim, instance->node->paused_until_us, item);
        return;
    }
    enum what what = deed->what;
    ph_free(deed);
    if (!instance->ended)
        do_deed(instance, what);
}

void sim_children_end(struct sim_hub *hub)
{
    for (struct sim_instance *at = hub->node->sim->instances; at; at = at->next) {
        if (at->hub != hub)
            continue;
        at->ended_us = at->ended ? at->ended_us : at->node->sim->now_us;
        at->ended = true;
        at->hub = NULL;
    }
}

/* ---- Orders ---------------------------------------------------------------------------------- */

static struct sim_instance *make_instance(struct sim_hub *hub, struct ph_child *child,
                                          uint32_t number)
{
    struct sim *sim = hub->node->sim;
    struct tail *tail = ph_child_tail(child);
    struct sim_instance *instance = ph_alloc(sizeof *instance);
    ph_assert(!tail->now);
    instance->hub = hub;
    instance->node = hub->node;
    instance->life = hub->node->lives;
    instance->child = child;
    instance->replica = ph_child_is_replica(child);
    instance->works = ph_child_role(child) == PH_ROLE_ACTIVE;
    instance->instance = number;
    instance->id = sim_id_of(child->id);
    instance->epoch = atomic_load_explicit(&child->epoch, memory_order_relaxed);
    instance->started_us = sim->now_us;
    instance->spec = ph_spec_get(ph_spec_asked(ph_child_spec_rcu(child)));
    instance->like_process =
        sim_chance(&sim->children, sim->config.like_processes) || !instance->spec->module;
    tail->now = instance;
    instance->next = sim->instances;
    sim->instances = instance;
    sim_hash(sim, child->id, child->id_length);
    sim_hash(sim, &instance->epoch, sizeof instance->epoch);
    sim_note(sim, hub->node, "start", "%s instance %u epoch %llu%s", child->id, number,
             (unsigned long long)instance->epoch, instance->replica ? ", a replica" : "");
    return instance;
}

static void begin_later(struct sim_instance *instance, enum what what)
{
    struct sim *sim = instance->node->sim;
    bool fails =
        goes_wrong(sim, sim->config.start_fails, &sim->planted.starts, &sim->planted.next_start);
    later(instance, fails || !sim_is_able(instance->node, instance->id) ? FAILS : what,
          100 + sim_exponential(&sim->children, sim->config.start_us));
}

/* From now on it acts. */
static void begin(struct sim_instance *instance)
{
    struct tail *tail = ph_child_tail(instance->child);
    instance->standby = instance->replica = false;
    instance->epoch = atomic_load_explicit(&instance->child->epoch, memory_order_relaxed);
    instance->counter = tail->loaded ? strtoull(ph_text_str(&tail->state), NULL, 10) : 0;
    instance->loaded = tail->loaded && !sim_is_streamed(ph_text_str(&tail->state));
    instance->author =
        tail->loaded ? sim_saver_of(instance->node->sim, instance->id, ph_text_str(&tail->state))
                     : NULL;
    struct sim_instance *from = instance->loaded ? instance->author : NULL;
    instance->from = from;
    instance->by_move = ph_cluster_child_arrives(instance->child);
    instance->forerunner = instance->spec->module ? from : sim_forerunner_of(instance);
    if (from && from->node == instance->node)
        from->resumed = true;
    tail->loaded = false;
    sim_check_start(instance);
    begin_later(instance, COMES_UP);
}

static void prepare(struct sim_instance *instance)
{
    instance->standby = true;
    sim_check_recovered(instance);
    begin_later(instance, STANDS_BY);
}

static void load_child(const struct sim_hub *hub, struct ph_child *child, struct ph_text *state)
{
    struct tail *tail = ph_child_tail(child);
    sim_check_loaded(hub, sim_id_of(child->id), state);
    tail->loaded = true;
    ph_text_fini(&tail->state);
    tail->state = ph_text_take(state);
}

static void activate_child(struct sim_hub *hub, struct ph_child *child, struct ph_text *state)
{
    struct tail *tail = ph_child_tail(child);
    if (state->length)
        load_child(hub, child, state);
    if (tail->now) /* else it has just ended by itself */
        begin(tail->now);
}

/* How long an end takes that was asked for: for ever, sometimes. */
static void end_later(struct sim_instance *instance, bool killed)
{
    struct sim *sim = instance->node->sim;
    bool stuck = !sim->healing && sim_chance(&sim->children, sim->config.stuck);
    sim->fault_count += stuck;
    if (!stuck)
        later(instance, ENDS, sim_exponential(&sim->children, killed ? 1000 : 20000));
    else if (killed)
        later(instance, ENDS, sim_exponential(&sim->children, 4000000));
}

static void stop_child(const struct sim_hub *hub, struct ph_child *child)
{
    struct tail *tail = ph_child_tail(child);
    if (!tail->now) /* it has just ended by itself, or was saved: that is not wanted any more */
        sim_mail_lost_of(hub->node->sim, sim_id_of(child->id));
    if (!tail->now || tail->now->stopping)
        return;
    sim_check_ended(tail->now);
    bool restarts = sim_workload_is_open(hub->node->sim, PH_EVENT_RESTART, tail->now->id);
    if (restarts)
        sim_check_begun(hub->node->sim, tail->now->id);
    if (restarts && tail->now->loaded && !tail->now->up)
        sim_check_spent(tail->now); /* `restart` drops what it was loading */
    tail->now->stopping = true;
    sim_check_unsaved(tail->now);
    end_later(tail->now, false);
}

static void kill_child(struct ph_child *child)
{
    struct tail *tail = ph_child_tail(child);
    if (!tail->now || tail->now->killed)
        return;
    tail->now->stopping = true;
    tail->now->killed = true;
    sim_check_unsaved(tail->now);
    end_later(tail->now, true);
}

static void copy_child(struct ph_child *child, const struct ph_order *order)
{
    struct tail *tail = ph_child_tail(child);
    tail->copy_from = order->type == PH_ORDER_SAVE ? UINT64_MAX : order->copy_from;
    tail->forced = order->forced;
    tail->after_copy = order->text.data;
    if (!tail->now)
        return; /* it has just ended by itself */
    sim_check_held(tail->now);
    tail->now->saving = true;
    later(tail->now, SAVES, work_us(tail->now->node->sim));
}

static void stream_child(struct ph_child *child)
{
    const struct tail *tail = ph_child_tail(child);
    if (tail->now)
        later(tail->now, STREAMS, work_us(tail->now->node->sim));
}

static void merge_child(struct ph_child *child, struct ph_saved_state *saved_state)
{
    struct tail *tail = ph_child_tail(child);
    ph_saved_state_put(tail->saved_state);
    tail->saved_state = ph_saved_state_get(saved_state);
    if (tail->now)
        later(tail->now, MERGES, work_us(tail->now->node->sim));
}

static void update_child(struct ph_child *child)
{
    struct sim_instance *now = ((struct tail *)ph_child_tail(child))->now;
    if (!now)
        return;
    ph_spec_put(now->former);
    now->former = now->spec;
    now->edited_us = now->node->sim->now_us;
    now->spec = ph_spec_get(ph_spec_asked(ph_child_spec_rcu(child)));
}

static int kind_order(struct ph_child *child, struct ph_order *order)
{
    struct sim_hub *hub = ph_container_of(child->host, struct sim_hub, hub.child_host);
    switch (order->type) {
    case PH_ORDER_START:
        (ph_child_is_replica(child) ? prepare : begin)(make_instance(hub, child, order->instance));
        break;
    case PH_ORDER_PREPARE:
        prepare(make_instance(hub, child, order->instance));
        break;
    case PH_ORDER_LOAD:
        load_child(hub, child, &order->text);
        break;
    case PH_ORDER_ACTIVATE:
        activate_child(hub, child, &order->text);
        break;
    case PH_ORDER_STOP:
        stop_child(hub, child);
        break;
    case PH_ORDER_KILL:
        kill_child(child);
        break;
    case PH_ORDER_SAVE:
    case PH_ORDER_COPY:
        copy_child(child, order);
        break;
    case PH_ORDER_SNAPSHOT:
        stream_child(child);
        break;
    case PH_ORDER_MERGE:
        merge_child(child, order->saved_state);
        break;
    case PH_ORDER_UPDATE:
        update_child(child);
        break;
    case PH_ORDER_CANCEL_SAVE:
    case PH_ORDER_FORCE_SAVE:
    case PH_ORDER_RENEW:
    case PH_ORDER_UNLOAD:
    case PH_ORDER_SIGNAL:
        break;
    }
    return 0;
}

/* A program that is to be saved ends, and leaves nothing. */
static int service_order(struct ph_child *child, struct ph_order *order)
{
    struct sim_hub *hub = ph_container_of(child->host, struct sim_hub, hub.child_host);
    struct tail *tail = ph_child_tail(child);
    if (order->type == PH_ORDER_UNLOAD || order->type == PH_ORDER_MERGE) {
        bool merges = order->type == PH_ORDER_MERGE;
        struct ph_event *event =
            ph_event_create(merges ? PH_EVENT_CHILD_MERGED : PH_EVENT_CHILD_DOWN);
        ph_assert(merges || !tail->now);
        event->child.child = child;
        event->child.instance = atomic_load_explicit(&child->instance, memory_order_relaxed);
        event->child.exit = merges ? make_exit(PH_EXIT_CODE, PH_EUNSUPPORTED, "it cannot") : NULL;
        sim_post(hub, event);
    } else if (order->type != PH_ORDER_SAVE && order->type != PH_ORDER_COPY) {
        return kind_order(child, order);
    } else if (tail->now) {
        sim_check_held(tail->now);
        const struct ph_transfer *move = ph_entry_move(ph_child_entry(child));
        tail->now->saving = true;
        tail->now->move = move && !move->idle ? move->number : 0;
        end_later(tail->now, false);
    }
    return 0;
}

static void kind_forward(struct ph_child *child, struct ph_queue *into)
{
    ph_queue_take_all(&((struct tail *)ph_child_tail(child))->unread, into);
}

/* ---- The kinds ------------------------------------------------------------------------------ */

static void kind_init(struct ph_child *child)
{
    struct tail *tail = ph_child_tail(child);
    ph_queue_init(&tail->unread);
}

static void kind_fini(struct ph_child *child)
{
    struct tail *tail = ph_child_tail(child);
    struct ph_queue_node *node;
    while (ph_queue_pop(&tail->unread, &node) == PH_QUEUE_OK)
        ph_message_box_destroy(ph_container_of(node, struct ph_message_box, link), PH_EGONE,
                               "the child is gone");
    ph_saved_state_put(tail->saved_state);
    ph_text_fini(&tail->state);
    ph_child_free(child);
}

static void kind_resume(struct ph_child *child)
{
    struct tail *tail = ph_child_tail(child);
    if (tail->now)
        handle_next(tail->now);
}

static int kind_deliver(struct ph_child *child, struct ph_message_box *box)
{
    struct tail *tail = ph_child_tail(child);
    ph_queue_push(&tail->unread, &box->link);
    if (tail->now)
        handle_next(tail->now);
    return 0;
}

static void kind_inspect(const struct ph_child *child, struct ph_child_info *info)
{
    info->queue = !ph_queue_is_empty(&((struct tail *)ph_child_tail(child))->unread);
}

static bool is_module(const struct ph_spec *spec)
{
    return spec->module;
}

static bool kind_may_lack(const struct ph_spec *spec)
{
    return !spec->module || strcmp(spec->module, SIM_INSTALLED) == 0;
}

const struct ph_kind sim_kind = {
    .name = "simulated",
    .child_bytes = sizeof(struct tail),
    .may_lack = kind_may_lack,
    .init = kind_init,
    .fini = kind_fini,
    .order = kind_order,
    .can_prepare = is_module,
    .forward = kind_forward,
    .resume = kind_resume,
    .deliver = kind_deliver,
    .inspect = kind_inspect,
};

static const struct ph_kind service_kind = {
    .name = "service",
    .child_bytes = sizeof(struct tail),
    .keeps_state = true,
    .may_lack = kind_may_lack,
    .init = kind_init,
    .fini = kind_fini,
    .order = service_order,
    .takes_messages = is_module,
    .can_prepare = is_module,
    .forward = kind_forward,
    .resume = kind_resume,
    .deliver = kind_deliver,
    .inspect = kind_inspect,
};

const struct ph_kind *sim_kind_of(const struct ph_spec *spec)
{
    return spec->module ? &sim_kind : &service_kind;
}
