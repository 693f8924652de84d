/*
 * The event loop of the monitor: file descriptors (epoll, level-triggered) and alarms. Only for the
 * monitor's thread.
 *
 * Sources and alarms are embedded in the objects that they belong to. A turn handles at most
 * PH_LOOP_BATCH ready descriptors, and each handler does a bounded amount of work, so that no
 * source has to wait for long. After ph_loop_remove a source is not called any more, but its memory
 * must remain valid until the turn has ended.
 *
 * A round is one turn, or as many as it takes to call each ready source. Alarms ring at its end, so
 * that no answer is taken for missing while it lies unread.
 *
 * Alarms are few, and most are postponed again and again (watchdogs). So they are an unsorted list,
 * which is searched only when the earliest known deadline has passed.
 *
 * While the node stands still (SIGSTOP, swapping, a paused machine), answers of programs lie unread
 * and their full pipes block them. So their time limits begin again after such a stall.
 */
#ifndef PH_ENGINE_BASE_LOOP_H
#define PH_ENGINE_BASE_LOOP_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/prochub.h"

enum { PH_LOOP_BATCH = 128 };

struct ph_source {
    int fd;         /* -1: none */
    uint32_t round; /* the last one in which it was called */
    void (*ready)(struct ph_source *, uint32_t events);
};

struct ph_alarm {
    struct ph_alarm *next, **link; /* link is NULL while the alarm is not set */
    uint64_t deadline_ms;
    uint64_t grace_ms; /* of a limit: least time after a stall */
    unsigned stalls;   /* how many more of them it allows for */
    void (*ring)(struct ph_alarm *);
};

struct ph_loop {
    int epoll;
    struct ph_alarm *alarms;
    uint64_t next_ms;  /* no alarm is due before this time */
    uint64_t stall_ms; /* when the last stall was allowed for */
    uint64_t round_ms; /* when the present round began; 0: with the next turn */
    uint32_t round;    /* its number */
};

PH_MUST_CHECK int ph_loop_init(struct ph_loop *);
void ph_loop_fini(struct ph_loop *);

/* Watches `fd` for `events` (EPOLLIN, EPOLLOUT). The source owns the descriptor from now on. On an
 * error (-errno) the descriptor has been closed. */
PH_MUST_CHECK int ph_loop_add(struct ph_loop *, struct ph_source *source, int fd, uint32_t events);
void ph_loop_modify(struct ph_loop *, struct ph_source *source, uint32_t events);
void ph_loop_remove(struct ph_loop *, struct ph_source *source); /* closes the descriptor */
/* Between these two the source is not called, not even for a hang-up. */
void ph_loop_pause(struct ph_loop *, struct ph_source *source);
void ph_loop_resume(struct ph_loop *, struct ph_source *source, uint32_t events);

void ph_alarm_set(struct ph_loop *, struct ph_alarm *alarm, uint64_t deadline_ms);
/* Sets a time limit for another process. After a stall, PH_STALLS_MAX at most, it rings no sooner
 * than `grace_ms` later. That stays so if ph_alarm_set moves it. */
void ph_alarm_limit(struct ph_loop *, struct ph_alarm *alarm, uint64_t after_ms, uint64_t grace_ms);
void ph_alarm_cancel(struct ph_alarm *alarm);

/* Waits until a descriptor is ready, an alarm is due or `timeout_ms` has passed (-1: no limit), and
 * calls the handlers. */
void ph_loop_turn(struct ph_loop *, int timeout_ms);

#endif
