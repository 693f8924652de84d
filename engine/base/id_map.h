/*
 * Records of one size by id, which end together: what a job notes about its children. For one
 * thread at a time. No call copies or frees all records, which would not fit a step of a hub.
 */
#ifndef PH_ENGINE_BASE_ID_MAP_H
#define PH_ENGINE_BASE_ID_MAP_H

#include <stddef.h>
#include <stdint.h>

struct ph_id_map;

/* `secret`: that of table.h. */
struct ph_id_map *ph_id_map_create(uint64_t secret, size_t record_bytes);
/* NULL is fine. The work is left to liburcu's thread, since giving megabytes back to the system
 * takes longer than a step. */
void ph_id_map_destroy(struct ph_id_map *);

size_t ph_id_map_count(const struct ph_id_map *);
/* The record of that id, or NULL. */
void *ph_id_map_find(const struct ph_id_map *, const char *id, size_t length);
/* The same, but a zeroed one is made if there is none. An id has at most 255 bytes. */
void *ph_id_map_make(struct ph_id_map *, const char *id, size_t length)
    __attribute__((returns_nonnull));
/* Further memory that ends with the map, as from ph_arena_take. */
void *ph_id_map_take(struct ph_id_map *, size_t bytes) __attribute__((returns_nonnull));

#endif
