/*
 * A text that its owner lends to other threads, which read it in place. A large state is sent this
 * way: the hub keeps it until the move is confirmed, and the links read it meanwhile.
 *
 * Nobody changes the bytes while they are lent, and the last one to give them up frees them. The
 * owner never waits: if it needs the text before all have returned it, it gets a copy.
 */
#ifndef PH_ENGINE_BASE_LOAN_H
#define PH_ENGINE_BASE_LOAN_H

#include <stdatomic.h>

#include "engine/base/text.h"

struct ph_loan {
    atomic_uint holders; /* the owner and the borrowers */
    struct ph_text text;
};

/* For the owner's thread only. */
struct ph_lendable {
    struct ph_text text;  /* may always be read, but is changed only through ph_lendable_own */
    struct ph_loan *loan; /* NULL: it is not lent */
};

/* The result is for one borrower, who has to return it. */
struct ph_loan *ph_lend(struct ph_lendable *);
void ph_loan_return(struct ph_loan *); /* any thread; NULL is allowed */

/* Ends the loan, so that the text may be changed or taken. */
struct ph_text *ph_lendable_own(struct ph_lendable *);
void ph_lendable_discard(struct ph_lendable *); /* as ph_text_discard */

#endif
