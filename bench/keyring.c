#include "bench/keyring.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "ipc/link/keys.h"

enum { PATH_BYTES = 160 };

static struct ph_keys *open_keys(const struct ph_keyring *ring, const struct ph_bench_setup *setup,
                                 const char *name)
{
    char path[PATH_BYTES];
    struct ph_keys *keys = NULL;
    struct ph_error error = {0};
    snprintf(path, sizeof path, "%s/%s", ring->directory, name);
    ph_bench_check(setup, ph_keys_open(path, name, &keys, &error), &error);
    return keys;
}

static void make_pair(const struct ph_keyring *ring, const struct ph_bench_setup *setup,
                      const char *name, struct ph_key *open)
{
    char path[PATH_BYTES];
    struct ph_key secret;
    struct ph_error error = {0};
    snprintf(path, sizeof path, "%s/%s", ring->directory, name);
    ph_bench_check(setup, ph_keys_generate(path, NULL, &error), &error);
    struct ph_keys *keys = open_keys(ring, setup, name);
    ph_keys_own(keys, &secret, open);
    ph_keys_close(keys);
}

void ph_keyring_make(struct ph_keyring *ring, const struct ph_bench_setup *setup,
                     const char *const *names, size_t count)
{
    struct ph_key open[PH_KEYRING_NODES_MAX];
    struct ph_error error = {0};
    *ring = (struct ph_keyring){.directory = ""};
    ph_assert(count <= PH_KEYRING_NODES_MAX);
    if (!setup->keys)
        return;
    snprintf(ring->directory, sizeof ring->directory, "%s/keys.XXXXXX", setup->directory);
    if (!mkdtemp(ring->directory))
        ph_bench_fail(setup, -errno, "no directory for keys: %s", strerror(errno));
    for (size_t i = 0; i < count; i++)
        make_pair(ring, setup, names[i], &open[i]);
    for (size_t i = 0; i < count; i++) {
        struct ph_keys *keys = open_keys(ring, setup, names[i]);
        for (size_t other = 0; other < count; other++) {
            int rc = ph_keys_set(keys, names[other], &open[other], false, &error);
            ph_bench_check(setup, rc < 0 ? rc : 0, &error);
        }
        ph_bench_check(setup, ph_keys_save(keys, &error), &error);
        ph_keys_close(keys);
    }
}

struct ph_keys *ph_keyring_open(const struct ph_keyring *ring, const struct ph_bench_setup *setup,
                                const char *name)
{
    return ring->directory[0] ? open_keys(ring, setup, name) : NULL;
}

void ph_keyring_remove(const struct ph_keyring *ring)
{
    if (ring->directory[0])
        ph_scratch_remove(ring->directory);
}
