/* Reads the load of the machine from the kernel's files. On a worker of the user lane. */
#ifndef PH_ENGINE_NODE_LOAD_H
#define PH_ENGINE_NODE_LOAD_H

#include "engine/hub/ports.h"

/* `proc` is the directory with `stat` and `meminfo`. What cannot be read is 0. */
void ph_load_measure(const char *proc, struct ph_machine_load *);

#endif
