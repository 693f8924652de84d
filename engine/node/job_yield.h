/* When a job leaves a child alone, since something has happened to it before its turn. Only for the
 * hub's actor, except for ph_job_is_wanted_rcu. */
#ifndef PH_ENGINE_NODE_JOB_YIELD_H
#define PH_ENGINE_NODE_JOB_YIELD_H

#include "engine/hub/job.h"

struct ph_entry;
struct ph_member;

/* After the child's turn in a job that may roll back: notes what is the job's own. */
void ph_job_note_turn(struct ph_hub *, struct ph_job *, const char *id, size_t length);

/* Why the job has to leave the child alone for a later one, or NULL. Only if there are `notes`: see
 * job_order.h. */
const char *ph_job_later_word(struct ph_hub *, const struct ph_job *, const char *id);

/* The same for a pin to `target`, which may be NULL: a later job has pinned the child elsewhere, or
 * has stopped it, which removes a pin. */
const char *ph_job_word_against_pin(struct ph_hub *, const struct ph_job *,
                                    const struct ph_member *target, const struct ph_entry *);

/* For a job that rolls back. True: a request on any node has stopped or replaced the child since,
 * so it is passed over. */
bool ph_job_spares_overruled(struct ph_hub *, struct ph_job *, const char *id, size_t length);

/* For a restart, or a start without a spec. True: the child ran when it was selected, and has been
 * stopped or has ended since. It has its outcome then. A restart goes on with one that has ended on
 * this node by itself. */
bool ph_job_spares_gone(struct ph_hub *, struct ph_job *, const char *id, size_t length);

/* Has the hub that child, on whichever node? A remembered one does not count. */
bool ph_job_is_wanted_rcu(const struct ph_hub *, const char *id, size_t length);

#endif
