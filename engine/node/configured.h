/*
 * Decides what a line of a configuration changes for one child. A line that is new is applied, an
 * old one changes nothing. Part of the hub's state machine: only for its actor.
 *
 * The hub knows the current spec of a child, and the latest ones that this spec has replaced
 * (spec/replaced.h). So it can tell a node that comes back with an old file from one whose
 * file was edited. If the file is edited on one node after the other, each child changes only once.
 * For a child that was stopped or has ended, hashes of these stand in (cluster/ended_line.h).
 */
#ifndef PH_ENGINE_NODE_CONFIGURED_H
#define PH_ENGINE_NODE_CONFIGURED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ph_event;
struct ph_hub;
struct ph_spec;
struct ph_start_options;

enum ph_line {
    PH_LINE_START,  /* the child is not known: start it */
    PH_LINE_SAME,   /* nothing to do; an operator may also have stopped the child */
    PH_LINE_CHANGE, /* restart the child with the line */
    PH_LINE_UPDATE, /* the child continues with the line: only its supervision has changed */
    PH_LINE_OLD,    /* the current spec is newer than the line */
    PH_LINE_ENDED,  /* the child was stopped or has ended, and stays so: remember the line */
};

/* In place of the hash in `applied`: the file did not have the line when it was applied last. So
 * the line is new, although its child has a tombstone. */
enum { PH_APPLIED_GONE = 1 };
/* Likewise: this very line was applied, and its child had been stopped or had ended when the node
 * ended. That counts if the hub has begun without those who know better (cluster/heirs.h). */
enum { PH_APPLIED_ENDED = 2 };

/* The options are those of the request, with PH_IF_EXISTS_KEEP. */
enum ph_line ph_line_judge(const struct ph_hub *, const char *id, size_t length,
                           const struct ph_spec *line, const struct ph_start_options *);

/* Answers ph_hub_judge (host.h): the reply has a byte for each id, PH_LINE_… + '0'. In it, a child
 * that was stopped counts as unchanged if its line is, and as changed or restarted otherwise. */
void ph_hub_on_judge(struct ph_hub *, struct ph_event *);

/* Does the hub know the child with just that line? Then there is nothing to judge. For any thread.
 */
bool ph_line_holds(const struct ph_hub *, const char *id, size_t length,
                   const struct ph_spec *line);

/* Is the child wanted, in whatever state? For any thread. */
bool ph_line_runs(const struct ph_hub *, const char *id, size_t length);

/* Has the child of a line been stopped, or has it ended? `before` is the answer if the hub knows
 * nothing of it. For any thread. */
bool ph_line_has_ended(const struct ph_hub *, const char *id, size_t length, bool before);

/* Has the hub no trace of the child, not even a tombstone? For any thread. */
bool ph_line_is_forgotten(const struct ph_hub *, const char *id);

/* The current spec of the child, whether it runs or not; NULL: none is known. */
struct ph_spec *ph_known_spec(const struct ph_hub *, const char *id, size_t length);
/* The same, or the spec that is about to replace it. Only for the hub's actor. */
struct ph_spec *ph_latest_spec(const struct ph_hub *, const char *id, size_t length);

#endif
