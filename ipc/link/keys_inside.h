/* The list of keys in memory, for keys.c and keys_files.c. */
#ifndef PH_IPC_LINK_KEYS_INSIDE_H
#define PH_IPC_LINK_KEYS_INSIDE_H

#include <pthread.h>

#include "ipc/link/keys.h"

struct ph_allowed {
    char name[PH_NAME_MAX + 1];
    struct ph_key key;
    bool revoked;
    bool unsaved; /* the file of that name lacks this */
    bool denied;  /* the last attempt to add it there has failed with ph_keys_is_denied */
};

struct ph_key_list {
    struct ph_allowed *all; /* sorted by name */
    size_t count, room;
};

struct ph_keys {
    char *directory;
    char name[PH_NAME_MAX + 1];
    struct ph_key secret, open;
    pthread_mutex_t files; /* held while allowed/ is read or written; taken before `lock` */
    pthread_mutex_t lock;  /* guards the rest */
    struct ph_key_list list;
    uint64_t version;
};

void ph_key_list_add(struct ph_key_list *, const struct ph_allowed *);
/* Adds a key unless its name has it. A key that either side has revoked is revoked under all names.
 * What changes in the list gets the `unsaved` of the argument. */
void ph_key_list_unite(struct ph_key_list *, const struct ph_allowed *);

#endif
