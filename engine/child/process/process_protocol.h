/*
 * A process with socket=yes: its connection (child_protocol.h) and its mailbox. Monitor's thread
 * only.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_PROCESS_PROTOCOL_H
#define PH_ENGINE_CHILD_PROCESS_PROCESS_PROTOCOL_H

#include "engine/child/process/process.h"

/* With socket=yes, adds the program's end of a new socket to the packet, after all others, and
 * sends the first request. */
PH_MUST_CHECK int ph_process_protocol_open(struct ph_process *, struct ph_packet *,
                                           struct ph_exit *failure);
void ph_process_protocol_close(struct ph_process *);
/* Asks the program for its state. Returns false if it is not active. */
PH_MUST_CHECK bool ph_process_protocol_save(struct ph_process *, bool forced);
/* Moves the state that the program has saved. Returns false if there is none. */
PH_MUST_CHECK bool ph_process_protocol_take_saved(struct ph_process *, struct ph_text *state);
void ph_process_mail_clear(struct ph_process *, int code, const char *text);
extern const struct ph_child_protocol_calls ph_process_protocol_calls;

#endif
