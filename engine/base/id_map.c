/* Behind each record lie the length of its id and the id, as a table wants them. See id_map.h. */
#include "engine/base/id_map.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/arena.h"
#include "engine/base/base.h"
#include "engine/base/rcu.h"
#include "engine/base/table.h"
#include "engine/base/tsan.h"

struct ph_id_map {
    struct ph_table table;
    struct ph_arena memory;
    size_t id_at, count;
    struct rcu_head dropped;
};

struct ph_id_map *ph_id_map_create(uint64_t secret, size_t record_bytes)
{
    struct ph_id_map *map = ph_alloc(sizeof *map);
    ph_table_init(&map->table, secret);
    map->id_at = record_bytes + 1;
    return map;
}

static void free_dropped(struct rcu_head *head)
{
    ph_rcu_callback_begin();
    PH_TSAN_ACQUIRE(head);
    struct ph_id_map *map = ph_container_of(head, struct ph_id_map, dropped);
    ph_table_fini(&map->table);
    ph_arena_fini(&map->memory);
    ph_free(map);
    ph_rcu_callback_end();
}

void ph_id_map_destroy(struct ph_id_map *map)
{
    if (map)
        ph_rcu_call(&map->dropped, free_dropped);
}

size_t ph_id_map_count(const struct ph_id_map *map)
{
    return map->count;
}

void *ph_id_map_find(const struct ph_id_map *map, const char *id, size_t length)
{
    char *key = ph_table_find_rcu(&map->table, id, length);
    return key ? key - map->id_at : NULL;
}

void *ph_id_map_make(struct ph_id_map *map, const char *id, size_t length)
{
    struct ph_table_place place = ph_table_seek(&map->table, id, length);
    if (place.key)
        return place.key - map->id_at;
    char *record = ph_arena_take(&map->memory, map->id_at + length);
    record[map->id_at - 1] = (char)length;
    memcpy(record + map->id_at, id, length);
    ph_table_put(&map->table, place, record + map->id_at);
    map->count++;
    return record;
}

void *ph_id_map_take(struct ph_id_map *map, size_t bytes)
{
    return ph_arena_take(&map->memory, bytes);
}
