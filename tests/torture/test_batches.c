/* Batches of orders on real workers. The test is the hub. */
#include "engine/child/module_batch.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/node/host.h"
#include "tests/lib/eventually.h"
#include "tests/lib/realnode.h"

enum { COUNT = PH_ORDER_BATCH, ODD = COUNT / 3, LARGE = PH_ORDER_BATCH_BYTES / 4 };

struct stage {
    struct probe probe; /* first */
    struct ph_node *node;
    struct ph_hub *hub;
    struct ph_child_host host;
    struct ph_open_batch batch;
    struct ph_child *children[COUNT];
    atomic_uint heard[COUNT]; /* the types of a child's reports, a hex digit for each */
    atomic_uint reports, events, oversized, saved_bytes, slow_notes;
    atomic_bool let_go;
    unsigned awaited;
};

enum { UP = 1 + PH_REPORT_UP, STANDBY = 1 + PH_REPORT_STANDBY, DOWN = 1 + PH_REPORT_DOWN };

static long number_of(const char *id)
{
    return strtol(id, NULL, 10);
}

static void hear(struct ph_child *child, enum ph_report_type type, const struct ph_text *state)
{
    struct stage *stage = ph_container_of(child->host, struct stage, host);
    atomic_uint *heard = &stage->heard[number_of(child->id)];
    *heard = *heard << 4 | (1 + type);
    stage->saved_bytes += (unsigned)state->length;
    stage->reports++;
}

static void hear_one(struct ph_child *child, struct ph_child_report *report)
{
    struct stage *stage = ph_container_of(child->host, struct stage, host);
    if (report->type == PH_REPORT_NOTE) {
        stage->slow_notes += number_of(child->id) == ODD;
        return;
    }
    stage->events++;
    hear(child, report->type, &report->state);
    ph_text_fini(&report->state);
}

static void hear_many(struct ph_child_host *host, struct ph_plain_reports *reports)
{
    struct stage *stage = ph_container_of(host, struct stage, host);
    stage->events++;
    stage->oversized += reports->count * reports->list[0].state.length > PH_ORDER_BATCH_BYTES;
    for (unsigned i = 0; i < reports->count; i++)
        hear(reports->list[i].child, reports->list[i].type, &reports->list[i].state);
    ph_plain_reports_fini(reports);
}

static int open_stage(void **state)
{
    struct stage *stage = *state = test_calloc(1, sizeof *stage);
    struct ph_spec *spec = real_probe_spec(&stage->probe, "");
    stage->node = real_node(2);
    stage->hub = real_hub(stage->node, "h", "");
    stage->host = stage->hub->child_host;
    stage->host.report = hear_one;
    stage->host.batch = &stage->batch;
    stage->batch.report = hear_many;
    for (unsigned i = 0; i < COUNT; i++) {
        char id[16];
        int length = snprintf(id, sizeof id, "%u", i);
        stage->children[i] =
            ph_child_create(&stage->host, &ph_kind_module, id, (size_t)length, spec);
    }
    ph_spec_put(spec);
    return 0;
}

static int close_stage(void **state)
{
    struct stage *stage = *state;
    stage->let_go = true;
    for (unsigned i = 0; i < COUNT; i++)
        ph_kind_module.fini(stage->children[i]);
    real_end(stage->hub, stage->node);
    test_free(stage);
    return 0;
}

static void order_all(struct stage *stage, enum ph_order_type type)
{
    for (unsigned i = 0; i < COUNT; i++)
        ph_child_order(stage->children[i], (struct ph_order){.type = type});
    ph_module_batch_flush(&stage->host);
}

static bool has_reports(void *arg)
{
    struct stage *stage = arg;
    return stage->reports >= stage->awaited;
}

static void await_reports(struct stage *stage, unsigned more)
{
    stage->awaited += more;
    assert_true(eventually(has_reports, stage, REAL_SOON_MS));
    assert_int_equal(stage->reports, stage->awaited);
}

static void carry_out(struct stage *stage, enum ph_order_type type)
{
    order_all(stage, type);
    await_reports(stage, COUNT);
}

static void assert_heard(struct stage *stage, unsigned of_odd, unsigned of_others)
{
    for (unsigned i = 0; i < COUNT; i++)
        assert_int_equal(stage->heard[i], i == ODD ? of_odd : of_others);
}

/* More than one event only if a worker loses its processor for milliseconds. */
static void reports_come_together_and_once(void **state)
{
    struct stage *stage = *state;
    carry_out(stage, PH_ORDER_PREPARE);
    assert_in_range(stage->events, 1, COUNT / 2);
    carry_out(stage, PH_ORDER_ACTIVATE);
    carry_out(stage, PH_ORDER_STOP);
    assert_heard(stage, STANDBY << 8 | UP << 4 | DOWN, STANDBY << 8 | UP << 4 | DOWN);
}

static bool is_let_go(void *arg)
{
    return ((struct stage *)arg)->let_go;
}

static int odd_blocks(struct probe *probe, struct ph_context *context)
{
    if (number_of(ph_self(context)) == ODD)
        eventually(is_let_go, probe, 2 * REAL_SOON_MS);
    return 0;
}

static bool is_noted(void *arg)
{
    return ((struct stage *)arg)->slow_notes > 0;
}

/* Neither those before it nor those after it, and the note about a slow handler names it. */
static void blocked_child_holds_up_no_other(void **state)
{
    struct stage *stage = *state;
    stage->probe.init = odd_blocks;
    order_all(stage, PH_ORDER_START);
    await_reports(stage, COUNT - 1);
    assert_true(eventually(is_noted, stage, REAL_SOON_MS));
    order_all(stage, PH_ORDER_STOP);
    await_reports(stage, COUNT - 1);
    assert_heard(stage, 0, UP << 4 | DOWN);
    stage->let_go = true;
    await_reports(stage, 2);
    assert_heard(stage, UP << 4 | DOWN, UP << 4 | DOWN);
}

static int odd_fails(struct probe *probe, struct ph_context *context)
{
    (void)probe;
    return number_of(ph_self(context)) == ODD ? -EIO : 0;
}

static int crash(struct probe *probe, struct ph_context *context, const struct ph_message *message)
{
    (void)probe, (void)context, (void)message;
    return -EIO;
}

/* The messages are those that an earlier instance has left unread: nobody wakes the child. */
static void end_does_not_overtake_the_start(void **state)
{
    struct stage *stage = *state;
    stage->probe.init = odd_fails;
    stage->probe.handle = crash;
    for (unsigned i = 0; i < 2 * COUNT; i++)
        assert_int_equal(ph_kind_module.deliver(stage->children[i / 2],
                                                ph_message_box_create(PH_MESSAGE_CAST, "", 0)),
                         0);
    for (unsigned life = 0; life < 2; life++) {
        order_all(stage, PH_ORDER_START);
        await_reports(stage, 2 * COUNT - 1);
    }
    assert_heard(stage, DOWN * 0x11, (UP << 4 | DOWN) * 0x101);
}

/* In their order, although a batch has room for only one report of each child. */
static void two_orders_get_two_reports(void **state)
{
    struct stage *stage = *state;
    for (unsigned i = 0; i < COUNT; i++) {
        ph_child_order(stage->children[i], (struct ph_order){.type = PH_ORDER_START});
        ph_child_order(stage->children[i], (struct ph_order){.type = PH_ORDER_SAVE});
    }
    ph_module_batch_flush(&stage->host);
    await_reports(stage, 2 * COUNT);
    assert_heard(stage, UP << 4 | DOWN, UP << 4 | DOWN);
}

static int save_much(struct probe *probe, struct ph_context *context)
{
    static const char bytes[LARGE];
    (void)probe;
    ph_save(context, bytes, sizeof bytes);
    return 0;
}

/* A batch reports as soon as its states reach PH_ORDER_BATCH_BYTES. */
static void large_states_do_not_pile_up(void **state)
{
    struct stage *stage = *state;
    stage->probe.save = save_much;
    carry_out(stage, PH_ORDER_START);
    carry_out(stage, PH_ORDER_SAVE);
    assert_int_equal(stage->saved_bytes, COUNT * LARGE);
    assert_int_equal(stage->oversized, 0);
}

static bool count_started(void *arg, const struct ph_record *record)
{
    *(unsigned *)arg += strcmp(record->type, "child_started") == 0;
    return true;
}

/* A real hub takes few steps for many children, and still has a record for each. */
static void hub_records_each_child_of_a_batch(void **state)
{
    struct stage *stage = *state;
    struct ph_status before, after;
    ph_status(stage->hub, &before);
    real_start(stage->hub, "w-[1..1000]", real_spec("module=counter"));
    ph_status(stage->hub, &after);
    unsigned started = 0;
    ph_rcu_enter();
    ph_history_each_rcu(stage->hub->history, 0, count_started, &started);
    ph_rcu_exit();
    assert_int_equal(started, 1000);
    assert_in_range(after.steps - before.steps, 1, 500);
}

/* A caller that found children before they were stopped together gets an answer from each. */
static void late_calls_are_refused(void **state)
{
    struct stage *stage = *state;
    struct ph_child *children[3];
    struct ph_op *ops[3];
    real_start(stage->hub, "a b c", real_spec("module=counter"));
    ph_rcu_enter();
    for (unsigned i = 0; i < 3; i++)
        children[i] = ph_registry_find_rcu(stage->hub->registry, &"abc"[i], 1);
    real_stop(stage->hub, "a b c");
    for (unsigned i = 0; i < 3; i++) {
        struct ph_message_box *box = ph_message_box_create(PH_MESSAGE_CALL, "get", 3);
        ops[i] = box->op = ph_op_create();
        assert_int_equal(ph_kind_module.deliver(children[i], box), 0);
    }
    ph_rcu_exit();
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(real_finish(ops[i]), PH_EGONE);
}

int main(void)
{
#define STAGED(test) cmocka_unit_test_setup_teardown(test, open_stage, close_stage)
    const struct CMUnitTest tests[] = {
        STAGED(reports_come_together_and_once),  STAGED(blocked_child_holds_up_no_other),
        STAGED(end_does_not_overtake_the_start), STAGED(two_orders_get_two_reports),
        STAGED(large_states_do_not_pile_up),     STAGED(hub_records_each_child_of_a_batch),
        STAGED(late_calls_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
