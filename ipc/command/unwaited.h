/*
 * Requests with `wait=no`, before an orderly end. A hub that ends or leaves refuses the children
 * that a start has not come to, so whoever asks for the end first lets the requests get that far.
 * It does not wait until the children run.
 *
 * For any thread but a worker. Nothing is waited for on a node that never had such a request, in a
 * hub without links and journal, or behind a lock. All hubs together are given 30 s, and each less
 * if its requests make no progress. A hub reports what it drops then. Cancelling the waiter ends
 * the wait.
 */
#ifndef PH_IPC_COMMAND_UNWAITED_H
#define PH_IPC_COMMAND_UNWAITED_H

#include <stdint.h>

struct ph_hub;
struct ph_node;
struct ph_waiter;

/* The node is about to get such a request. */
void ph_unwaited_note(struct ph_node *);

/* A time-out can only shorten the wait. */
void ph_unwaited_await_hub(struct ph_hub *, struct ph_waiter *, uint64_t timeout_ms);
void ph_unwaited_await_node(struct ph_node *, struct ph_waiter *);

#endif
