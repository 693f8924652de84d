/* Finds, checks and loads modules. */
#include "engine/child/modules.h"

#include <dlfcn.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "engine/child/shared_object.h"
#include "engine/spec/spec.h"

enum { MODULES_MAX = 256 };

_Static_assert(MODULES_MAX - 1 <= UINT8_MAX, "a child keeps the number of its module in a byte");

struct entry {
    const struct ph_module *module;
    char *path;
};

struct ph_modules {
    pthread_mutex_t lock;
    char *directory; /* or NULL */
    struct entry entries[MODULES_MAX];
    size_t count; /* entries never change; the lock protects adding to them */
};

static const char own_module[] = "a module of the program"; /* used in errors instead of a path */

static const struct ph_module *const built_in[] = {
    &ph_module_counter, &ph_module_kv, &ph_module_echo, &ph_module_crash, &ph_module_blob,
};

struct ph_modules *ph_modules_create(const char *directory)
{
    struct ph_modules *modules = ph_alloc(sizeof *modules);
    pthread_mutex_init(&modules->lock, NULL);
    if (directory)
        modules->directory = ph_copy_text(directory, strlen(directory));
    for (size_t i = 0; i < PH_COUNT_OF(built_in); i++)
        modules->entries[modules->count++] = (struct entry){
            .module = built_in[i],
            .path = ph_copy_text("", 0),
        };
    return modules;
}

void ph_modules_destroy(struct ph_modules *modules)
{
    if (!modules)
        return;
    for (size_t i = 0; i < modules->count; i++)
        ph_free(modules->entries[i].path);
    pthread_mutex_destroy(&modules->lock);
    ph_free(modules->directory);
    ph_free(modules);
}

static const struct ph_module *find_locked(const struct ph_modules *modules, const char *name)
{
    for (size_t i = 0; i < modules->count; i++)
        if (strcmp(modules->entries[i].module->name, name) == 0)
            return modules->entries[i].module;
    return NULL;
}

uint8_t ph_modules_number(const struct ph_modules *modules, const struct ph_module *module)
{
    uint8_t number = 0;
    while (modules->entries[number].module != module)
        number++;
    return number;
}

const struct ph_module *ph_modules_at(const struct ph_modules *modules, uint8_t number)
{
    return modules->entries[number].module;
}

/* ---- Adding ---------------------------------------------------------------------------------- */

static bool is_name(const char *name)
{
    static const char allowed[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";
    size_t length = name ? strnlen(name, PH_NAME_MAX + 1) : 0;
    return length >= 1 && length <= PH_NAME_MAX && strspn(name, allowed) == length;
}

static int check_module(const struct ph_module *module, const char *path, struct ph_error *error)
{
    if (module->abi != PH_MODULE_ABI || module->size != sizeof *module)
        return ph_error_set(error, PH_EABI,
                            "%s: built for module ABI %u of %u bytes, this prochub has ABI %u of "
                            "%zu bytes: compile it again with this prochub.h",
                            path, module->abi, module->size, PH_MODULE_ABI, sizeof *module);
    if (!is_name(module->name))
        return ph_error_set(error, PH_EREFUSED, "%s: its name is not " PH_NAME_RULE, path);
    if (!module->init || !module->handle)
        return ph_error_set(error, PH_EREFUSED, "%s: module %s lacks init or handle", path,
                            module->name);
    return 0;
}

static int check_room_locked(const struct ph_modules *modules, const char *what,
                             struct ph_error *error)
{
    if (modules->count < MODULES_MAX)
        return 0;
    return ph_error_set(error, PH_ELIMIT, "%s: %d modules are loaded already", what, MODULES_MAX);
}

static int add_locked(struct ph_modules *modules, const struct ph_module *module, const char *path,
                      struct ph_error *error)
{
    const char *what = *path ? path : own_module;
    if (find_locked(modules, module->name))
        return ph_error_set(error, PH_EEXISTS, "%s: a module named %s is known already", what,
                            module->name);
    int rc = check_room_locked(modules, what, error);
    if (rc)
        return rc;
    modules->entries[modules->count++] = (struct entry){
        .module = module,
        .path = ph_copy_text(path, strlen(path)),
    };
    return 0;
}

/* ---- Loading --------------------------------------------------------------------------------- */

static int check_export(const struct ph_module *module, const char *path, const char *name,
                        struct ph_error *error)
{
    if (!module)
        return ph_error_set(error, PH_EABI, "%s: exports no `prochub_module`", path);
    int rc = check_module(module, path, error);
    if (rc == 0 && name && strcmp(module->name, name) != 0)
        rc = ph_error_set(error, PH_ENOTFOUND, "%s: its module is called %s", path, module->name);
    return rc;
}

/* Opens a file with a sound module of that name; NULL: of any name. */
static int open_object(const char *path, const char *name, struct ph_shared_object *object,
                       const struct ph_module **module, struct ph_error *error)
{
    int rc = ph_shared_object_open(path, object, error);
    if (rc)
        return rc;
    *module = dlsym(object->handle, "prochub_module");
    rc = check_export(*module, path, name, error);
    if (rc)
        ph_shared_object_close(object);
    return rc;
}

/* Adds a module that was checked. `path` is "" for a module of the program itself. */
static int admit(struct ph_modules *modules, const struct ph_module *module, const char *path,
                 struct ph_error *error)
{
    pthread_mutex_lock(&modules->lock);
    int rc = add_locked(modules, module, path, error);
    pthread_mutex_unlock(&modules->lock);
    return rc;
}

int ph_modules_add(struct ph_modules *modules, const struct ph_module *module,
                   struct ph_error *error)
{
    int rc = check_module(module, own_module, error);
    return rc ? rc : admit(modules, module, "", error);
}

static int load(struct ph_modules *modules, const char *path, const char *name,
                struct ph_error *error)
{
    struct ph_shared_object object;
    const struct ph_module *module;
    int rc = open_object(path, name, &object, &module, error);
    if (rc)
        return rc;
    rc = admit(modules, module, path, error);
    if (rc)
        /* Only if it was not added: otherwise its code may run as long as the node exists. */
        ph_shared_object_close(&object);
    return rc;
}

int ph_modules_load(struct ph_modules *modules, const char *path, struct ph_error *error)
{
    return load(modules, path, NULL, error);
}

/* ---- Looking up ------------------------------------------------------------------------------ */

static int not_found(struct ph_modules *modules, const char *name, struct ph_error *error)
{
    struct ph_text known = PH_TEXT_INIT;
    pthread_mutex_lock(&modules->lock);
    for (size_t i = 0; i < modules->count; i++)
        ph_text_printf(&known, "%s%s", i ? ", " : "", modules->entries[i].module->name);
    pthread_mutex_unlock(&modules->lock);
    if (modules->directory)
        ph_text_printf(&known, "; no %s.so with that module in %s", name, modules->directory);
    int rc = ph_error_set(error, PH_ENOTFOUND, "no module named '%s': there are %s", name,
                          ph_text_str(&known));
    ph_text_fini(&known);
    return rc;
}

int ph_modules_find(struct ph_modules *modules, const char *name, const struct ph_module **module,
                    struct ph_error *error)
{
    pthread_mutex_lock(&modules->lock);
    const struct ph_module *found = find_locked(modules, name);
    pthread_mutex_unlock(&modules->lock);
    if (!found && modules->directory && is_name(name)) {
        struct ph_text path = PH_TEXT_INIT;
        ph_text_printf(&path, "%s/%s.so", modules->directory, name);
        int rc = access(ph_text_str(&path), F_OK) == 0
                     ? load(modules, ph_text_str(&path), name, error)
                     : 0;
        ph_text_fini(&path);
        /* PH_EEXISTS: another thread may just have loaded it. */
        if (rc && rc != PH_EEXISTS && rc != PH_ENOTFOUND)
            return rc;
        pthread_mutex_lock(&modules->lock);
        found = find_locked(modules, name);
        pthread_mutex_unlock(&modules->lock);
    }
    if (!found)
        return not_found(modules, name, error);
    *module = found;
    return 0;
}

int ph_modules_have(struct ph_modules *modules, const char *name, struct ph_error *error)
{
    pthread_mutex_lock(&modules->lock);
    int rc = find_locked(modules, name) ? 1 : check_room_locked(modules, name, error);
    pthread_mutex_unlock(&modules->lock);
    return rc;
}

const char *ph_modules_directory(const struct ph_modules *modules)
{
    return modules->directory;
}

bool ph_module_may_lack(const struct ph_spec *spec)
{
    for (size_t i = 0; i < PH_COUNT_OF(built_in); i++)
        if (*built_in[i]->name == *spec->module && strcmp(built_in[i]->name, spec->module) == 0)
            return false;
    return true;
}

int ph_module_look(const struct ph_spec *spec, const char *directory, struct ph_error *error)
{
    if (!directory || !is_name(spec->module))
        return ph_error_set(error, PH_ENOTFOUND, "no module named '%s'", spec->module);
    struct ph_text path = PH_TEXT_INIT;
    ph_text_printf(&path, "%s/%s.so", directory, spec->module);
    struct ph_shared_object object;
    const struct ph_module *module;
    int rc = open_object(ph_text_str(&path), spec->module, &object, &module, error);
    if (rc == 0)
        ph_shared_object_close(&object);
    ph_text_fini(&path);
    return rc;
}

void ph_modules_each(struct ph_modules *modules,
                     void (*fn)(void *arg, const struct ph_module *, const char *path), void *arg)
{
    pthread_mutex_lock(&modules->lock);
    size_t count = modules->count;
    pthread_mutex_unlock(&modules->lock);
    for (size_t i = 0; i < count; i++)
        fn(arg, modules->entries[i].module, modules->entries[i].path);
}
