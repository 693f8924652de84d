/*
 * Which of the owners (members.h) may run a child, and which ones its rules prefer. Any thread, in
 * a read section. `among` has a flag for each owner.
 *
 * Matching the rules of each child with the texts of each node would take most of the time of a
 * mass move. So a list of members has a *memo* of the first rules that it is asked about.
 * Further rules are matched each time.
 */
#ifndef PH_ENGINE_CLUSTER_ALLOWED_H
#define PH_ENGINE_CLUSTER_ALLOWED_H

#include "engine/cluster/members.h"

/* The size of the memo for so many members. It begins as zeros. */
size_t ph_rule_memo_bytes(size_t members);
/* After a change of the owners, in a list that no other thread reads. NULL is allowed. */
void ph_rule_memo_clear(struct ph_rule_memo *);

/* Sets each flag as ph_member_may_run would. `entry` may be NULL. */
void ph_members_allow(const struct ph_members *, const struct ph_spec *, const struct ph_entry *,
                      bool *among);

/* A member as strategies see it. */
struct ph_candidate ph_members_candidate(const struct ph_members *, uint16_t slot);

/* Under distribution=guided `on=` is in the order of preference. Of owners that the rules allow,
 * keeps those with the best rank. */
void ph_members_keep_preferred(const struct ph_members *, const char *id, const struct ph_spec *,
                               bool *among);

#endif
