/*
 * Jobs that run again and again (`every=`, see schedule.h).
 *
 * Such a child is always wanted. Between its runs it is in state `backoff`, without an instance,
 * with the next time as the reason; `settled` does not wait for it. So it has one node as any other
 * child, and never two runs at a time: times that come during a run are passed over. What ends by
 * itself ends a run; `restart=transient` first tries a failed one again. A restart by a request
 * runs it now, and changes no later time.
 *
 * The *mark* of a job is one number: from when the next run counts, and how the last one has ended,
 * or that it has not. In a cluster it is replicated and journaled (engine/cluster/marks.c). By it
 * the next node knows whether a run was missed or cut off, and makes up for it once.
 *
 * These functions decide; launch.c and restart.c do what follows. Only for the hub's actor, and for
 * children with a supervision record.
 */
#ifndef PH_ENGINE_HUB_REPEAT_H
#define PH_ENGINE_HUB_REPEAT_H

#include <stdbool.h>
#include <stdint.h>

struct ph_child;
struct ph_exit;
struct ph_hub;
struct ph_spec;

/* Any child: does it wait for its next run? */
bool ph_repeat_waits(const struct ph_child *);
/* Before a launch: the time of day until which the child has to wait for its next run. 0: it may
 * start. */
int64_t ph_repeat_next(struct ph_hub *, struct ph_child *);
/* When that says 0: is it the time that the child has waited for, and must the run be held because
 * another node may have made it? */
bool ph_repeat_is_held(const struct ph_hub *, const struct ph_child *);
/* Any child, before it gets the spec `next`. New times of a crontab count from now on, so those
 * since the last run were not missed. A run that is due stays so. */
void ph_repeat_changes(struct ph_hub *, struct ph_child *, const struct ph_spec *next);
/* The same for a job that no node has. Returns its mark from now on. */
uint64_t ph_repeat_edit(const struct ph_hub *, uint64_t mark, const struct ph_spec *,
                        const struct ph_spec *next);
/* The hub has got its cluster half: gives it the mark that only the child had. */
void ph_repeat_share(struct ph_hub *, const struct ph_child *);
/* So many milliseconds are left; but a minute at most, because the clock may be set meanwhile. */
uint64_t ph_repeat_left(const struct ph_hub *, int64_t next_ms);
/* What is shown meanwhile: how the last run has ended, and the time of the next one. */
struct ph_exit *ph_repeat_exit(const struct ph_hub *, const struct ph_child *, int64_t next_ms);

/* An instance starts, or a request asks for one: it is a new run, unless it continues one. */
void ph_repeat_begins(struct ph_hub *, struct ph_child *);
/* The run is over. */
void ph_repeat_ends(struct ph_hub *, struct ph_child *, const struct ph_exit *);

#endif
