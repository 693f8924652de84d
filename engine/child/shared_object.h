/*
 * The shared objects that this process has opened for their modules. Any thread.
 *
 * An object that has a constructor, or brings a library along, is never unmapped, because that code
 * may have left a thread or a handler behind. Each such file is mapped once, however often it is
 * opened, and a new file under its path is another object.
 *
 * Any other object is unmapped when it is closed. While it is mapped, `cp` onto its file would
 * crash the process, and that is how many would replace a module that was refused.
 */
#ifndef PH_ENGINE_CHILD_SHARED_OBJECT_H
#define PH_ENGINE_CHILD_SHARED_OBJECT_H

#include "engine/prochub.h"

struct ph_shared_object;

/* PH_ENOTFOUND: there is no such file. PH_EFAILED: it cannot be loaded. */
PH_MUST_CHECK int ph_shared_object_open(const char *path, struct ph_shared_object **,
                                        struct ph_error *);
const void *ph_shared_object_symbol(const struct ph_shared_object *,
                                    const char *name); /* or NULL */
void ph_shared_object_close(struct ph_shared_object *);

#endif
