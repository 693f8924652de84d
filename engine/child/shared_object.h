/*
 * Opens the shared object of a module. Any thread.
 *
 * An object whose constructors have started a thread is never unmapped, because that thread runs
 * its code. Any other one is unmapped when it is closed. While it is mapped, `cp` onto its file
 * would crash the process, and that is how many would replace a module that was refused.
 */
#ifndef PH_ENGINE_CHILD_SHARED_OBJECT_H
#define PH_ENGINE_CHILD_SHARED_OBJECT_H

#include "engine/prochub.h"

struct ph_shared_object {
    void *handle; /* for dlsym */
    bool stays;
};

/* PH_ENOTFOUND: there is no such file. PH_EFAILED: it cannot be loaded. */
PH_MUST_CHECK int ph_shared_object_open(const char *path, struct ph_shared_object *,
                                        struct ph_error *);
void ph_shared_object_close(const struct ph_shared_object *);

#endif
