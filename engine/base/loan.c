/* Loans: a text with a count of its holders. */
#include "engine/base/loan.h"

#include "engine/base/alloc.h"

struct ph_loan *ph_lend(struct ph_lendable *lendable)
{
    if (!lendable->loan) {
        lendable->loan = ph_alloc(sizeof *lendable->loan);
        atomic_init(&lendable->loan->holders, 1);
        lendable->loan->text = lendable->text;
    }
    /* Relaxed: the owner is a holder already. */
    atomic_fetch_add_explicit(&lendable->loan->holders, 1, memory_order_relaxed);
    return lendable->loan;
}

void ph_loan_return(struct ph_loan *loan)
{
    /* Pairs with itself and with is_back: all reads are over before the text changes. */
    if (!loan || atomic_fetch_sub_explicit(&loan->holders, 1, memory_order_acq_rel) != 1)
        return;
    ph_text_fini(&loan->text);
    ph_free(loan);
}

/* Have all borrowers returned it? Only the owner could lend it again. */
static bool is_back(struct ph_loan *loan)
{
    return atomic_load_explicit(&loan->holders, memory_order_acquire) == 1;
}

struct ph_text *ph_lendable_own(struct ph_lendable *lendable)
{
    struct ph_loan *loan = lendable->loan;
    if (!loan)
        return &lendable->text;
    *lendable = (struct ph_lendable){0};
    if (is_back(loan))
        lendable->text = ph_text_take(&loan->text);
    else
        ph_text_append(&lendable->text, loan->text.data, loan->text.length);
    ph_loan_return(loan);
    return &lendable->text;
}

void ph_lendable_discard(struct ph_lendable *lendable)
{
    if (!lendable->loan && !lendable->text.data)
        return;
    if (lendable->loan && !is_back(lendable->loan))
        ph_loan_return(lendable->loan);
    else
        ph_text_discard(ph_lendable_own(lendable));
    *lendable = (struct ph_lendable){0};
}
