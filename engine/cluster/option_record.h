/*
 * The record of a hub's options, and how two of them are joined. Pure functions; any thread.
 *
 * Each line that was set (`hub set`, or the edit of a configuration) has the clock of that change,
 * and of two lines with one key the later one counts. Between a lone node and a hub, `partition`
 * also stands for the options of the strategies. The other lines are those of one configuration,
 * the base: the one that several nodes have held, otherwise that of the record with the later
 * version.
 *
 * Earlier programs know only the version, and take the later record as a whole. So a join that
 * differs from the later record gets a version of its own, and so does one with a line that is
 * later than its version.
 */
#ifndef PH_ENGINE_CLUSTER_OPTION_RECORD_H
#define PH_ENGINE_CLUSTER_OPTION_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/extras.h"
#include "engine/spec/hub_options.h"

/* The clock of a record that comes from a configuration alone: one node holds it, or several. It is
 * lower than that of any `hub set`, so that a new node never overrides the options of a hub,
 * whatever its wall clock says. */
enum { PH_CLOCK_OF_ONE, PH_CLOCK_OF_SEVERAL, PH_CLOCK_OF_FIRST_SET };

struct ph_option_version {
    uint64_t clock; /* of its last change, or one of the values above */
    /* Generation of the hub that made it: a node that has lost its time may use a clock twice. */
    uint64_t began;
    uint64_t author; /* hash of the node's name */
};

struct ph_option_record {
    struct ph_option_version version;
    bool of_several;                /* several nodes have held its configuration */
    char said[PH_OPTIONS_SAID_MAX]; /* as in struct ph_hub_options */
    /* Of each line; 0: it was not set. A line beyond these counts as not set. */
    uint64_t clocks[PH_EXTRAS_MAX - 2];
    /* An earlier program may have set any key up to this clock, so no older change replaces the
     * base. Its lines replace none of another base, since they may just be configured. */
    uint64_t floor;
};

/* The higher clock, then the hub that began first. */
bool ph_option_version_is_later(const struct ph_option_version *, const struct ph_option_version *);

/* PH_EUSAGE: a value is unknown to this version, or the lines do not fit together. */
PH_MUST_CHECK int ph_option_record_read(const struct ph_option_record *, struct ph_hub_options *,
                                        struct ph_error *);
/* The highest of all its clocks. */
uint64_t ph_option_record_latest(const struct ph_option_record *);
/* Takes the lines of `next`, of which the keys in `set` get the clock. The version stays. */
void ph_option_record_set(struct ph_option_record *, const struct ph_hub_options *next,
                          const char *set, uint64_t clock);
/* `maker` has the generation and name for a new version. Returns false if the lines of the result
 * cannot be read. */
bool ph_option_record_join(const struct ph_option_record *ours,
                           const struct ph_option_record *theirs, struct ph_option_version maker,
                           struct ph_option_record *joined);

/* Extras: 1, or 2 if it is `of_several`; `floor`; the clock of each line. */
void ph_option_record_pack_clocks(const struct ph_option_record *, struct ph_text *out);
/* Version and lines have been read. A record of an earlier program has no extras. */
void ph_option_record_unpack_clocks(struct ph_option_record *, struct ph_unpack *);

#endif
