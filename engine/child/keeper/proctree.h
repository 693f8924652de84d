/*
 * Finds the children of a process and its mark (keeper_wire.h), by reading /proc. Uses only the C
 * library, because prochub-keeper needs it, too.
 *
 * The result may be out of date when it is used. The callers therefore signal only their own
 * unreaped children, whose pids cannot be reused, or what they have only just read.
 */
#ifndef PH_ENGINE_CHILD_KEEPER_PROCTREE_H
#define PH_ENGINE_CHILD_KEEPER_PROCTREE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct ph_pids {
    pid_t *pid;
    size_t count, capacity;
};

void ph_pids_fini(struct ph_pids *);
void ph_pids_add(struct ph_pids *, pid_t pid);
bool ph_pids_has(const struct ph_pids *, pid_t pid);

/* Adds the direct children of all threads of `parent`. Reads /proc/PID/task/TID/children, or
 * searches all processes if the kernel does not provide that file. */
void ph_proctree_children(pid_t parent, struct ph_pids *children);

pid_t ph_proctree_parent(pid_t pid); /* 0: it is gone */
/* When it was forked, in milliseconds after the boot, to a clock tick. 0: it is gone. */
uint64_t ph_proctree_born_ms(pid_t pid);
/* Has the process that was born then not ended yet? A zombie has. */
bool ph_proctree_runs(pid_t pid, uint64_t born_ms);
/* Is it certain that the process is gone or a zombie? This does not depend on /proc. */
bool ph_proctree_has_died(pid_t pid);
bool ph_proctree_ignores(pid_t pid, int signal_number); /* false for real-time signals */
bool ph_proctree_has_executed(pid_t pid);               /* a program, since its fork */
uint64_t ph_proctree_now_ms(void);                      /* after the boot */

/* The mark of a process: its RLIMIT_LOCKS, or else PROCHUB_TOKEN in its environment, if it contains
 * `salt`. 0: it has no such mark, or is gone. */
uint64_t ph_proctree_mark(pid_t pid, uint64_t salt);

#endif
