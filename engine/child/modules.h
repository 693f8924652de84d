/*
 * The modules of a node: the built-in ones, those of the program, and those loaded from shared
 * objects.
 *
 * The list only grows. A module is never unloaded, because its code may be running. A lookup takes
 * a short lock, but happens only once per start, not per message.
 */
#ifndef PH_ENGINE_CHILD_MODULES_H
#define PH_ENGINE_CHILD_MODULES_H

#include <stdbool.h>

#include "engine/prochub.h"

struct ph_modules;

struct ph_modules *ph_modules_create(const char *directory); /* `directory` is copied; NULL: none */
void ph_modules_destroy(struct ph_modules *);

/* Finds a module. If it is not known yet, loads NAME.so from the directory. PH_ENOTFOUND, with the
 * names of all known modules. */
PH_MUST_CHECK int ph_modules_find(struct ph_modules *, const char *name,
                                  const struct ph_module **module, struct ph_error *error);
PH_MUST_CHECK int ph_modules_load(struct ph_modules *, const char *path, struct ph_error *error);
/* Adds a module of the program itself, which must exist as long as the node. */
PH_MUST_CHECK int ph_modules_add(struct ph_modules *, const struct ph_module *,
                                 struct ph_error *error);

/* The number of a module that was found, and the module of such a number. They take no lock. */
uint8_t ph_modules_number(const struct ph_modules *, const struct ph_module *);
const struct ph_module *ph_modules_at(const struct ph_modules *, uint8_t number);

/* Loads nothing. 1: the module is known; 0: it is not; PH_ELIMIT: nor is there room for it. */
PH_MUST_CHECK int ph_modules_have(struct ph_modules *, const char *name, struct ph_error *);
const char *ph_modules_directory(const struct ph_modules *); /* or NULL */

/* `may_lack` and `look` of struct ph_kind. Every node has the built-in modules. For others the
 * second function tries whether the module can be loaded from that directory. */
bool ph_module_may_lack(const struct ph_spec *);
PH_MUST_CHECK int ph_module_look(const struct ph_spec *, const char *directory,
                                 struct ph_error *error);

/* Calls `fn` for each module, in the order of loading. `path` is "" for modules that come from no
 * file. */
void ph_modules_each(struct ph_modules *,
                     void (*fn)(void *arg, const struct ph_module *, const char *path), void *arg);

extern const struct ph_module ph_module_counter, ph_module_kv, ph_module_echo, ph_module_crash,
    ph_module_blob;

#endif
