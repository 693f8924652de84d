/*
 * Finds the children and the state of a process, by reading /proc. Uses only the C library,
 * because prochub-keeper needs it, too.
 *
 * The result may be out of date when it is used. The callers therefore signal only their own
 * unreaped children, whose pids cannot be reused, or what they have only just read.
 */
#ifndef PH_ENGINE_BASE_PROCTREE_H
#define PH_ENGINE_BASE_PROCTREE_H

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
/* Fills an empty list with all below `top`, parents first. A fork bomb is listed only in part. */
void ph_proctree_descendants(pid_t top, struct ph_pids *below);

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

/* Reads the beginning of /proc/PID/NAME as a text. False, and "": the process is gone. */
bool ph_proctree_read(pid_t pid, const char *name, char *text, size_t size);

#endif
