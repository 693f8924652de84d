#include "engine/child/mailbox.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "engine/base/op.h"

enum { WRAP = 1 << 19 }; /* after so many messages the counts are 0 again */

/* A mailbox whose messages are numbered. */
struct tally {
    struct ph_mailbox mailbox;
    unsigned added, taken;
};

static struct ph_message_box *box_with(unsigned number)
{
    struct ph_message_box *box = ph_message_box_create(PH_MESSAGE_CAST, &number, sizeof number);
    assert_non_null(box);
    return box;
}

static void consume(struct tally *tally, struct ph_message_box *box)
{
    unsigned number;
    assert_non_null(box);
    memcpy(&number, box->data, sizeof number);
    assert_int_equal(number, tally->taken++);
    ph_message_box_destroy(box, 0, NULL);
}

static void assert_unread(const struct tally *tally)
{
    assert_int_equal(ph_mailbox_count(&tally->mailbox), tally->added - tally->taken);
    assert_int_equal(ph_mailbox_has_more(&tally->mailbox), tally->added > tally->taken);
}

static void add(struct tally *tally, unsigned count)
{
    while (count--) {
        enum ph_mailbox_result expected =
            tally->added == tally->taken ? PH_MAILBOX_FIRST : PH_MAILBOX_BEHIND;
        assert_int_equal(ph_mailbox_put(&tally->mailbox, box_with(tally->added++)), expected);
        assert_unread(tally);
    }
}

static void take(struct tally *tally, unsigned count)
{
    while (count--) {
        consume(tally, ph_mailbox_take(&tally->mailbox));
        assert_unread(tally);
    }
}

/* Lets messages pass one by one, until so many have passed in all. */
static void pass_until(struct tally *tally, unsigned total)
{
    while (tally->added < total) {
        add(tally, 1);
        take(tally, 1);
    }
}

static void assert_full(struct tally *tally)
{
    struct ph_message_box *box = box_with(tally->added);
    assert_int_equal(ph_mailbox_put(&tally->mailbox, box), PH_MAILBOX_FULL);
    ph_message_box_destroy(box, 0, NULL);
    assert_unread(tally);
}

/* Fills an empty mailbox, makes room for one message, fills that, and reads all. */
static void try_limit(struct tally *tally)
{
    add(tally, PH_MAILBOX_MAX);
    assert_full(tally);
    take(tally, 1);
    add(tally, 1);
    assert_full(tally);
    take(tally, PH_MAILBOX_MAX);
    assert_null(ph_mailbox_take(&tally->mailbox));
}

/* A mailbox needs no initialisation. */
static void zeros_are_an_empty_mailbox(void **state)
{
    (void)state;
    struct tally tally = {0};
    struct ph_queue queue;
    ph_queue_init(&queue);
    assert_null(ph_mailbox_take(&tally.mailbox));
    ph_mailbox_forward(&tally.mailbox, &queue);
    assert_true(ph_queue_is_empty(&queue));
    ph_mailbox_clear(&tally.mailbox, PH_EGONE, "gone");
    assert_unread(&tally);
}

/* The order and the count are right however adding and taking alternate. */
static void messages_leave_in_their_order(void **state)
{
    (void)state;
    struct tally tally = {0};
    for (unsigned count = 1; count <= 10; count++) {
        add(&tally, count + 1);
        take(&tally, count);
    }
    take(&tally, 10);
    assert_null(ph_mailbox_take(&tally.mailbox));
}

/* A sender has to wake the reader if, and only if, no other message is unread. */
static void only_an_empty_mailbox_answers_first(void **state)
{
    (void)state;
    struct tally tally = {0};
    assert_int_equal(ph_mailbox_put(&tally.mailbox, box_with(0)), PH_MAILBOX_FIRST);
    assert_int_equal(ph_mailbox_put(&tally.mailbox, box_with(1)), PH_MAILBOX_BEHIND);
    consume(&tally, ph_mailbox_take(&tally.mailbox));
    assert_int_equal(ph_mailbox_put(&tally.mailbox, box_with(2)), PH_MAILBOX_BEHIND);
    consume(&tally, ph_mailbox_take(&tally.mailbox));
    consume(&tally, ph_mailbox_take(&tally.mailbox));
    assert_int_equal(ph_mailbox_put(&tally.mailbox, box_with(3)), PH_MAILBOX_FIRST);
    consume(&tally, ph_mailbox_take(&tally.mailbox));
}

/* A message that was taken can be added again, and brings no former neighbour along. */
static void taken_message_can_be_added_again(void **state)
{
    (void)state;
    struct tally tally = {0};
    add(&tally, 2);
    struct ph_message_box *box = ph_mailbox_take(&tally.mailbox);
    assert_int_equal(ph_mailbox_put(&tally.mailbox, box), PH_MAILBOX_BEHIND);
    struct ph_message_box *other = ph_mailbox_take(&tally.mailbox);
    assert_ptr_equal(ph_mailbox_take(&tally.mailbox), box);
    assert_null(ph_mailbox_take(&tally.mailbox));
    consume(&tally, box);
    consume(&tally, other);
}

/* Exactly PH_MAILBOX_MAX messages fit, and a refused one leaves no trace. */
static void full_mailbox_refuses_a_message(void **state)
{
    (void)state;
    struct tally tally = {0};
    try_limit(&tally);
}

/* The limit is the same while only the count of added messages has wrapped, and after both have. */
static void limit_survives_a_wrap_of_the_counts(void **state)
{
    (void)state;
    struct tally tally = {0};
    pass_until(&tally, WRAP - PH_MAILBOX_MAX / 2);
    try_limit(&tally);
    try_limit(&tally);
}

/* The counts also wrap in a mailbox that never has more than one message. */
static void counts_wrap_in_an_empty_mailbox(void **state)
{
    (void)state;
    struct tally tally = {0};
    pass_until(&tally, WRAP + 2);
    assert_null(ph_mailbox_take(&tally.mailbox));
}

/* Forwarded messages come after those in the queue, and the next sender finds the mailbox empty. */
static void forward_appends_all_in_order(void **state)
{
    (void)state;
    struct tally tally = {0};
    struct ph_queue queue;
    struct ph_queue_node *node;
    ph_queue_init(&queue);
    add(&tally, 5000); /* more than the attempts that it makes for a slow sender */
    ph_queue_push(&queue, &ph_mailbox_take(&tally.mailbox)->link);
    ph_mailbox_forward(&tally.mailbox, &queue);
    while (ph_queue_pop(&queue, &node) == PH_QUEUE_OK)
        consume(&tally, ph_container_of(node, struct ph_message_box, link));
    assert_int_equal(tally.taken, 5000);
    assert_unread(&tally);
    pass_until(&tally, 5001);
}

/* Unread calls fail with the given reason, and the next sender finds the mailbox empty. */
static void clear_fails_the_unread_calls(void **state)
{
    (void)state;
    struct tally tally = {0};
    struct ph_op *op = ph_op_create();
    struct ph_message_box *call = ph_message_box_create(PH_MESSAGE_CALL, "", 0);
    assert_non_null(call);
    call->op = op;
    add(&tally, 2);
    assert_int_equal(ph_mailbox_put(&tally.mailbox, call), PH_MAILBOX_BEHIND);
    ph_mailbox_clear(&tally.mailbox, PH_EGONE, "nobody reads it");
    assert_int_equal(ph_op_result(op)->code, PH_EGONE);
    assert_string_equal(ph_op_result(op)->text, "nobody reads it");
    ph_op_put(op);
    tally.taken = tally.added;
    assert_unread(&tally);
    pass_until(&tally, 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(zeros_are_an_empty_mailbox),
        cmocka_unit_test(messages_leave_in_their_order),
        cmocka_unit_test(only_an_empty_mailbox_answers_first),
        cmocka_unit_test(taken_message_can_be_added_again),
        cmocka_unit_test(full_mailbox_refuses_a_message),
        cmocka_unit_test(limit_survives_a_wrap_of_the_counts),
        cmocka_unit_test(counts_wrap_in_an_empty_mailbox),
        cmocka_unit_test(forward_appends_all_in_order),
        cmocka_unit_test(clear_fails_the_unread_calls),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
