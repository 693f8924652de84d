/*
 * Warnings about statements that are valid and run, but are probably slips of the pen:
 *
 *   - A number below 100 without a unit, for a time after which something is ended. It means
 *     milliseconds, but `shutdown=30` is nearly always meant as seconds, and kills a program before
 *     it can save anything.
 *   - A list-like key of `start` with two values: `after=db after=cache` does not wait for db.
 *   - A condition that compares the state, kind or mode of a child with a word that it never is, so
 *     that `assert count(where state = faild) = 0` always holds.
 *   - A condition on the queue of children, in a hub with other nodes, whose queues are not known.
 */
#ifndef PH_IPC_COMMAND_SLIPS_H
#define PH_IPC_COMMAND_SLIPS_H

#include "ipc/command/command.h"
#include "ipc/command/session.h"

/* Prints a remark for each. */
void ph_slips_warn(struct ph_session *, const struct ph_args *);

#endif
