#include "tests/contract/kind_contract.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/child/saved_state.h"
#include "engine/spec/spec.h"

/* The kind under test; set before the tests run. */
static const struct contract_kind *tested;

/* ---- The recorder in the hub's place ------------------------------------------------------- */

static bool are_right(const struct ph_block_hashes *hashes, const struct ph_text *state)
{
    if (!hashes->blocks)
        return false;
    struct ph_block_hashes made = ph_block_hashes_of(state);
    bool right = made.length == hashes->length &&
                 ph_block_hashes_checksum(&made) == ph_block_hashes_checksum(hashes);
    ph_block_hashes_fini(&made);
    return right;
}

static void keep_state(struct contract_stage *stage, struct ph_child_report *report)
{
    ph_text_fini(&stage->saved);
    stage->saved = report->state;
    report->state = PH_TEXT_INIT;
}

static void take_note(struct contract_stage *stage, struct ph_child_report *report)
{
    static const struct ph_exit fine = {.how = PH_EXIT_CODE};
    struct contract_reports *reports = &stage->reports;
    switch (report->type) {
    case PH_REPORT_UP:
        reports->ups++;
        reports->late_ups += reports->down_instance == report->instance;
        reports->up_instance = report->instance;
        break;
    case PH_REPORT_DOWN:
        reports->downs++;
        reports->exit = report->exit ? *report->exit : fine;
        reports->down_instance = report->instance;
        reports->saves += report->state.data && !report->exit;
        reports->hashes += are_right(&report->hashes, &report->state);
        keep_state(stage, report);
        break;
    case PH_REPORT_COPIED:
    case PH_REPORT_SNAPSHOT:
        reports->copies++;
        keep_state(stage, report);
        break;
    case PH_REPORT_STANDBY:
        reports->prepares++;
        break;
    case PH_REPORT_ENDING:
        reports->endings++;
        reports->ending_bytes = report->bytes;
        break;
    case PH_REPORT_ASKS_TIME: /* only processes do, and only on their notify sockets */
    case PH_REPORT_CONSENTS:
        break;
    case PH_REPORT_SAVE_FAILED:
        reports->not_saved++;
        memcpy(reports->why_not_saved, report->exit->text, sizeof reports->why_not_saved);
        break;
    case PH_REPORT_MERGED:
        reports->merges++;
        reports->merge_code = report->exit->value;
        memcpy(reports->why_merged, report->exit->text, sizeof reports->why_merged);
        break;
    case PH_REPORT_NOTE:
        reports->notes++;
        break;
    }
}

static void record(struct ph_child *child, struct ph_child_report *report)
{
    struct contract_stage *stage = ph_container_of(child->host, struct contract_stage, host);
    pthread_mutex_lock(&stage->lock);
    take_note(stage, report);
    pthread_mutex_unlock(&stage->lock);
    ph_text_fini(&report->state);
    ph_block_hashes_fini(&report->hashes);
}

/* A child may write to itself: there is no other. */
static int pass_on(struct ph_child_host *host, const char *id, const void *data, size_t length)
{
    struct contract_stage *stage = ph_container_of(host, struct contract_stage, host);
    struct ph_message_box *box = ph_message_box_create(PH_MESSAGE_CAST, data, length);
    ph_rcu_enter();
    struct ph_child *child = ph_registry_find_rcu(stage->registry, id, strlen(id));
    int rc = child ? ph_child_kind(child)->deliver(child, box) : PH_ENOTFOUND;
    ph_rcu_exit();
    if (rc)
        ph_message_box_destroy(box, rc, NULL);
    return rc;
}

/* So every message goes through pass_on. */
static struct ph_child *find_none(struct ph_child_host *host, const char *id)
{
    (void)host, (void)id;
    return NULL;
}

struct contract_stage *contract_open(const struct contract_kind *kind, uint64_t seed)
{
    struct contract_stage *stage = ph_alloc(sizeof *stage);
    stage->kind = kind;
    stage->node = kind->create_node(seed);
    pthread_mutex_init(&stage->lock, NULL);
    stage->host.sched = stage->node->sched;
    stage->host.timers = stage->node->timers;
    stage->host.modules = stage->node->modules;
    stage->host.monitor = stage->node->monitor;
    stage->host.report = record;
    stage->host.send = pass_on;
    stage->host.find_rcu = find_none;
    atomic_store(&stage->host.lease.until_ms, UINT64_MAX);
    stage->registry = ph_registry_create(seed);
    stage->host.slabs = ph_registry_slabs(stage->registry);
    ph_registry_open(stage->registry);
    return stage;
}

struct contract_reports contract_reports(struct contract_stage *stage)
{
    pthread_mutex_lock(&stage->lock);
    struct contract_reports reports = stage->reports;
    pthread_mutex_unlock(&stage->lock);
    return reports;
}

struct ph_text contract_take_saved(struct contract_stage *stage)
{
    pthread_mutex_lock(&stage->lock);
    struct ph_text saved = stage->saved;
    stage->saved = PH_TEXT_INIT;
    pthread_mutex_unlock(&stage->lock);
    return saved;
}

/* ---- Children ------------------------------------------------------------------------------ */

void contract_make_child(struct contract_stage *stage, struct ph_spec *spec)
{
    struct ph_error error = {0};
    if (ph_spec_check(spec, &error) || stage->kind->kind->check(&stage->host, spec, &error))
        fail_msg("bad spec: %s", error.text);
    stage->child = ph_child_create(&stage->host, stage->kind->kind, "child", 5, spec);
    ph_spec_put(spec);
    stage->reports = (struct contract_reports){0};
    assert_int_equal(ph_registry_publish(stage->registry, stage->child), 0);
}

void contract_free_child(struct contract_stage *stage)
{
    ph_registry_retract(stage->registry, stage->child);
    ph_registry_reclaim(stage->registry);
    ph_rcu_barrier();
    stage->child = NULL;
}

uint32_t contract_start(struct contract_stage *stage)
{
    uint32_t instance =
        1 + atomic_fetch_add_explicit(&stage->child->instance, 1, memory_order_relaxed);
    ph_child_order(stage->child, (struct ph_order){.type = PH_ORDER_START, .instance = instance});
    return instance;
}

void contract_order(struct contract_stage *stage, enum ph_order_type type)
{
    ph_child_order(stage->child, (struct ph_order){.type = type});
}

void contract_order_state(struct contract_stage *stage, enum ph_order_type type,
                          struct ph_text *state)
{
    ph_child_order(stage->child, (struct ph_order){.type = type, .text = ph_text_take(state)});
}

void contract_copy(struct contract_stage *stage, uint64_t from, struct ph_text *room)
{
    ph_child_order(
        stage->child,
        (struct ph_order){.type = PH_ORDER_COPY, .copy_from = from, .text = ph_text_take(room)});
}

void contract_merge(struct contract_stage *stage, struct ph_saved_state *saved_state)
{
    ph_child_order(stage->child,
                   (struct ph_order){.type = PH_ORDER_MERGE, .saved_state = saved_state});
}

void contract_close(struct contract_stage *stage)
{
    ph_registry_destroy(stage->registry);
    contract_settle(stage);
    ph_node_destroy(stage->node);
    pthread_mutex_destroy(&stage->lock);
    ph_text_fini(&stage->saved);
    ph_free(stage);
}

/* ---- Waiting ------------------------------------------------------------------------------- */

struct wanted {
    struct contract_stage *stage;
    unsigned ups, downs, copies;
};

static bool is_reported(void *arg)
{
    const struct wanted *wanted = arg;
    struct contract_reports reports = contract_reports(wanted->stage);
    return reports.ups >= wanted->ups && reports.downs >= wanted->downs &&
           reports.copies >= wanted->copies;
}

static void wait_for(struct wanted wanted)
{
    struct contract_stage *stage = wanted.stage;
    if (!stage->kind->run_until(stage->node, is_reported, &wanted)) {
        struct contract_reports reports = contract_reports(stage);
        fail_msg("%u ups, %u downs and %u copies were reported, not %u, %u and %u", reports.ups,
                 reports.downs, reports.copies, wanted.ups, wanted.downs, wanted.copies);
    }
}

void contract_wait_ups(struct contract_stage *stage, unsigned ups)
{
    wait_for((struct wanted){.stage = stage, .ups = ups});
}

void contract_wait_downs(struct contract_stage *stage, unsigned downs)
{
    wait_for((struct wanted){.stage = stage, .downs = downs});
}

void contract_wait_copies(struct contract_stage *stage, unsigned copies)
{
    wait_for((struct wanted){.stage = stage, .copies = copies});
}

/* The kind has nothing more to say of an instance: what it says of the next one comes after it. */
void contract_settle(struct contract_stage *stage)
{
    stage->kind->settle(stage->node);
}

/* ---- The contract -------------------------------------------------------------------------- */

static int set_up(void **state)
{
    *state = contract_open(tested, 1);
    return 0;
}

static int tear_down(void **state)
{
    contract_close(*state);
    return 0;
}

static void make(struct contract_stage *stage, enum contract_child behaviour)
{
    contract_make_child(stage, tested->create_spec(behaviour));
}

/* A start is answered by one up, a stop by one down; both name the instance; nothing follows. */
static void start_is_answered_by_up_and_stop_by_down(void **state)
{
    struct contract_stage *stage = *state;
    make(stage, CONTRACT_RUNS);
    assert_int_equal(contract_start(stage), 1);
    contract_wait_ups(stage, 1);
    assert_int_equal(contract_reports(stage).downs, 0);
    contract_order(stage, PH_ORDER_STOP);
    contract_wait_downs(stage, 1);
    contract_settle(stage);
    struct contract_reports reports = contract_reports(stage);
    assert_int_equal(reports.ups, 1);
    assert_int_equal(reports.downs, 1);
    assert_int_equal(reports.up_instance, 1);
    assert_int_equal(reports.down_instance, 1);
    contract_free_child(stage);
}

/* A child that ends well by itself says so: exit code 0. */
static void own_end_is_reported_as_code_zero(void **state)
{
    struct contract_stage *stage = *state;
    make(stage, CONTRACT_ENDS);
    contract_start(stage);
    contract_wait_downs(stage, 1);
    assert_int_equal(contract_reports(stage).exit.how, PH_EXIT_CODE);
    assert_int_equal(contract_reports(stage).exit.value, 0);
    contract_free_child(stage);
}

/* A child that fails by itself says how, in words for operators. */
static void own_failure_is_reported_with_its_reason(void **state)
{
    struct contract_stage *stage = *state;
    struct ph_text text = PH_TEXT_INIT;
    make(stage, CONTRACT_FAILS);
    contract_start(stage);
    contract_wait_downs(stage, 1);
    struct ph_exit exit = contract_reports(stage).exit;
    assert_true(exit.how != PH_EXIT_CODE || exit.value != 0);
    assert_int_not_equal(exit.how, PH_EXIT_EXEC);
    ph_exit_describe(&exit, &text);
    assert_true(text.length > 0);
    ph_text_fini(&text);
    contract_free_child(stage);
}

/* What cannot run is never up; its one down says why. */
static void instance_that_cannot_run_is_never_up(void **state)
{
    struct contract_stage *stage = *state;
    make(stage, CONTRACT_CANNOT);
    for (unsigned i = 1; i <= 3; i++) {
        contract_start(stage);
        contract_wait_downs(stage, i);
    }
    contract_settle(stage);
    struct contract_reports reports = contract_reports(stage);
    assert_int_equal(reports.ups, 0);
    assert_int_equal(reports.downs, 3);
    assert_int_equal(reports.exit.how, PH_EXIT_EXEC);
    assert_non_null(strstr(reports.exit.text, tested->text_of_cannot));
    contract_free_child(stage);
}

/* A stop right behind the start: at most one up, exactly one down, never the other way round. */
static void stop_may_cross_the_start(void **state)
{
    (void)state;
    for (unsigned round = 0; round < tested->rounds; round++) {
        struct contract_stage *stage = contract_open(tested, round + 1);
        make(stage, CONTRACT_RUNS);
        contract_start(stage);
        if (round % 2)
            contract_order(stage, PH_ORDER_STOP);
        contract_order(stage, PH_ORDER_KILL);
        contract_wait_downs(stage, 1);
        contract_settle(stage);
        struct contract_reports reports = contract_reports(stage);
        assert_true(reports.ups <= 1);
        assert_int_equal(reports.downs, 1);
        assert_int_equal(reports.late_ups, 0);
        contract_free_child(stage);
        contract_close(stage);
    }
}

/* Stop and kill that cross the instance's own end do nothing: neither a second down, nor anything
 * to the next instance. */
static void stop_may_cross_the_end(void **state)
{
    (void)state;
    for (unsigned round = 0; round < tested->rounds; round++) {
        struct contract_stage *stage = contract_open(tested, round + 1);
        make(stage, round % 2 ? CONTRACT_FAILS : CONTRACT_ENDS);
        contract_start(stage);
        contract_wait_downs(stage, 1);
        contract_order(stage, PH_ORDER_STOP);
        contract_order(stage, PH_ORDER_KILL);
        contract_start(stage);
        contract_wait_downs(stage, 2);
        contract_settle(stage);
        struct contract_reports reports = contract_reports(stage);
        assert_int_equal(reports.downs, 2);
        assert_int_equal(reports.down_instance, 2);
        assert_int_equal(reports.ups, 2); /* the stop was of the first one */
        contract_free_child(stage);
        contract_close(stage);
    }
}

/* Stop and kill of a child without an instance do nothing. */
static void stop_of_nothing_does_nothing(void **state)
{
    struct contract_stage *stage = *state;
    make(stage, CONTRACT_RUNS);
    contract_order(stage, PH_ORDER_STOP);
    contract_order(stage, PH_ORDER_KILL);
    contract_settle(stage);
    assert_int_equal(contract_reports(stage).downs, 0);
    contract_start(stage);
    contract_wait_ups(stage, 1);
    contract_order(stage, PH_ORDER_KILL);
    contract_wait_downs(stage, 1);
    contract_free_child(stage);
}

/* One instance after the other: each is reported under its own number. */
static void instances_follow_each_other(void **state)
{
    enum { INSTANCES = 10 };
    struct contract_stage *stage = *state;
    make(stage, CONTRACT_RUNS);
    for (unsigned i = 1; i <= INSTANCES; i++) {
        contract_start(stage);
        contract_wait_ups(stage, i);
        assert_int_equal(contract_reports(stage).up_instance, i);
        if (i % 2)
            contract_order(stage, PH_ORDER_STOP);
        else
            contract_order(stage, PH_ORDER_KILL);
        contract_wait_downs(stage, i);
        assert_int_equal(contract_reports(stage).down_instance, i);
    }
    contract_settle(stage);
    assert_int_equal(contract_reports(stage).ups, INSTANCES);
    assert_int_equal(contract_reports(stage).downs, INSTANCES);
    assert_int_equal(contract_reports(stage).late_ups, 0);
    contract_free_child(stage);
}

/* A signal is taken, or refused by name; a message is taken, or refused by name. */
static void what_a_kind_cannot_do_is_refused(void **state)
{
    struct contract_stage *stage = *state;
    make(stage, CONTRACT_RUNS);
    contract_start(stage);
    contract_wait_ups(stage, 1);
    int rc = ph_child_order(stage->child,
                            (struct ph_order){.type = PH_ORDER_SIGNAL, .signal_number = 18});
    assert_true(rc == 0 || rc == PH_EUNSUPPORTED);
    struct ph_message_box *box = ph_message_box_create(PH_MESSAGE_CAST, "hello", 5);
    ph_rcu_enter();
    rc = tested->kind->deliver(stage->child, box);
    ph_rcu_exit();
    assert_true(rc == 0 || rc == PH_EUNSUPPORTED);
    if (rc)
        ph_message_box_destroy(box, rc, "");
    contract_order(stage, PH_ORDER_KILL);
    contract_wait_downs(stage, 1);
    contract_free_child(stage);
}

/* What a child shows of itself: a process its pid while it runs, and nothing afterwards. */
static void inspection_shows_what_runs(void **state)
{
    struct contract_stage *stage = *state;
    struct ph_child_info info;
    make(stage, CONTRACT_RUNS);
    contract_start(stage);
    contract_wait_ups(stage, 1);
    ph_rcu_enter();
    ph_child_inspect_rcu(stage->child, &info);
    ph_rcu_exit();
    assert_string_equal(info.id, "child");
    assert_int_equal(info.pid != 0, tested->kind == &ph_kind_process);
    assert_int_equal(info.queue, 0);
    contract_order(stage, PH_ORDER_KILL);
    contract_wait_downs(stage, 1);
    contract_settle(stage);
    ph_rcu_enter();
    ph_child_inspect_rcu(stage->child, &info);
    ph_rcu_exit();
    assert_int_equal(info.pid, 0);
    contract_free_child(stage);
}

/* Ends whatever the save left running. */
static void end_rest(struct contract_stage *stage, unsigned downs)
{
    contract_settle(stage);
    contract_order(stage, PH_ORDER_KILL);
    contract_wait_downs(stage, downs);
    contract_settle(stage);
}

/* A save ends the instance: one down, with a state if the kind has states. */
static void save_is_answered_by_one_down(void **state)
{
    struct contract_stage *stage = *state;
    make(stage, CONTRACT_RUNS);
    contract_start(stage);
    contract_wait_ups(stage, 1);
    contract_order(stage, PH_ORDER_SAVE);
    contract_wait_downs(stage, 1);
    contract_settle(stage);
    struct contract_reports reports = contract_reports(stage);
    assert_int_equal(reports.downs, 1);
    assert_int_equal(reports.down_instance, 1);
    assert_int_equal(reports.not_saved, 0);
    assert_int_equal(reports.saves, tested->has_states);
    contract_free_child(stage);
}

/* A copy of a state that is smaller than what is asked for is a save. */
static void copy_of_what_is_small_is_a_save(void **state)
{
    struct contract_stage *stage = *state;
    struct ph_text room = PH_TEXT_INIT;
    make(stage, CONTRACT_RUNS);
    contract_start(stage);
    contract_wait_ups(stage, 1);
    ph_child_order(
        stage->child,
        (struct ph_order){.type = PH_ORDER_COPY, .copy_from = 1000, .text = ph_text_take(&room)});
    contract_wait_downs(stage, 1);
    contract_settle(stage);
    assert_int_equal(contract_reports(stage).copies, 0);
    assert_int_equal(contract_reports(stage).saves, tested->has_states);
    assert_int_equal(contract_reports(stage).hashes, 0);
    contract_free_child(stage);
}

/* A save that crosses the start, a stop or a kill, on either side: exactly one down. */
static void save_may_cross_everything(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 16; round++) {
        struct contract_stage *stage = contract_open(tested, round + 1);
        struct ph_text room = PH_TEXT_INIT;
        ph_text_reserve(&room, 100);
        make(stage, CONTRACT_RUNS);
        contract_start(stage);
        if (round & 1)
            contract_wait_ups(stage, 1);
        if (round & 2)
            contract_order(stage, PH_ORDER_STOP);
        if (round & 8)
            contract_copy(stage, 1000, &room);
        else
            contract_order(stage, PH_ORDER_SAVE);
        if (round & 4)
            contract_settle(stage);
        contract_order(stage, PH_ORDER_KILL);
        contract_wait_downs(stage, 1);
        contract_settle(stage);
        struct contract_reports reports = contract_reports(stage);
        assert_true(reports.ups <= 1);
        assert_int_equal(reports.downs, 1);
        assert_int_equal(reports.late_ups, 0);
        assert_int_equal(reports.not_saved, 0);
        assert_int_equal(reports.copies, 0);
        ph_text_fini(&room);
        contract_free_child(stage);
        contract_close(stage);
    }
}

/* A save that crosses the instance's own end does nothing: the down is the ordinary one, and the
 * next instance is not saved. */
static void save_may_cross_the_end(void **state)
{
    struct contract_stage *stage = *state;
    make(stage, CONTRACT_ENDS);
    for (unsigned i = 1; i <= 3; i++) {
        contract_start(stage);
        contract_wait_downs(stage, i);
        contract_order(stage, PH_ORDER_SAVE);
    }
    contract_settle(stage);
    assert_int_equal(contract_reports(stage).ups, 3);
    assert_int_equal(contract_reports(stage).downs, 3);
    assert_int_equal(contract_reports(stage).saves, 0);
    assert_int_equal(contract_reports(stage).not_saved, 0);
    contract_free_child(stage);
}

/* A state is taken by every kind, once or twice, whether an instance follows or not. */
static void load_takes_the_state(void **state)
{
    struct contract_stage *stage = *state;
    struct ph_text text = PH_TEXT_INIT;
    make(stage, CONTRACT_RUNS);
    for (unsigned i = 1; i <= 3; i++) {
        for (unsigned times = 0; times < i; times++) {
            ph_text_put(&text, "a state");
            contract_order_state(stage, PH_ORDER_LOAD, &text);
        }
        contract_start(stage);
        end_rest(stage, i);
    }
    assert_int_equal(contract_reports(stage).downs, 3);
    ph_text_put(&text, "never used");
    contract_order_state(stage, PH_ORDER_LOAD, &text);
    contract_free_child(stage);
}

/* Without mail nothing is forwarded. */
static void no_mail_is_forwarded_as_none(void **state)
{
    struct contract_stage *stage = *state;
    struct ph_queue queue;
    ph_queue_init(&queue);
    make(stage, CONTRACT_RUNS);
    tested->kind->forward(stage->child, &queue);
    assert_true(ph_queue_is_empty(&queue));
    contract_free_child(stage);
}

/* Resuming is harmless when nothing was held: no instance, or one that runs. */
static void resuming_what_runs_does_nothing(void **state)
{
    struct contract_stage *stage = *state;
    make(stage, CONTRACT_RUNS);
    tested->kind->resume(stage->child);
    contract_settle(stage);
    contract_start(stage);
    contract_wait_ups(stage, 1);
    tested->kind->resume(stage->child);
    contract_settle(stage);
    assert_int_equal(contract_reports(stage).downs, 0);
    end_rest(stage, 1);
    contract_free_child(stage);
}

static bool is_merged(void *arg)
{
    const struct wanted *wanted = arg;
    return contract_reports(wanted->stage).merges >= wanted->ups;
}

/* A running instance answers a merge once; what it cannot join leaves it as it was. */
static void merge_is_answered_once(void **state)
{
    struct contract_stage *stage = *state;
    struct ph_saved_state *saved_state = ph_saved_state_create("n9", "what it left", 12);
    make(stage, CONTRACT_RUNS);
    contract_start(stage);
    contract_wait_ups(stage, 1);
    for (unsigned i = 1; i <= 3; i++) {
        contract_merge(stage, saved_state);
        struct wanted wanted = {.stage = stage, .ups = i};
        assert_true(tested->run_until(stage->node, is_merged, &wanted));
        contract_settle(stage);
        assert_int_equal(contract_reports(stage).merges, i);
        assert_true(contract_reports(stage).merge_code < 0);
        assert_true(contract_reports(stage).why_merged[0]);
    }
    assert_int_equal(contract_reports(stage).downs, 0);
    ph_saved_state_put(saved_state);
    end_rest(stage, 1);
    contract_free_child(stage);
}

/* The hub may order a merge before it has read the `down`, after which it frees the child. */
static void nothing_is_merged_after_the_end(void **state)
{
    struct contract_stage *stage = *state;
    struct ph_saved_state *saved_state = ph_saved_state_create("n9", "what it left", 12);
    make(stage, CONTRACT_RUNS);
    contract_start(stage);
    contract_wait_ups(stage, 1);
    end_rest(stage, 1);
    contract_merge(stage, saved_state);
    contract_settle(stage);
    assert_int_equal(contract_reports(stage).merges, 0);
    ph_saved_state_put(saved_state);
    contract_free_child(stage);
}

#define CONTRACT(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int contract_run(const struct contract_kind *kind)
{
    const struct CMUnitTest tests[] = {
        CONTRACT(start_is_answered_by_up_and_stop_by_down),
        CONTRACT(own_end_is_reported_as_code_zero),
        CONTRACT(own_failure_is_reported_with_its_reason),
        CONTRACT(instance_that_cannot_run_is_never_up),
        cmocka_unit_test(stop_may_cross_the_start),
        cmocka_unit_test(stop_may_cross_the_end),
        CONTRACT(stop_of_nothing_does_nothing),
        CONTRACT(instances_follow_each_other),
        CONTRACT(what_a_kind_cannot_do_is_refused),
        CONTRACT(inspection_shows_what_runs),
        CONTRACT(save_is_answered_by_one_down),
        CONTRACT(copy_of_what_is_small_is_a_save),
        cmocka_unit_test(save_may_cross_everything),
        CONTRACT(save_may_cross_the_end),
        CONTRACT(merge_is_answered_once),
        CONTRACT(nothing_is_merged_after_the_end),
        CONTRACT(load_takes_the_state),
        CONTRACT(no_mail_is_forwarded_as_none),
        CONTRACT(resuming_what_runs_does_nothing),
    };
    tested = kind;
    return cmocka_run_group_tests_name(kind->kind->name, tests, NULL, NULL);
}
