/*
 * The specs that another one has replaced. Their hashes are stored in the newer spec, so that an
 * old configuration can be recognised. The number is bounded: the oldest go, but commands never
 * push out the last line of a configuration. For any thread.
 */
#ifndef PH_ENGINE_SPEC_REPLACED_H
#define PH_ENGINE_SPEC_REPLACED_H

#include <stdbool.h>
#include <stdint.h>

struct ph_spec;

enum { PH_SPEC_REPLACED_MAX = 8 };

/* A spec and those before it, by their hashes. */
struct ph_lineage {
    uint64_t hash;                           /* ph_spec_hash */
    bool line;                               /* it is a line of a configuration */
    uint64_t replaced[PH_SPEC_REPLACED_MAX]; /* latest first; zeros after the last */
};

struct ph_lineage ph_lineage_of(const struct ph_spec *);
/* That of the spec if it follows the one of `before`, which may be equal to it. */
struct ph_lineage ph_lineage_after(const struct ph_lineage *before, const struct ph_spec *);

/* Do the replaced specs show that it is that of a command, after a line? */
bool ph_lineage_follows_lines(const struct ph_lineage *);
bool ph_lineage_has_replaced(const struct ph_lineage *, uint64_t hash);
/* Was the line with that hash replaced, and is it no step back by a node whose last line, the one
 * with the hash `applied`, is the latest? */
bool ph_lineage_outdates(const struct ph_lineage *, uint64_t hash, uint64_t applied);

/* Stores in the spec what the lineage has replaced. */
void ph_spec_set_replaced(struct ph_spec *, const struct ph_lineage *);
/* Records that `before` was replaced by this spec. */
void ph_spec_note_replaced(struct ph_spec *, const struct ph_spec *before);

/* Of a spec that has replaced another one: is it wanted as an edit, which needs no new instance? */
void ph_spec_mark_edit(struct ph_spec *, bool edit);
bool ph_spec_is_edit(const struct ph_spec *);
/* In place of that mark: a command has started it after its line had ended. It outdates the line,
 * but does not stand for it (ended_line.h), so the line is still the one that has ended. */
void ph_spec_mark_ad_hoc(struct ph_spec *);
bool ph_spec_is_ad_hoc(const struct ph_spec *);

/* Is the next spec a line, and the one before that of a command? Then the child gets the defaults
 * of a configuration, although the two may be equal. */
bool ph_spec_adopts(const struct ph_spec *next, const struct ph_spec *before);

#endif
