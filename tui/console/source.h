/*
 * Fetches the data of a node for the UI thread, which never waits for it.
 *
 * It has two threads, each with its own client. The *watcher* waits for a status snapshot that is
 * newer than the last one (`status after=…`), and takes at most one in each period. Each wait ends
 * after a second, which tells an idle node from one that hangs. The *fetcher* runs the commands
 * that the UI thread requests. A new request for a slot replaces one that has not begun. Results
 * are passed on as a whole, and the eventfd signals them. A lost connection is opened again every
 * second.
 *
 * The same data is fetched again only after nine times the time that the last fetch took, or after
 * 400 times, up to a minute, if it is only polled. So a large hub is looked at more seldom, and an
 * idle console costs next to nothing. Only for the UI thread.
 */
#ifndef PH_TUI_CONSOLE_SOURCE_H
#define PH_TUI_CONSOLE_SOURCE_H

#include <stdbool.h>
#include <stdint.h>

#include "tui/console/console.h"
#include "tui/view/want.h"

struct ph_source;

/* `event_fd` is written when there is new data. The source keeps a duplicate. `hub` may be
 * "", for the one that a new client uses. */
struct ph_source *ph_source_create(ph_console_open open_client, void *arg, const char *hub,
                                   int event_fd, unsigned period_ms);
/* A source that could not start its threads reports that as its status. This tries again, and
 * returns whether both run. */
bool ph_source_start(struct ph_source *);
/* Destroys the source, and returns one like it for another hub. */
struct ph_source *ph_source_switch(struct ph_source *, const char *hub);
/* Ends both threads. A thread whose client does not return within a second is abandoned, together
 * with its memory. */
void ph_source_destroy(struct ph_source *);

/* Requests what is newly wanted at once, and again what has one of the bits `due` in its pace. */
void ph_source_ask(struct ph_source *, const struct ph_wants *, unsigned due);
/* Moves new data that is still wanted into the model. Returns a bit for each slot that got some. */
uint32_t ph_source_take(struct ph_source *, const struct ph_wants *, struct ph_model *);
/* Is a request running or about to run? */
bool ph_source_busy(struct ph_source *);
/* What is overdue now. The eventfd signals the end of a lag, but not its begin. */
enum ph_lag ph_source_lag(struct ph_source *);
/* Pauses (true) or continues (false) the snapshots. */
void ph_source_hold(struct ph_source *, bool hold);

#endif
