/* Texts that are lent to other threads, and the functions of texts that serve large states. */
#include "engine/base/loan.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/base/rcu.h"

enum { KIB = 1024, MIB = 1024 * KIB, PAGE = 4 * KIB };

/* No two slices of such a text are the same. */
static struct ph_text pattern(size_t length)
{
    struct ph_text text = PH_TEXT_INIT;
    char *bytes = ph_text_extend(&text, length);
    for (size_t at = 0; at < length; at++)
        bytes[at] = (char)(at % 251);
    return text;
}

static bool is_pattern(const struct ph_text *text, size_t length)
{
    bool same = text->length == length && text->data[length] == '\0';
    for (size_t at = 0; same && at < length; at++)
        same = text->data[at] == (char)(at % 251);
    return same;
}

/* Lending copies nothing, and neither does an owner whose borrowers are all done. */
static void returned_text_is_owned_without_a_copy(void **state)
{
    (void)state;
    struct ph_lendable lendable = {.text = pattern(1000)};
    const char *bytes = lendable.text.data;
    assert_ptr_equal(ph_lendable_own(&lendable)->data, bytes);
    for (unsigned round = 0; round < 2; round++) {
        struct ph_loan *first = ph_lend(&lendable), *second = ph_lend(&lendable);
        assert_ptr_equal(first->text.data, bytes);
        assert_ptr_equal(second->text.data, bytes);
        ph_loan_return(first);
        ph_loan_return(second);
        ph_loan_return(NULL);
        assert_ptr_equal(ph_lendable_own(&lendable)->data, bytes);
        assert_null(lendable.loan);
        assert_true(is_pattern(&lendable.text, 1000));
    }
    ph_lendable_discard(&lendable);
}

/* While one borrower is left, the owner gets a copy, and its changes do not reach the borrower. */
static void owner_changes_a_copy_while_it_is_lent(void **state)
{
    (void)state;
    struct ph_lendable lendable = {.text = pattern(1000)};
    struct ph_loan *first = ph_lend(&lendable), *second = ph_lend(&lendable);
    ph_loan_return(first);
    struct ph_text *own = ph_lendable_own(&lendable);
    assert_true(is_pattern(own, 1000));
    memset(own->data, 'x', own->length);
    struct ph_loan *later = ph_lend(&lendable);
    assert_int_equal(later->text.data[0], 'x');
    assert_true(is_pattern(&second->text, 1000));
    ph_loan_return(second);
    ph_loan_return(later);
    ph_lendable_discard(&lendable);
}

/* The borrower is then the only holder, so its return frees the text. */
static void borrower_reads_on_after_a_discard(void **state)
{
    (void)state;
    struct ph_lendable lendable = {.text = pattern(1000)};
    struct ph_loan *loan = ph_lend(&lendable);
    ph_lendable_discard(&lendable);
    assert_null(lendable.text.data);
    assert_null(lendable.loan);
    ph_lendable_discard(&lendable);
    assert_int_equal(atomic_load_explicit(&loan->holders, memory_order_relaxed), 1);
    assert_true(is_pattern(&loan->text, 1000));
    ph_loan_return(loan);
}

static void *read_and_return(void *loan)
{
    static char right;
    bool same = is_pattern(&((struct ph_loan *)loan)->text, PAGE);
    ph_loan_return(loan);
    return same ? &right : NULL;
}

/* Borrowers on other threads see the bytes as they were lent, whenever the owner takes them back.
 * ThreadSanitizer checks the order. */
static void borrowers_on_threads_see_no_change(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 200; round++) {
        struct ph_lendable lendable = {.text = pattern(PAGE)};
        pthread_t threads[2];
        for (size_t i = 0; i < PH_COUNT_OF(threads); i++)
            assert_int_equal(pthread_create(&threads[i], NULL, read_and_return, ph_lend(&lendable)),
                             0);
        if (round % 2)
            memset(ph_lendable_own(&lendable)->data, 'x', PAGE);
        ph_lendable_discard(&lendable);
        for (size_t i = 0; i < PH_COUNT_OF(threads); i++) {
            void *right;
            assert_int_equal(pthread_join(threads[i], &right), 0);
            assert_non_null(right);
        }
    }
}

/* Lengths around the size of a slice, at an odd offset, in small buffers and in large ones. */
static void bulk_append_keeps_every_byte(void **state)
{
    (void)state;
    static const size_t lengths[] = {0, 1, 64 * KIB - 1, 64 * KIB, 64 * KIB + 1, MIB + 77};
    struct ph_text source = pattern(2 * MIB);
    for (size_t i = 0; i < PH_COUNT_OF(lengths); i++) {
        struct ph_text text = pattern(3);
        ph_text_append_bulk(&text, source.data + 3, lengths[i]);
        assert_true(is_pattern(&text, 3 + lengths[i]));
        ph_text_fini(&text);
    }
    ph_text_fini(&source);
}

/* A discarded text is empty at once. The memory of a huge one is freed only after a grace period,
 * so not by the hub's step. */
static void huge_text_is_freed_after_the_step(void **state)
{
    (void)state;
    struct ph_text small = pattern(1000), huge = pattern(4 * MIB);
    const struct ph_text before = huge;
    ph_rcu_enter();
    ph_text_discard(&small);
    ph_text_discard(&huge);
    bool is_there = is_pattern(&before, 4 * MIB);
    ph_rcu_exit();
    ph_rcu_barrier();
    assert_true(is_there);
    assert_true(!small.data && !small.length && !small.capacity);
    assert_true(!huge.data && !huge.length && !huge.capacity);
}

/* A state of a power of two takes little more than its size, although a NUL follows it. */
static void one_large_piece_does_not_double_the_buffer(void **state)
{
    (void)state;
    for (size_t length = 64 * KIB; length <= 16 * MIB; length *= 4) {
        struct ph_text text = PH_TEXT_INIT;
        ph_text_reserve(&text, length);
        assert_in_range(text.capacity, length + length / 16, length + length / 4);
        ph_text_fini(&text);
    }
}

/* Exact sizes must not make a text that grows piece by piece copy itself for each one. */
static void growing_text_is_seldom_moved(void **state)
{
    (void)state;
    struct ph_text text = PH_TEXT_INIT;
    unsigned growths = 0;
    for (unsigned i = 0; i < 256; i++) {
        size_t capacity = text.capacity;
        ph_text_extend(&text, 100 * KIB);
        growths += text.capacity != capacity;
    }
    assert_in_range(growths, 1, 10);
    ph_text_fini(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(returned_text_is_owned_without_a_copy),
        cmocka_unit_test(owner_changes_a_copy_while_it_is_lent),
        cmocka_unit_test(borrower_reads_on_after_a_discard),
        cmocka_unit_test(borrowers_on_threads_see_no_change),
        cmocka_unit_test(bulk_append_keeps_every_byte),
        cmocka_unit_test(huge_text_is_freed_after_the_step),
        cmocka_unit_test(one_large_piece_does_not_double_the_buffer),
        cmocka_unit_test(growing_text_is_seldom_moved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
