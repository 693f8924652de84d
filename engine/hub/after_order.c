/*
 * The order in which a job stops children: each one before those that it needs (`after=`).
 *
 * A child that no other one of the job needs has rank 0, and every other has a higher rank than all
 * that need it. The job's ids are sorted by rank, with a pause after each rank. That takes five
 * passes of linear cost, which can be interrupted after any id:
 *
 *   read    builds the graph of the dependencies
 *   search  puts it into topological order, by a depth-first search
 *   rank    gives out the ranks in that order
 *   count   adds up the bytes of the ids of each rank
 *   place   copies each id to its new place
 *
 * Two nodes may have accepted one half of a circle each. The search then disregards one edge of the
 * circle, and no other.
 */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/arena.h"
#include "engine/base/base.h"
#include "engine/base/table.h"
#include "engine/hub/after.h"
#include "engine/hub/child_watch.h"
#include "engine/hub/hub.h"
#include "engine/spec/spec.h"

enum {
    WORK_PER_STEP = 512, /* ids, vertices and edges that are looked at */
    WORK_TO_ADD = 4,     /* a new vertex needs fresh memory, and may split a segment of the table */
};

struct edge {
    struct edge *next;
    struct vertex *needed;
};

/* An id that needs another one, or is needed. */
struct vertex {
    struct vertex *next_read, *next_in_order;
    struct edge *edges;
    struct edge *unsearched; /* the rest of its edges */
    struct vertex *found_by; /* where the search returns to */
    uint32_t rank;
    bool found, ranked;
    uint8_t id_length; /* right before the id, as a table wants it */
    char id[];
};

enum pass { READ, SEARCH, RANK, COUNT, PLACE, SORTED };

struct ph_sorting {
    enum pass pass;
    size_t cursor; /* in the job's ids */
    struct ph_arena memory;
    struct ph_table vertices;
    struct vertex *unsearched, *searching; /* the rest of those that were read; the present one */
    struct vertex *unranked;               /* in topological order */
    uint32_t top_rank;
    size_t *places; /* for each rank: its bytes, then where its next id goes */
    char *bytes;    /* of the sorted ids */
};

/* ---- The graph ------------------------------------------------------------------------------- */

static struct vertex *vertex_at(char *key)
{
    return key ? (struct vertex *)(void *)(key - offsetof(struct vertex, id)) : NULL;
}

static struct vertex *make_vertex(struct ph_sorting *sorting, const char *id, size_t length)
{
    struct ph_table_place place = ph_table_seek(&sorting->vertices, id, length);
    if (place.key)
        return vertex_at(place.key);
    struct vertex *vertex = ph_arena_take(&sorting->memory, sizeof *vertex + length);
    vertex->id_length = (uint8_t)length;
    memcpy(vertex->id, id, length);
    vertex->next_read = sorting->unsearched;
    sorting->unsearched = vertex;
    ph_table_put(&sorting->vertices, place, vertex->id);
    return vertex;
}

static void add_edge(struct ph_sorting *sorting, struct vertex *from, struct vertex *needed)
{
    struct edge *edge = ph_arena_take(&sorting->memory, sizeof *edge);
    *edge = (struct edge){.next = from->edges, .needed = needed};
    from->edges = from->unsearched = edge;
}

static uint32_t rank_of(const struct ph_sorting *sorting, const char *id, size_t length)
{
    const struct vertex *vertex = vertex_at(ph_table_find_rcu(&sorting->vertices, id, length));
    return vertex ? vertex->rank : 0;
}

/* ---- The passes ------------------------------------------------------------------------------ */

/* Each function does one piece, and returns its work, or 0 at the end of its pass. */

static size_t read_one(struct ph_hub *hub, struct ph_job *job, struct ph_sorting *sorting)
{
    size_t length, work = WORK_TO_ADD;
    enum ph_state state;
    const char *id = ph_ids_next(&job->ids, &sorting->cursor, &length);
    if (!id)
        return 0;
    const struct ph_spec *spec = ph_after_find(hub, id, length, &state);
    if (!spec || !spec->after)
        return 1;
    struct vertex *vertex = make_vertex(sorting, id, length);
    for (const char *rest = spec->after; (id = ph_after_next(&rest, &length)); work += WORK_TO_ADD)
        add_edge(sorting, vertex, make_vertex(sorting, id, length));
    return work;
}

static void descend(struct ph_sorting *sorting, struct vertex *vertex)
{
    if (vertex->found)
        return;
    vertex->found = true;
    vertex->found_by = sorting->searching;
    sorting->searching = vertex;
}

static size_t search_one(struct ph_sorting *sorting)
{
    struct vertex *vertex = sorting->searching;
    if (vertex && vertex->unsearched) {
        descend(sorting, vertex->unsearched->needed);
        vertex->unsearched = vertex->unsearched->next;
    } else if (vertex) {
        vertex->next_in_order = sorting->unranked;
        sorting->unranked = vertex;
        sorting->searching = vertex->found_by;
    } else if (sorting->unsearched) {
        descend(sorting, sorting->unsearched);
        sorting->unsearched = sorting->unsearched->next_read;
    } else {
        return 0;
    }
    return 1;
}

static size_t rank_one(struct ph_sorting *sorting)
{
    struct vertex *vertex = sorting->unranked;
    size_t work = 1;
    if (!vertex)
        return 0;
    sorting->unranked = vertex->next_in_order;
    vertex->ranked = true;
    if (vertex->rank > sorting->top_rank)
        sorting->top_rank = vertex->rank;
    for (const struct edge *edge = vertex->edges; edge; edge = edge->next, work++) {
        if (!edge->needed->ranked && edge->needed->rank <= vertex->rank)
            edge->needed->rank = vertex->rank + 1;
    }
    return work;
}

/* Counts the bytes of an id, and copies them if they have a place already. */
static size_t deal_one(const struct ph_job *job, struct ph_sorting *sorting)
{
    size_t from = sorting->cursor, length;
    const char *id = ph_ids_next(&job->ids, &sorting->cursor, &length);
    if (!id)
        return 0;
    size_t *place = &sorting->places[rank_of(sorting, id, length)];
    if (sorting->bytes)
        memcpy(sorting->bytes + *place, job->ids.bytes + from, sorting->cursor - from);
    *place += sorting->cursor - from;
    return 1;
}

/* ---- Between the passes ---------------------------------------------------------------------- */

/* Ids outside of the job have ranks too, so the highest ones may have no id. */
static void begin_places(const struct ph_job *job, struct ph_sorting *sorting)
{
    while (sorting->top_rank && !sorting->places[sorting->top_rank])
        sorting->top_rank--;
    for (size_t rank = 0, place = 0; rank <= sorting->top_rank; rank++) {
        size_t bytes = sorting->places[rank];
        sorting->places[rank] = place;
        place += bytes;
    }
    sorting->bytes = ph_alloc_raw(job->ids.length);
}

/* Each place has arrived at the end of its rank. */
static void hand_over(struct ph_job *job, struct ph_sorting *sorting)
{
    ph_free(job->ids.bytes);
    job->ids.bytes = sorting->bytes;
    job->ids.capacity = job->ids.length;
    job->pauses = sorting->places;
    job->pause_count = (size_t)sorting->top_rank + 1;
    sorting->bytes = NULL;
    sorting->places = NULL;
}

static void end_pass(struct ph_job *job, struct ph_sorting *sorting)
{
    if (sorting->pass == RANK)
        sorting->places = ph_alloc(((size_t)sorting->top_rank + 1) * sizeof *sorting->places);
    else if (sorting->pass == COUNT)
        begin_places(job, sorting);
    else if (sorting->pass == PLACE)
        hand_over(job, sorting);
    bool all_alike = sorting->pass >= RANK && sorting->top_rank == 0;
    sorting->pass = all_alike ? SORTED : sorting->pass + 1;
    sorting->cursor = 0;
}

static size_t do_piece(struct ph_hub *hub, struct ph_job *job, struct ph_sorting *sorting)
{
    if (sorting->pass == READ)
        return read_one(hub, job, sorting);
    if (sorting->pass == SEARCH)
        return search_one(sorting);
    return sorting->pass == RANK ? rank_one(sorting) : deal_one(job, sorting);
}

static void sort_more(struct ph_hub *hub, struct ph_job *job)
{
    struct ph_sorting *sorting = job->sorting;
    for (size_t done = 0; done < ph_hub_slice(hub, WORK_PER_STEP) && sorting->pass != SORTED;) {
        size_t work = do_piece(hub, job, sorting);
        if (!work)
            end_pass(job, sorting);
        done += work;
    }
    if (sorting->pass == SORTED)
        ph_after_end_sort(job);
}

void ph_after_sort(struct ph_hub *hub, struct ph_job *job)
{
    if (job->ids.count < 2 || !(hub->after.used || hub->watch->orders(hub)))
        return;
    job->sorting = ph_alloc(sizeof *job->sorting);
    ph_table_init(&job->sorting->vertices, ph_registry_table(hub->registry)->secret);
    job->chore = sort_more;
    sort_more(hub, job);
}

void ph_after_end_sort(struct ph_job *job)
{
    struct ph_sorting *sorting = job->sorting;
    if (!sorting)
        return;
    ph_table_fini(&sorting->vertices);
    ph_arena_fini(&sorting->memory);
    ph_free(sorting->places);
    ph_free(sorting->bytes);
    ph_free(sorting);
    job->sorting = NULL;
    job->chore = NULL;
}
