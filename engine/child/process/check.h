/*
 * Repeated health checks of a running program (`check` of its spec).
 *
 * Until the first success checks follow each other quickly, and failures do not count. Then there
 * is one check every `check.every`. After `check.failures` failures in a row the owner is told, and
 * checking ends. A probe (probe.h) makes connections, and the keeper runs commands, so neither
 * blocks the monitor. If this node is unable to make a check, that is no failure. At most one check
 * runs at a time. Monitor's thread only.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_CHECK_H
#define PH_ENGINE_CHILD_PROCESS_CHECK_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/loop.h"
#include "engine/child/process/probe.h"

struct ph_check;
struct ph_check_command;
struct ph_child;
struct ph_monitor;
struct ph_prepared;
struct ph_spec;

struct ph_check_calls {
    void (*well)(struct ph_check *);                    /* the first check has succeeded */
    void (*unwell)(struct ph_check *, const char *why); /* too many failures in a row */
    void (*note)(struct ph_check *, const char *why);   /* a failure that operators should see */
    void (*yet)(struct ph_check *, const char *why);    /* any answer before the first success */
};

struct ph_check {
    struct ph_monitor *monitor;
    const struct ph_child *child;
    const struct ph_prepared *prepared;
    const bool *passive;
    const struct ph_check_calls *calls;
    struct ph_spec *spec; /* borrowed until ph_check_end; NULL: no checks */
    struct ph_probe probe;
    struct ph_check_command *command; /* the running command, or NULL */
    struct ph_alarm next;
    uint64_t pause_ms, noted_ms; /* before the first success */
    uint64_t spared_until_ms;    /* earlier failures do not count */
    uint32_t failures;           /* in a row */
    bool well;                   /* a check has succeeded */
    bool late;                   /* the last command did not end in time */
};

/* Commands get the variables and the identity of the present instance, and its present role. */
void ph_check_init(struct ph_check *, struct ph_monitor *, const struct ph_child *,
                   const struct ph_prepared *, const bool *passive, const struct ph_check_calls *);
/* Begins the checks of an instance, unless its spec has no check or they have begun. */
void ph_check_begin(struct ph_check *, struct ph_spec *);
/* The spec of the instance changes. The same check goes on, with its failures. Another one has to
 * succeed before failures count, since it may be wrong: the checks end, to be begun again. */
void ph_check_update(struct ph_check *, struct ph_spec *);
/* Before the first success: the pause that follows that one, or the first after 0. */
uint64_t ph_check_next_pause_ms(uint64_t pause_ms);
/* Failures do not count until then; 0: they count from now on. */
void ph_check_spare(struct ph_check *, uint64_t until_ms);
/* Ends the checks and cancels a running one. May also be called when none has begun. The
 * connections of `probe` stay until the program has ended (ph_probe_close). */
void ph_check_end(struct ph_check *);

#endif
