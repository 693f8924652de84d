/* The exit of an instance whose program could not be started. Any thread. */
#ifndef PH_ENGINE_CHILD_KEEPER_EXEC_FAILURE_H
#define PH_ENGINE_CHILD_KEEPER_EXEC_FAILURE_H

#include "engine/child/kind.h"

/* Fills `failure` (PH_EXIT_EXEC with the value `code`) with a formatted text, and returns -code. */
int ph_exec_failure(struct ph_exit *failure, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
