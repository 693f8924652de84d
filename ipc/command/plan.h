/*
 * A plan shows which children would move if the members of a hub changed. It changes nothing.
 *
 * It goes through the directory once, and computes the owner of each child before and after the
 * change. The owner depends only on the members, so the hub would decide the same. All moves are
 * counted, and the first PH_PLAN_ROWS_MAX are listed in natural order of their ids. For any thread.
 */
#ifndef PH_IPC_COMMAND_PLAN_H
#define PH_IPC_COMMAND_PLAN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "engine/spec/rules.h"

enum { PH_PLAN_ROWS_MAX = 1000 };

enum ph_plan_kind { PH_PLAN_JOIN, PH_PLAN_LEAVE, PH_PLAN_DRAIN };

struct ph_plan_change {
    enum ph_plan_kind kind;
    const char *node;
    const struct ph_traits *traits; /* of a node that joins; NULL: those it had last, if any */
};

struct ph_plan_row {
    char *id;
    char from[PH_NAME_MAX + 1], to[PH_NAME_MAX + 1]; /* "": no node */
};

struct ph_plan {
    uint64_t moves;       /* children whose owner changes */
    uint64_t unavailable; /* those that would have no owner */
    uint64_t replicas;    /* that would begin */
    uint64_t thinned;     /* children that would have fewer replicas than now */
    /* For a leave: `left` nodes would remain, fewer than the `needed` ones for a quorum. Then all
     * children would stop. */
    bool ends_quorum;
    uint32_t left, needed;
    struct ph_plan_row *rows;
    size_t count;
    struct ph_text targets; /* a JSON object: the number of children that each node would get */
};

/* PH_ENOTFOUND: no member has that name (leave, drain). PH_EEXISTS: a member has it (join). */
PH_MUST_CHECK int ph_plan_make(struct ph_hub *, struct ph_plan_change, struct ph_plan *plan,
                               struct ph_error *);
/* Lists at most `count` of the moves. */
void ph_plan_shorten(struct ph_plan *, size_t count);
void ph_plan_fini(struct ph_plan *);

#endif
