/* The list of keys, and its exchange with other nodes. keys_files.c reads and writes it. */
#include "ipc/link/keys.h"

#include <string.h>

#include <sodium.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/pack.h"
#include "engine/spec/spec.h"
#include "ipc/link/keys_inside.h"

/* ---- One key --------------------------------------------------------------------------------- */

void ph_key_write(const struct ph_key *key, char text[PH_KEY_TEXT + 1])
{
    sodium_bin2base64(text, PH_KEY_TEXT + 1, key->bytes, sizeof key->bytes,
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
}

bool ph_key_read(const char *text, size_t length, struct ph_key *key)
{
    size_t bytes = 0;
    return length == PH_KEY_TEXT &&
           sodium_base642bin(key->bytes, sizeof key->bytes, text, length, NULL, &bytes, NULL,
                             sodium_base64_VARIANT_URLSAFE_NO_PADDING) == 0 &&
           bytes == sizeof key->bytes;
}

static bool is_same(const struct ph_key *a, const struct ph_key *b)
{
    return memcmp(a->bytes, b->bytes, sizeof a->bytes) == 0;
}

/* ---- The list, under its lock ---------------------------------------------------------------- */

static struct ph_allowed *find(const struct ph_keys *keys, const struct ph_key *key)
{
    for (size_t i = 0; i < keys->list.count; i++)
        if (is_same(&keys->list.all[i].key, key))
            return &keys->list.all[i];
    return NULL;
}

void ph_key_list_add(struct ph_key_list *list, const struct ph_allowed *allowed)
{
    if (list->count == list->room) {
        list->room = list->room ? 2 * list->room : 16;
        list->all = ph_realloc(list->all, list->room * sizeof *list->all);
    }
    size_t at = list->count++;
    while (at && strcmp(list->all[at - 1].name, allowed->name) > 0) {
        list->all[at] = list->all[at - 1];
        at--;
    }
    list->all[at] = *allowed;
}

void ph_key_list_unite(struct ph_key_list *list, const struct ph_allowed *allowed)
{
    struct ph_allowed added = *allowed;
    bool has = false;
    for (size_t i = 0; i < list->count; i++) {
        struct ph_allowed *known = &list->all[i];
        if (!is_same(&known->key, &added.key))
            continue;
        known->unsaved |= added.unsaved && added.revoked && !known->revoked;
        known->revoked = added.revoked = known->revoked || added.revoked;
        has |= strcmp(known->name, added.name) == 0;
    }
    if (!has)
        ph_key_list_add(list, &added);
}

/* Under each name that the key has here: another node may know it by another one. */
static int revoke_known(struct ph_keys *keys, const struct ph_key *key)
{
    int changed = 0;
    for (size_t i = 0; i < keys->list.count; i++) {
        struct ph_allowed *known = &keys->list.all[i];
        if (known->revoked || !is_same(&known->key, key))
            continue;
        known->revoked = known->unsaved = true;
        changed = 1;
    }
    keys->version += (unsigned)changed;
    return changed;
}

/* Revoking wins over allowing, whichever comes first: see keys.h. */
static int set_locked(struct ph_keys *keys, const struct ph_allowed *wanted, struct ph_error *error)
{
    struct ph_allowed *known = find(keys, &wanted->key);
    if (known && wanted->revoked)
        return revoke_known(keys, &wanted->key);
    if (known && strcmp(known->name, wanted->name) != 0)
        return ph_error_set(error, PH_EREFUSED, "that key is the one of '%s' already", known->name);
    if (known && known->revoked)
        return ph_error_set(error, PH_EREFUSED,
                            "that key of '%s' was revoked for good: give the node a new one",
                            known->name);
    if (known)
        return 0;
    if (keys->list.count >= PH_KEYS_MAX)
        return ph_error_set(error, PH_ELIMIT, "there are %d keys already", PH_KEYS_MAX);
    keys->version++;
    struct ph_allowed added = *wanted;
    added.unsaved = true;
    ph_key_list_add(&keys->list, &added);
    return 1;
}

/* ---- For any thread -------------------------------------------------------------------------- */

int ph_keys_set(struct ph_keys *keys, const char *name, const struct ph_key *key, bool revoked,
                struct ph_error *error)
{
    struct ph_allowed wanted = {.key = *key, .revoked = revoked};
    if (!ph_name_is_valid(name))
        return ph_error_set(error, PH_EUSAGE, "'%s' is no name of a node", name);
    memcpy(wanted.name, name, strlen(name));
    pthread_mutex_lock(&keys->lock);
    int rc = set_locked(keys, &wanted, error);
    pthread_mutex_unlock(&keys->lock);
    return rc;
}

bool ph_keys_name_of(struct ph_keys *keys, const struct ph_key *key, char name[PH_NAME_MAX + 1])
{
    pthread_mutex_lock(&keys->lock);
    const struct ph_allowed *allowed = find(keys, key);
    bool may = allowed && !allowed->revoked;
    if (may)
        memcpy(name, allowed->name, sizeof allowed->name);
    pthread_mutex_unlock(&keys->lock);
    return may;
}

bool ph_keys_candidate(struct ph_keys *keys, const char *name, unsigned turn, struct ph_key *key)
{
    bool found = false;
    pthread_mutex_lock(&keys->lock);
    for (int others = 0; others < 2 && !found; others++) {
        for (size_t i = 0; i < keys->list.count && !found; i++) {
            const struct ph_allowed *allowed = &keys->list.all[i];
            bool named = strcmp(allowed->name, name) == 0;
            if (allowed->revoked || named == (bool)others || is_same(&allowed->key, &keys->open))
                continue;
            found = turn-- == 0;
            if (found)
                *key = allowed->key;
        }
    }
    pthread_mutex_unlock(&keys->lock);
    return found;
}

void ph_keys_own(const struct ph_keys *keys, struct ph_key *secret, struct ph_key *open)
{
    *secret = keys->secret;
    *open = keys->open;
}

void ph_keys_each(struct ph_keys *keys,
                  void (*fn)(void *arg, const char *name, const struct ph_key *, bool revoked),
                  void *arg)
{
    pthread_mutex_lock(&keys->lock);
    for (size_t i = 0; i < keys->list.count; i++)
        fn(arg, keys->list.all[i].name, &keys->list.all[i].key, keys->list.all[i].revoked);
    pthread_mutex_unlock(&keys->lock);
}

uint64_t ph_keys_version(struct ph_keys *keys)
{
    pthread_mutex_lock(&keys->lock);
    uint64_t version = keys->version;
    pthread_mutex_unlock(&keys->lock);
    return version;
}

/* ---- Exchange -------------------------------------------------------------------------------- */

void ph_keys_pack(struct ph_keys *keys, struct ph_text *out)
{
    pthread_mutex_lock(&keys->lock);
    ph_pack_array(out, (uint32_t)keys->list.count);
    for (size_t i = 0; i < keys->list.count; i++) {
        const struct ph_allowed *allowed = &keys->list.all[i];
        ph_pack_array(out, 3);
        ph_pack_str(out, allowed->name, strlen(allowed->name));
        ph_pack_bin(out, allowed->key.bytes, sizeof allowed->key.bytes);
        ph_pack_bool(out, allowed->revoked);
    }
    pthread_mutex_unlock(&keys->lock);
}

static bool unpack_one(struct ph_unpack *in, struct ph_allowed *allowed)
{
    size_t length;
    if (ph_unpack_array(in, 3) != 3)
        ph_unpack_fail(in);
    ph_unpack_name(in, allowed->name, sizeof allowed->name);
    const void *bytes = ph_unpack_bin(in, PH_KEY_BYTES, &length);
    allowed->revoked = ph_unpack_bool(in);
    if (in->broken || length != PH_KEY_BYTES || !ph_name_is_valid(allowed->name)) {
        ph_unpack_fail(in);
        return false;
    }
    memcpy(allowed->key.bytes, bytes, length);
    return true;
}

int ph_keys_merge(struct ph_keys *keys, const void *bytes, size_t length)
{
    struct ph_unpack in;
    struct ph_error ignored;
    int news = 0;
    ph_unpack_init(&in, bytes, length);
    uint32_t count = ph_unpack_array(&in, PH_KEYS_MAX);
    pthread_mutex_lock(&keys->lock);
    for (uint32_t i = 0; i < count; i++) {
        struct ph_allowed allowed = {0};
        if (!unpack_one(&in, &allowed))
            break;
        news |= set_locked(keys, &allowed, &ignored) == 1; /* what is refused here stays so */
    }
    pthread_mutex_unlock(&keys->lock);
    return ph_unpack_end(&in) != 0 ? PH_EUSAGE : news;
}
