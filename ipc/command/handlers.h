/*
 * The hook handlers of a hub, as commands and configurations find them. Any thread but
 * that of a hub. Errors are printed to the session.
 */
#ifndef PH_IPC_COMMAND_HANDLERS_H
#define PH_IPC_COMMAND_HANDLERS_H

#include <stdbool.h>

#include "ipc/command/session.h"

enum { PH_HANDLER_WAIT_MS = 30000 }; /* for the hub to add or remove one */

/* For ph_session_inspect: a row for each handler, with the columns of `hooks`. */
void ph_handlers_inspect(const struct ph_hub *, struct ph_text *out);

/* Is the executable handler `has` what `wanted` asks for? Without an id, that fits any. */
bool ph_handler_satisfies(const struct ph_hook_options *has, const struct ph_hook_options *wanted);

/* A copy of the table of a hub, in the order of calls, without those that are being removed.
 * Begins with all zero. */
struct ph_handlers {
    struct ph_hook_options *list; /* C functions have the exec "" */
    size_t count;
    struct ph_text texts;
};

PH_MUST_CHECK int ph_handlers_read(struct ph_handlers *, struct ph_session *, struct ph_hub *);
void ph_handlers_fini(struct ph_handlers *);
/* The first one that satisfies `wanted`, or NULL. `but`, by index, says which to pass over; it may
 * be NULL. */
const struct ph_hook_options *
ph_handlers_find(const struct ph_handlers *, const struct ph_hook_options *wanted, const bool *but);

#endif
