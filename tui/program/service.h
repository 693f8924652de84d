/*
 * What a node tells the service manager that has started it (sd_notify(3)), in this order:
 *
 *   READY=1                   the control socket answers and the configuration is read
 *   STATUS=…                  within a second after the sums of its hubs have changed
 *   WATCHDOG=1                while all hubs answer, if WATCHDOG_USEC asks for it
 *   RELOADING=1, READY=1      around each reload
 *   STOPPING=1                with EXTEND_TIMEOUT_USEC for the whole time that the end may take
 *
 * STATUS and WATCHDOG come from a thread of their own, because a reload may keep main for as long
 * as a child takes to stop. The functions are for main, and do nothing with NULL.
 */
#ifndef PH_TUI_PROGRAM_SERVICE_H
#define PH_TUI_PROGRAM_SERVICE_H

#include "engine/prochub.h"

struct ph_service;

/* Says READY. NULL: there is no service manager. */
struct ph_service *ph_service_start(struct ph_node *);

void ph_service_reloading(struct ph_service *);
void ph_service_reloaded(struct ph_service *, bool failed);

/* Says STOPPING, and frees the service. Before the node is stopped. */
void ph_service_stop(struct ph_service *);
/* The same for a node that is told to end before it was ready. */
void ph_service_stop_unready(struct ph_node *);

#endif
