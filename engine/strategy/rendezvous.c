/* Scores are computed for all nodes in one loop, which compilers turn into vector instructions. See
 * rendezvous.h. */
#include "engine/strategy/rendezvous.h"

#include <stdbool.h>

#define XXH_INLINE_ALL /* the call would cost as much as the hash of a short id */
#include <xxhash.h>

#include "engine/base/base.h"

/* A key contains the score of a node above its inverted index. So the keys of one list
 * are never equal, and the greatest one identifies its node. Signed, because every vector unit can
 * compare signed integers. */
enum { INDEX_BITS = PH_LARGE ? 11 : 9, INDEX_MASK = (1 << INDEX_BITS) - 1, NO_KEY = INT32_MIN };

_Static_assert(PH_OWNERS_MAX < 1 << INDEX_BITS, "an index fits a key, and no key is NO_KEY");

__attribute__((flatten)) uint64_t ph_name_hash(const char *text, size_t length)
{
    uint64_t hash = XXH3_64bits_withSeed(text, length, UINT64_C(0x70726f636875620a));
    return hash ? hash : 1;
}

/* ---- The list -------------------------------------------------------------------------------- */

static uint32_t weight_of(const uint32_t *weights, uint32_t place)
{
    return weights ? weights[place] : 1;
}

void ph_owners_init(struct ph_owners *owners, const uint64_t *hashes, const uint32_t *weights,
                    uint32_t count, uint32_t *order)
{
    uint32_t places[PH_OWNERS_MAX];
    ph_assert(count <= PH_OWNERS_MAX);
    for (uint32_t i = 0; i < count; i++) { /* insertion sort: the list is short and often sorted */
        uint32_t at = i;
        for (; at && hashes[places[at - 1]] > hashes[i]; at--)
            places[at] = places[at - 1];
        places[at] = i;
    }
    owners->count = count;
    owners->weighted = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint64_t hash = hashes[places[i]];
        owners->nodes[i] = hash;
        owners->halves[0][i] = (uint32_t)hash;
        owners->halves[1][i] = (uint32_t)(hash >> 32);
        owners->weights[i] = weight_of(weights, places[i]);
        /* The fast path ignores weights, so it must not be used if all are 0. */
        if (owners->weights[i] != owners->weights[0] || !owners->weights[i])
            owners->weighted = 1;
        if (order)
            order[i] = places[i];
    }
}

/* ---- Scores ---------------------------------------------------------------------------------- */

/* The finaliser of MurmurHash3 (A. Appleby), with the second word added between its steps; both
 * hashes are well mixed already. 32 bits wide, so that a vector unit computes four or eight nodes
 * at a time. */
static inline __attribute__((always_inline)) void
make_lanes(const struct ph_owners *owners, uint64_t id_hash, int32_t *restrict keys)
{
    const uint32_t low = (uint32_t)id_hash, high = (uint32_t)(id_hash >> 32);
    for (uint32_t i = 0; i < owners->count; i++) {
        uint32_t x = (owners->halves[0][i] ^ low) * UINT32_C(0x85ebca6b);
        x ^= x >> 16;
        x = (x ^ owners->halves[1][i] ^ high) * UINT32_C(0xc2b2ae35);
        x ^= x >> 15;
        x *= UINT32_C(0x9e3779b1);
        keys[i] = (int32_t)((x & ~(uint32_t)INDEX_MASK) | (INDEX_MASK - i));
    }
}

static inline __attribute__((always_inline)) int32_t greatest_lane(const int32_t *keys,
                                                                   uint32_t count)
{
    int32_t best = NO_KEY;
    for (uint32_t i = 0; i < count; i++)
        best = keys[i] > best ? keys[i] : best;
    return best;
}

/* The same functions compiled for AVX2, which most x86-64 machines have: six times as fast with 200
 * nodes. Chosen at each call, which costs one load. An ifunc would be resolved before a sanitizer
 * is ready. */
#ifdef __x86_64__
__attribute__((target("avx2"))) static void make_keys_wide(const struct ph_owners *owners,
                                                           uint64_t id_hash, int32_t *restrict keys)
{
    make_lanes(owners, id_hash, keys);
}

__attribute__((target("avx2"))) static int32_t greatest_wide(const int32_t *keys, uint32_t count)
{
    return greatest_lane(keys, count);
}

static bool is_wide(void)
{
    return __builtin_cpu_supports("avx2");
}
#else
#define make_keys_wide make_lanes
#define greatest_wide greatest_lane

static bool is_wide(void)
{
    return false;
}
#endif

static void make_keys(const struct ph_owners *owners, uint64_t id_hash, int32_t *restrict keys)
{
    if (is_wide())
        make_keys_wide(owners, id_hash, keys);
    else
        make_lanes(owners, id_hash, keys);
}

static int32_t greatest(const int32_t *keys, uint32_t count)
{
    return is_wide() ? greatest_wide(keys, count) : greatest_lane(keys, count);
}

static uint32_t index_of(int32_t key)
{
    return INDEX_MASK - ((uint32_t)key & INDEX_MASK);
}

/* -log2(u) in units of 2^-27, where u in (0, 1) is the score of the key. Uses a polynomial for
 * -log2(1 - t) / t with an error below 2e-5. It falls strictly with the score and is the same on
 * every machine. */
static uint32_t distance_of(int32_t key)
{
    static const int64_t factors[] = {
        1549082005, 775251522, 492841451, 602604139, -460928030, 1313536134,
    };
    uint32_t score = ((uint32_t)key ^ UINT32_C(0x80000000)) >> INDEX_BITS;
    uint32_t u = (2 * score + 1) << (INDEX_BITS - 1); /* in units of 2^-32 */
    uint32_t halvings = (uint32_t)__builtin_clz(u);
    int64_t t = (INT64_C(1) << 32) - ((int64_t)u << halvings);
    int64_t sum = factors[PH_COUNT_OF(factors) - 1];
    for (size_t i = PH_COUNT_OF(factors) - 1; i > 0; i--)
        sum = factors[i - 1] + (sum * t) / (INT64_C(1) << 32);
    return (halvings << 27) + (uint32_t)((sum * t) >> 35);
}

/* A node in a weighted election. The lowest value of -log(u) / weight wins. */
struct runner {
    uint32_t distance, weight;
    int32_t key;
};

static struct runner runner_of(const struct ph_owners *owners, const int32_t *keys, uint32_t node)
{
    return (struct runner){
        .distance = distance_of(keys[node]),
        .weight = owners->weights[node],
        .key = keys[node],
    };
}

/* Does `a` win against `b`? Compares products instead of quotients, without rounding, so the order
 * is total. */
static bool beats(const struct runner *a, const struct runner *b)
{
    if (!a->weight || !b->weight)
        return a->weight;
    uint64_t left = (uint64_t)a->distance * b->weight, right = (uint64_t)b->distance * a->weight;
    return left != right ? left < right : a->key > b->key;
}

/* The best node whose key is still set; `count` if none has a weight. */
static uint32_t best_weighted(const struct ph_owners *owners, const int32_t *keys)
{
    uint32_t found = owners->count;
    struct runner best = {.key = NO_KEY};
    for (uint32_t i = 0; i < owners->count; i++) {
        if (keys[i] <= best.key && owners->weights[i] <= best.weight)
            continue; /* skips the logarithm for nearly all nodes */
        if (keys[i] == NO_KEY || !owners->weights[i])
            continue;
        struct runner runner = runner_of(owners, keys, i);
        if (beats(&runner, &best)) {
            best = runner;
            found = i;
        }
    }
    return found;
}

/* ---- Owners ---------------------------------------------------------------------------------- */

static uint32_t best_of(const struct ph_owners *owners, const int32_t *keys)
{
    if (owners->weighted)
        return best_weighted(owners, keys);
    return index_of(greatest(keys, owners->count));
}

uint32_t ph_owner_of(const struct ph_owners *owners, uint64_t id_hash)
{
    int32_t keys[PH_OWNERS_MAX];
    if (!owners->count || (owners->count == 1 && !owners->weighted))
        return 0;
    make_keys(owners, id_hash, keys);
    return best_of(owners, keys);
}

uint32_t ph_owner_pinned(const struct ph_owners *owners, uint64_t id_hash, uint64_t pin)
{
    uint32_t pinned = ph_owners_find_pin(owners, pin);
    return pinned < owners->count ? pinned : ph_owner_of(owners, id_hash);
}

static bool is_among(uint64_t node, const uint64_t *nodes, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++)
        if (nodes[i] == node)
            return true;
    return false;
}

uint32_t ph_owner_among(const struct ph_owners *owners, uint64_t id_hash, const bool *among)
{
    int32_t keys[PH_OWNERS_MAX];
    uint32_t left = owners->count;
    make_keys(owners, id_hash, keys);
    for (uint32_t i = 0; i < owners->count; i++) {
        if (among[i])
            continue;
        keys[i] = NO_KEY;
        left--;
    }
    return left ? best_of(owners, keys) : owners->count;
}

uint32_t ph_owner_but(const struct ph_owners *owners, uint64_t id_hash, const uint64_t *but,
                      uint32_t but_count)
{
    bool among[PH_OWNERS_MAX];
    for (uint32_t i = 0; i < owners->count; i++)
        among[i] = !is_among(owners->nodes[i], but, but_count);
    return ph_owner_among(owners, id_hash, among);
}

uint32_t ph_owners_of(const struct ph_owners *owners, uint64_t id_hash, uint32_t factor,
                      uint32_t *out)
{
    int32_t keys[PH_OWNERS_MAX];
    uint32_t found = 0, limit = factor < owners->count ? factor : owners->count;
    make_keys(owners, id_hash, keys);
    for (; found < limit; found++) {
        uint32_t best = best_of(owners, keys);
        if (best == owners->count)
            break;
        out[found] = best;
        keys[best] = NO_KEY;
    }
    return found;
}
