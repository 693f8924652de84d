/*
 * Requests with `wait=no`, before an orderly end. A hub that ends or leaves refuses the children
 * that a start has not come to, so whoever asks for the end first lets the requests get that far.
 * It does not wait until the children run.
 *
 * For any thread but a worker. Nothing is waited for on a node that never had such a request, in a
 * hub without links and journal, or behind a lock. A hub is given 30 s, and 1 s if its requests do
 * not get on, as without a quorum. It reports what it drops then. Cancelling the waiter ends the
 * wait.
 */
#ifndef PH_IPC_COMMAND_UNWAITED_H
#define PH_IPC_COMMAND_UNWAITED_H

struct ph_hub;
struct ph_node;
struct ph_waiter;

/* The node is about to get such a request. */
void ph_unwaited_note(struct ph_node *);

void ph_unwaited_await_hub(struct ph_hub *, struct ph_waiter *);
void ph_unwaited_await_node(struct ph_node *, struct ph_waiter *);

#endif
