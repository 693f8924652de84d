/* The chunks of the history. Sequence numbers, times and causes are stored relative to the chunk,
 * because a large hub writes a record for every child that it starts. */
#include "engine/hub/history.h"

#include <stdatomic.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "engine/base/rcu.h"
#include "engine/base/supply.h"
#include "engine/base/text.h"

enum { TEXT_MAX = 4000, NAME_MAX_BYTES = 255, CUSTOM = 0x8000 };

/* A record in a chunk: 13 bytes, then three texts (type, id, text), each with a NUL. Its sequence
 * number follows from its place in the chunk. */
struct entry {
    uint32_t now_delta;   /* ms since the chunk's first_ms */
    uint32_t cause_delta; /* distance to the record of the cause; 0: no cause */
    uint16_t text_length; /* and the bit CUSTOM */
    uint8_t type_length, id_length, priority;
    char texts[];
};

struct chunk {
    _Atomic(struct chunk *) next; /* set once, when this chunk is full */
    uint64_t first_seq;           /* constant */
    uint64_t first_ms;            /* constant; no record is older */
    atomic_size_t committed;      /* number of bytes that readers may read */
    _Alignas(4) char bytes[];
};

enum { CHUNK_CAPACITY = PH_HISTORY_CHUNK_BYTES - offsetof(struct chunk, bytes) };

_Static_assert(sizeof(struct entry) + TEXT_MAX + 2 * NAME_MAX_BYTES + 8 <= CHUNK_CAPACITY,
               "every record fits an empty chunk");

struct ph_history {
    /* Writer only. */
    struct chunk *newest;
    unsigned chunk_count;
    /* Writer writes, any thread reads. */
    _Atomic(struct chunk *) oldest;
    _Atomic uint64_t last;
};

/* `fresh`: the history grows. Later chunks use the memory of earlier ones. */
static struct chunk *create_chunk(uint64_t first_seq, uint64_t first_ms, bool fresh)
{
    struct chunk *chunk = fresh ? ph_supply_take(PH_CACHE_LINE, PH_HISTORY_CHUNK_BYTES)
                                : ph_alloc_raw(PH_HISTORY_CHUNK_BYTES);
    atomic_init(&chunk->next, NULL);
    atomic_init(&chunk->committed, 0);
    chunk->first_seq = first_seq;
    chunk->first_ms = first_ms;
    return chunk;
}

struct ph_history *ph_history_create(void)
{
    struct ph_history *history = ph_alloc(sizeof *history);
    history->newest = create_chunk(1, 0, false);
    history->chunk_count = 1;
    atomic_init(&history->last, 0);
    atomic_init(&history->oldest, history->newest);
    return history;
}

void ph_history_destroy(struct ph_history *history)
{
    if (!history)
        return;
    struct chunk *chunk = ph_rcu_load(&history->oldest);
    while (chunk) {
        struct chunk *next = ph_rcu_load(&chunk->next);
        ph_free(chunk);
        chunk = next;
    }
    ph_free(history);
}

/* Starts a new chunk, and removes the oldest one if there are enough. */
static __attribute__((noinline)) void turn_over(struct ph_history *history, uint64_t now_ms)
{
    bool grows = history->chunk_count < PH_HISTORY_CHUNKS;
    struct chunk *chunk = create_chunk(ph_history_last(history) + 1, now_ms, grows);
    ph_rcu_publish(&history->newest->next, chunk); /* pairs with the load in ph_history_each_rcu */
    history->newest = chunk;
    if (grows) {
        history->chunk_count++;
        return;
    }
    struct chunk *oldest = ph_rcu_load(&history->oldest);
    ph_rcu_publish(&history->oldest, ph_rcu_load(&oldest->next));
    ph_rcu_free(oldest);
}

static inline size_t kept_length(const char *text, size_t most)
{
    size_t length = text && *text ? strlen(text) : 0;
    return length <= most ? length : ph_utf8_cut(text, most);
}

static inline __attribute__((always_inline)) char *put_text(char *at, const char *text,
                                                            size_t length)
{
    if (length)
        ph_copy_short(at, text, length);
    at[length] = '\0';
    return at + length + 1;
}

static size_t entry_bytes(size_t lengths)
{
    size_t bytes = offsetof(struct entry, texts) + lengths + 3;
    return (bytes + 3) / 4 * 4;
}

struct ph_record_sizes ph_record_measure(const struct ph_record *record)
{
    return (struct ph_record_sizes){
        .type = (uint8_t)kept_length(record->type, NAME_MAX_BYTES),
        .id = (uint8_t)kept_length(record->id, NAME_MAX_BYTES),
        .text = (uint32_t)kept_length(record->text, TEXT_MAX),
    };
}

uint64_t ph_history_append_sized(struct ph_history *history, const struct ph_record *record,
                                 struct ph_record_sizes sizes)
{
    size_t type_length = sizes.type, id_length = sizes.id;
    size_t text_length = sizes.text <= TEXT_MAX ? sizes.text : ph_utf8_cut(record->text, TEXT_MAX);
    size_t bytes = entry_bytes(type_length + id_length + text_length);
    size_t used = atomic_load_explicit(&history->newest->committed, memory_order_relaxed);
    /* A time before that of the chunk wraps around, so it does not fit 32 bits either. */
    if (used + bytes > CHUNK_CAPACITY || record->now_ms - history->newest->first_ms > UINT32_MAX) {
        turn_over(history, record->now_ms);
        used = 0;
    }
    struct chunk *chunk = history->newest;
    struct entry *entry = (void *)(chunk->bytes + used);
    uint64_t seq = ph_history_last(history) + 1;
    uint64_t back = record->cause && record->cause < seq ? seq - record->cause : 0;
    entry->now_delta = (uint32_t)(record->now_ms - chunk->first_ms);
    entry->cause_delta = back <= UINT32_MAX ? (uint32_t)back : 0;
    entry->text_length = (uint16_t)(text_length | (record->custom ? CUSTOM : 0));
    entry->type_length = (uint8_t)type_length;
    entry->id_length = (uint8_t)id_length;
    entry->priority = record->priority;
    char *at = put_text(entry->texts, record->type, type_length);
    at = put_text(at, record->id, id_length);
    put_text(at, record->text, text_length);
    /* release: pairs with the acquire in each_of, so that readers see the complete entry. */
    atomic_store_explicit(&chunk->committed, used + bytes, memory_order_release);
    /* release: pairs with ph_history_last, so that a thread that knows the number finds the
     * record. */
    atomic_store_explicit(&history->last, seq, memory_order_release);
    return seq;
}

uint64_t ph_history_append(struct ph_history *history, const struct ph_record *record)
{
    return ph_history_append_sized(history, record, ph_record_measure(record));
}

uint64_t ph_history_last(const struct ph_history *history)
{
    return atomic_load_explicit(&history->last, memory_order_acquire); /* pairs with append */
}

struct visit {
    uint64_t after;
    bool (*fn)(void *arg, const struct ph_record *);
    void *arg;
};

/* Calls the reader's function for the records of one chunk. Returns false if it wants no more. */
static bool each_of(const struct chunk *chunk, const struct visit *visit)
{
    /* acquire: pairs with the release in ph_history_append_sized. */
    size_t end = atomic_load_explicit(&chunk->committed, memory_order_acquire);
    uint64_t seq = chunk->first_seq;
    for (size_t at = 0; at < end; seq++) {
        const struct entry *entry = (const void *)(chunk->bytes + at);
        size_t text_length = entry->text_length & (CUSTOM - 1u);
        at += entry_bytes(text_length + entry->type_length + entry->id_length);
        if (seq <= visit->after)
            continue;
        const char *id = entry->texts + entry->type_length + 1;
        struct ph_record record = {
            .seq = seq,
            .cause = entry->cause_delta ? seq - entry->cause_delta : 0,
            .now_ms = chunk->first_ms + entry->now_delta,
            .priority = entry->priority,
            .custom = entry->text_length & CUSTOM,
            .type = entry->texts,
            .id = id,
            .text = id + entry->id_length + 1,
        };
        if (!visit->fn(visit->arg, &record))
            return false;
    }
    return true;
}

uint64_t ph_history_each_rcu(const struct ph_history *history, uint64_t after,
                             bool (*fn)(void *arg, const struct ph_record *), void *arg)
{
    const struct visit visit = {.after = after, .fn = fn, .arg = arg};
    const struct chunk *chunk = ph_rcu_load(&history->oldest);
    uint64_t oldest_seq = chunk->first_seq;
    while (chunk) {
        /* Read before the chunk's bytes: if there is a next chunk, this one is complete. */
        const struct chunk *next = ph_rcu_load(&chunk->next);
        bool skip = next && next->first_seq - 1 <= after;
        if (!skip && !each_of(chunk, &visit))
            break;
        chunk = next;
    }
    return oldest_seq;
}
