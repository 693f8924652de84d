/* What programs that were compiled against libprochub.so.0 rely on, on 64-bit machines. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "engine/strategies.h"
#include "ipc/prochub.h"

/* What is in a caller's memory, or in an array, does not grow. */
static void structures_keep_their_size(void **state)
{
    (void)state;
    assert_int_equal(sizeof(struct ph_error), 516);
    assert_int_equal(sizeof(struct ph_ids), 32);
    assert_int_equal(sizeof(struct ph_node_config), 160);
    assert_int_equal(sizeof(struct ph_start_options), 56);
    assert_int_equal(sizeof(struct ph_lock_options), 72);
    assert_int_equal(sizeof(struct ph_dispatch_options), 56);
    assert_int_equal(sizeof(struct ph_hook_options), 88);
    assert_int_equal(sizeof(struct ph_status), 408);
    assert_int_equal(sizeof(struct ph_child_info), 344);
    assert_int_equal(sizeof(struct ph_listen_options), 112);
    assert_int_equal(sizeof(struct ph_control_options), 112);
    assert_int_equal(sizeof(struct ph_shell_options), 96);
    assert_int_equal(sizeof(struct ph_op_failure), 24);
    assert_int_equal(sizeof(struct ph_meta), 16);
    assert_int_equal(sizeof(struct ph_module), 80);
    assert_int_equal(sizeof(struct ph_strategies), 64);
    assert_int_equal(sizeof(struct ph_candidate), 32);
    assert_int_equal(sizeof(struct ph_domain), 56);
    assert_int_equal(sizeof(struct ph_stored_record), 16);
    assert_int_equal(sizeof(struct ph_storage), 64);
}

/* Nothing is put before the last member that a structure was released with. */
static void members_keep_their_place(void **state)
{
    (void)state;
    assert_int_equal(offsetof(struct ph_error, text), 4);
    assert_int_equal(offsetof(struct ph_ids, count), 24);
    assert_int_equal(offsetof(struct ph_node_config, trace_arg), 88);
    assert_int_equal(offsetof(struct ph_start_options, force), 16);
    assert_int_equal(offsetof(struct ph_lock_options, discard), 32);
    assert_int_equal(offsetof(struct ph_dispatch_options, lock), 16);
    assert_int_equal(offsetof(struct ph_hook_options, arg), 48);
    assert_int_equal(offsetof(struct ph_status, conflicts), 336);
    assert_int_equal(offsetof(struct ph_child_info, handled), 304);
    assert_int_equal(offsetof(struct ph_listen_options, beacon), 40);
    assert_int_equal(offsetof(struct ph_control_options, arg), 40);
    assert_int_equal(offsetof(struct ph_shell_options, arg), 24);
    assert_int_equal(offsetof(struct ph_op_failure, text), 16);
    assert_int_equal(offsetof(struct ph_meta, value), 8);
    assert_int_equal(offsetof(struct ph_module, role), 72);
    assert_int_equal(offsetof(struct ph_record, text), 48);
    assert_int_equal(offsetof(struct ph_op_result, reply_length), 72);
    assert_int_equal(offsetof(struct ph_op_outcome, changed), 24);
    assert_int_equal(offsetof(struct ph_op_outcome, skipped), 25);
    assert_int_equal(offsetof(struct ph_op_outcome, pid), 40);
    assert_int_equal(offsetof(struct ph_hook_call, alter), 16);
    assert_int_equal(offsetof(struct ph_message, length), 16);
    assert_int_equal(offsetof(struct ph_merge_info, other_updates), 32);
    assert_int_equal(offsetof(struct ph_child_item, meta_count), 400);
    assert_int_equal(offsetof(struct ph_log_item, partial), 41);
    assert_int_equal(offsetof(struct ph_node_item, draining), 58);
}

/* Nor before the last name of an enum. */
static void constants_keep_their_value(void **state)
{
    (void)state;
    assert_int_equal(PH_STATE_UNKNOWN, 6);
    assert_int_equal(PH_STATES, 7);
    assert_int_equal(PH_IF_EXISTS_KEEP, 3);
    assert_int_equal(PH_MOVE_COLD, 2);
    assert_int_equal(PH_MOVES_CANCEL, 2);
    assert_int_equal(PH_MEMBERS_NODES, 3);
    assert_int_equal(PH_MESSAGE_TIMER, 2);
    assert_int_equal(PH_PORT_METRICS, 2);
    assert_int_equal(PH_MODULE_ABI, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(structures_keep_their_size),
        cmocka_unit_test(members_keep_their_place),
        cmocka_unit_test(constants_keep_their_value),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
