/*
 * What the whole hub keeps of a line of a configuration whose child was stopped or has ended, so
 * that no node takes the line for a new one.
 *
 * The tombstone goes after a minute, and only the node where the child ran remembers it (past.h).
 * So the node that writes the tombstone also writes hashes of the line, as settings like those of
 * marks.c: all members and their disks have them, and older versions pass them on. They mean
 * nothing while the child is wanted, and stay until it is forgotten, as it is when the last file
 * drops its line. So the configurations bound their number.
 *
 * The hub's actor only, inside a step; ph_ended_line_find also for any reader of RCU.
 */
#ifndef PH_ENGINE_CLUSTER_ENDED_LINE_H
#define PH_ENGINE_CLUSTER_ENDED_LINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/spec/replaced.h"
#include "engine/spec/spec.h"

struct ph_entry;
struct ph_hub;

struct ph_ended_line {
    uint64_t runs; /* ph_spec_runs_hash; 0: there is no such line */
    struct ph_lineage lineage;
    bool once;      /* ph_spec_runs_once; older versions do not write it */
    bool cut_short; /* with `once`: it is stopped, not done */
};

/* What is written of a line. */
struct ph_line_to_keep {
    const struct ph_spec *line; /* NULL: the settings are dropped */
    bool cut_short;             /* a command has stopped its child */
};

/* The numbers of the settings after those of the replaced specs. */
enum { PH_ENDED_LINE_ONCE = PH_SPEC_REPLACED_MAX + 1, PH_ENDED_LINE_HASH };

/* For want.c: the setting with that number, from 0, and the value that it is to get. Returns NULL
 * if it need not be written, or if the directory is full. */
struct ph_entry *ph_ended_line_setting(struct ph_hub *, const char *id, size_t length,
                                       struct ph_line_to_keep, unsigned number, uint64_t *value);

/* Call when the entry has a new intent. If a line is wanted again or was dropped, or the id is
 * wanted with another spec, this node forgets its child: `start ID` must not bring back what is
 * outdated. */
void ph_ended_line_review(struct ph_hub *, const struct ph_entry *);

/* The line with which the child has ended last. A hub without a cluster half has none. */
struct ph_ended_line ph_ended_line_find(const struct ph_hub *, const char *id, size_t length);

/* Writes it for all nodes, unless the hub has one (want.c). */
void ph_cluster_restore_line(struct ph_hub *, const char *id, size_t length,
                             const struct ph_spec *);
/* Drops it on all nodes (want.c); the child must not be wanted. False: there was none. */
bool ph_cluster_forget_line(struct ph_hub *, const char *id, size_t length);

#endif
