/*
 * The order in which a job comes to its children. It stops each one before those that it needs
 * (`after=`). It starts each one after them, because an id that is not wanted yet holds nobody up.
 *
 * A child that no other one of the job needs has rank 0, and every other has a higher rank than all
 * that need it. A stop goes up the ranks, and the others go down. A stop and a rolling restart
 * pause after each. Sorting takes five passes of linear cost, which can be interrupted after any
 * id:
 *
 *   read    builds the graph of the dependencies
 *   search  puts it into topological order, by a depth-first search
 *   rank    gives out the ranks in that order
 *   count   adds up the ids of each rank, and their bytes
 *   place   copies each id, and its spec, to its new place
 *
 * Two nodes may have accepted one half of a circle each. The search then disregards one edge of the
 * circle, and no other.
 */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/id_map.h"
#include "engine/hub/after.h"
#include "engine/hub/child_watch.h"
#include "engine/hub/hub.h"
#include "engine/spec/specs.h"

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
};

enum pass { READ, SEARCH, RANK, COUNT, PLACE, SORTED };

struct ph_sorting {
    enum pass pass;
    size_t cursor, index; /* in the job's ids; in its specs */
    struct ph_id_map *vertices;
    struct vertex *unsearched, *searching; /* the rest of those that were read; the present one */
    struct vertex *unranked;               /* in topological order */
    uint32_t top_rank;
    size_t *places;         /* for each rank: its bytes, then where its next id goes */
    size_t *indexes;        /* the same for its specs */
    char *bytes;            /* of the sorted ids */
    struct ph_specs *specs; /* the job's, sorted; without references of their own */
};

static bool stops(const struct ph_job *job)
{
    return job->verb == PH_EVENT_STOP || job->verb == PH_EVENT_SHUTDOWN;
}

/* The list with a spec for each id, or NULL. A rollback stops other ids than the list is for. */
static struct ph_specs *specs_of(const struct ph_job *job)
{
    return stops(job) ? NULL : job->specs;
}

/* ---- The graph ------------------------------------------------------------------------------- */

static struct vertex *make_vertex(struct ph_sorting *sorting, const char *id, size_t length)
{
    size_t before = ph_id_map_count(sorting->vertices);
    struct vertex *vertex = ph_id_map_make(sorting->vertices, id, length);
    if (ph_id_map_count(sorting->vertices) > before) {
        vertex->next_read = sorting->unsearched;
        sorting->unsearched = vertex;
    }
    return vertex;
}

static void add_edge(struct ph_sorting *sorting, struct vertex *from, struct vertex *needed)
{
    struct edge *edge = ph_id_map_take(sorting->vertices, sizeof *edge);
    *edge = (struct edge){.next = from->edges, .needed = needed};
    from->edges = from->unsearched = edge;
}

static uint32_t rank_of(const struct ph_sorting *sorting, const char *id, size_t length)
{
    const struct vertex *vertex = ph_id_map_find(sorting->vertices, id, length);
    return vertex ? vertex->rank : 0;
}

/* ---- The passes ------------------------------------------------------------------------------ */

/* The spec that the child has, or will get from the job; NULL: none. */
static const struct ph_spec *spec_of(struct ph_hub *hub, const struct ph_job *job, size_t index,
                                     const char *id, size_t length)
{
    enum ph_state state;
    const struct ph_spec *listed = specs_of(job) ? job->specs->list[index] : NULL;
    if (job->verb == PH_EVENT_START && !job->known)
        return listed;
    const struct ph_spec *wanted = ph_after_find(hub, id, length, &state);
    if (wanted || stops(job))
        return wanted;
    const struct ph_child *past = ph_past_find(hub, id, length);
    return past ? ph_spec_asked(ph_child_spec_rcu(past)) : listed;
}

/* Each function does one piece, and returns its work, or 0 at the end of its pass. */

static size_t read_one(struct ph_hub *hub, struct ph_job *job, struct ph_sorting *sorting)
{
    size_t length, work = WORK_TO_ADD;
    const char *id = ph_ids_next(&job->ids, &sorting->cursor, &length);
    if (!id)
        return 0;
    const struct ph_spec *spec = spec_of(hub, job, sorting->index++, id, length);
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

/* Counts an id, and copies it if it has a place already. */
static size_t deal_one(const struct ph_job *job, struct ph_sorting *sorting)
{
    size_t from = sorting->cursor, length;
    const char *id = ph_ids_next(&job->ids, &sorting->cursor, &length);
    if (!id)
        return 0;
    uint32_t rank = rank_of(sorting, id, length);
    if (sorting->bytes)
        memcpy(sorting->bytes + sorting->places[rank], job->ids.bytes + from,
               sorting->cursor - from);
    if (sorting->specs)
        sorting->specs->list[sorting->indexes[rank]] = job->specs->list[sorting->index++];
    sorting->places[rank] += sorting->cursor - from;
    sorting->indexes[rank]++;
    return 1;
}

/* ---- Between the passes ---------------------------------------------------------------------- */

static size_t rank_at(const struct ph_job *job, const struct ph_sorting *sorting, size_t turn)
{
    return stops(job) ? turn : sorting->top_rank - turn;
}

/* Ids outside of the job have ranks too, so the highest ones may have no id. */
static void begin_places(const struct ph_job *job, struct ph_sorting *sorting)
{
    while (sorting->top_rank && !sorting->places[sorting->top_rank])
        sorting->top_rank--;
    for (size_t turn = 0, place = 0, index = 0; turn <= sorting->top_rank; turn++) {
        size_t rank = rank_at(job, sorting, turn);
        size_t bytes = sorting->places[rank], count = sorting->indexes[rank];
        sorting->places[rank] = place;
        sorting->indexes[rank] = index;
        place += bytes;
        index += count;
    }
    sorting->bytes = ph_alloc_raw(job->ids.length);
    if (!specs_of(job))
        return;
    sorting->specs = ph_alloc_raw(sizeof *job->specs + job->ids.count * sizeof(struct ph_spec *));
    *sorting->specs = *job->specs;
    sorting->specs->room = job->ids.count;
}

/* Each place has arrived at the end of its rank. */
static void set_pauses(struct ph_job *job, const struct ph_sorting *sorting)
{
    job->pause_count = (size_t)sorting->top_rank + 1;
    job->pauses = ph_alloc(job->pause_count * sizeof *job->pauses);
    for (size_t turn = 0; turn < job->pause_count; turn++)
        job->pauses[turn] = sorting->places[rank_at(job, sorting, turn)];
}

static void hand_over(struct ph_job *job, struct ph_sorting *sorting)
{
    ph_free(job->ids.bytes);
    job->ids.bytes = sorting->bytes;
    job->ids.capacity = job->ids.length;
    sorting->bytes = NULL;
    if (sorting->specs) {
        ph_free(job->specs);
        job->specs = sorting->specs;
        sorting->specs = NULL;
    }
    if (stops(job) || job->at_a_time)
        set_pauses(job, sorting);
}

static void end_pass(struct ph_job *job, struct ph_sorting *sorting)
{
    if (sorting->pass == RANK) {
        sorting->places = ph_alloc(((size_t)sorting->top_rank + 1) * sizeof *sorting->places);
        sorting->indexes = ph_alloc(((size_t)sorting->top_rank + 1) * sizeof *sorting->indexes);
    } else if (sorting->pass == COUNT) {
        begin_places(job, sorting);
    } else if (sorting->pass == PLACE) {
        hand_over(job, sorting);
    }
    bool all_alike = sorting->pass >= RANK && sorting->top_rank == 0;
    sorting->pass = all_alike ? SORTED : sorting->pass + 1;
    sorting->cursor = sorting->index = 0;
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

/* Children that get one spec cannot need each other. */
static bool may_have_order(struct ph_hub *hub, const struct ph_job *job)
{
    bool begins = job->verb == PH_EVENT_RESTART || job->known;
    return specs_of(job) ||
           ((stops(job) || begins) && (hub->after.used || hub->watch->orders(hub)));
}

void ph_after_sort(struct ph_hub *hub, struct ph_job *job)
{
    if (job->ids.count < 2 || !may_have_order(hub, job))
        return;
    job->sorting = ph_alloc(sizeof *job->sorting);
    job->sorting->vertices =
        ph_id_map_create(ph_registry_table(hub->registry)->secret, sizeof(struct vertex));
    job->chore = sort_more;
    sort_more(hub, job);
}

void ph_after_end_sort(struct ph_job *job)
{
    struct ph_sorting *sorting = job->sorting;
    if (!sorting)
        return;
    ph_id_map_destroy(sorting->vertices);
    ph_free(sorting->places);
    ph_free(sorting->indexes);
    ph_free(sorting->bytes);
    ph_free(sorting->specs);
    ph_free(sorting);
    job->sorting = NULL;
    job->chore = NULL;
}
