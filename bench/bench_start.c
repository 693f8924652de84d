/*
 * start: many children started and stopped by one request each, and what each of them holds.
 * memory: what they hold on linked nodes.
 *
 * The ceiling does what nobody can leave out: allocate 128 bytes a child and put it into the same
 * hash table, made large enough in advance; take it out and hand it to RCU in batches.
 */
#include <string.h>

#include <xxhash.h>

#include "bench/peers.h"
#include "bench/stage.h"
#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/rcu.h"
#include "engine/base/waiter.h"
#include <urcu/rculfhash.h>

enum { STARTED, STOPPED, BYTES };

static void measure_ours(const struct ph_bench_setup *setup, double *values)
{
    struct ph_stage stage;
    struct ph_op *op;
    ph_stage_open(&stage, setup, 0, NULL);
    struct ph_spec *spec = ph_stage_spec(setup, ph_stage_counter, NULL);
    struct ph_ids ids = ph_stage_ids(setup, setup->children);
    struct ph_ids same = ph_stage_ids(setup, setup->children);
    double before = ph_stage_resident_bytes();
    uint64_t start_ns = ph_now_ns();
    ph_stage_start(&stage, &ids, spec);
    values[STARTED] = (double)setup->children / ph_stage_since(start_ns);
    values[BYTES] = (ph_stage_resident_bytes() - before) / (double)setup->children;
    start_ns = ph_now_ns();
    ph_bench_check(setup, ph_stop(stage.hub, &same, &op), NULL);
    ph_stage_wait(&stage, op);
    values[STOPPED] = (double)setup->children / ph_stage_since(start_ns);
}

enum { HERE, ELSEWHERE };

/* All children run on one of two linked nodes. The other one only knows of them. */
static void measure_linked(const struct ph_bench_setup *setup, double *values)
{
    struct ph_peers peers;
    ph_peers_open(&peers, setup, 1, NULL);
    ph_peers_drain(&peers, "b", true);
    ph_peers_settle(&peers);
    const pid_t pids[] = {[HERE] = 0, [ELSEWHERE] = peers.others[0].pid};
    double before[] = {ph_peers_resident_bytes(pids[0]), ph_peers_resident_bytes(pids[1])};
    ph_stage_start_all(&peers.stage, setup->children, ph_stage_counter);
    ph_peers_settle(&peers);
    for (size_t i = 0; i < PH_COUNT_OF(pids); i++)
        values[i] = (ph_peers_resident_bytes(pids[i]) - before[i]) / (double)setup->children;
}

/* ---- The ceiling --------------------------------------------------------------------------- */

enum { RECORD_BYTES = 128, BATCH = 128 };

struct record {
    struct cds_lfht_node node;
    struct rcu_head rcu;
    struct record *next; /* of the same batch */
    uint8_t id_length;
    char id[PH_STAGE_ID_BYTES];
};

_Static_assert(sizeof(struct record) <= RECORD_BYTES, "a record fits");

static int matches(struct cds_lfht_node *node, const void *id)
{
    return strcmp(ph_container_of(node, struct record, node)->id, id) == 0;
}

static struct cds_lfht *create_table(uint64_t count)
{
    unsigned long buckets = 1;
    while (buckets < count)
        buckets *= 2;
    return cds_lfht_new_flavor(buckets, buckets, buckets, 0, &urcu_memb_flavor, NULL);
}

static int add_all(struct cds_lfht *table, const struct ph_ids *ids, struct record **records)
{
    size_t cursor = 0, length, count = 0;
    const char *id;
    while ((id = ph_ids_next(ids, &cursor, &length))) {
        struct record *record = ph_alloc(RECORD_BYTES);
        record->id_length = (uint8_t)length;
        memcpy(record->id, id, length + 1);
        unsigned long hash = (unsigned long)XXH3_64bits_withSeed(id, length, 1);
        ph_rcu_enter();
        struct cds_lfht_node *there = cds_lfht_add_unique(table, hash, matches, id, &record->node);
        ph_rcu_exit();
        if (there != &record->node)
            return PH_EEXISTS;
        records[count++] = record;
    }
    return 0;
}

static void free_batch(struct rcu_head *head)
{
    ph_rcu_callback_begin();
    struct record *record = ph_container_of(head, struct record, rcu);
    while (record) {
        struct record *next = record->next;
        ph_free(record);
        record = next;
    }
    ph_rcu_callback_end();
}

static void remove_all(struct cds_lfht *table, struct record **records, size_t count)
{
    struct record *batch = NULL;
    for (size_t i = 0; i < count; i++) {
        ph_rcu_enter();
        cds_lfht_del(table, &records[i]->node);
        ph_rcu_exit();
        records[i]->next = batch;
        batch = records[i];
        if (i % BATCH == BATCH - 1 || i + 1 == count) {
            ph_rcu_call(&batch->rcu, free_batch);
            batch = NULL;
        }
    }
}

static void measure_ceiling(const struct ph_bench_setup *setup, double *values)
{
    struct ph_ids ids = ph_stage_ids(setup, setup->children);
    struct record **records = ph_alloc(setup->children * sizeof *records);
    memset(records, 1, setup->children * sizeof *records); /* not part of what is measured */
    ph_rcu_join_thread();
    double before = ph_stage_resident_bytes();
    struct cds_lfht *table = create_table(setup->children);
    uint64_t start_ns = ph_now_ns();
    ph_bench_check(setup, add_all(table, &ids, records), NULL);
    values[STARTED] = (double)setup->children / ph_stage_since(start_ns);
    values[BYTES] = (ph_stage_resident_bytes() - before) / (double)setup->children;
    start_ns = ph_now_ns();
    remove_all(table, records, setup->children);
    values[STOPPED] = (double)setup->children / ph_stage_since(start_ns);
}

static void measure_linked_ceiling(const struct ph_bench_setup *setup, double *values)
{
    double all[BYTES + 1];
    measure_ceiling(setup, all);
    values[HERE] = values[ELSEWHERE] = all[BYTES];
}

#define START_FIGURES                                                   \
    {                                                                   \
        [STARTED] = {.name = "started", .unit = "children/s"},          \
        [STOPPED] = {.name = "stopped", .unit = "children/s"},          \
        [BYTES] = {.name = "bytes a child", .unit = "B", .cost = true}, \
    }

static const struct ph_bench_case cases[] = {
    {.figures = START_FIGURES,
     .ours = measure_ours,
     .ceiling = measure_ceiling,
     .children = 100000},
    {.figures = START_FIGURES,
     .ours = measure_ours,
     .ceiling = measure_ceiling,
     .children = 1000000},
};

static const struct ph_bench_case linked_cases[] = {
    {.figures = {[HERE] = {.name = "bytes a child, linked", .unit = "B", .cost = true},
                 [ELSEWHERE] = {.name = "bytes a child of another node",
                                .unit = "B",
                                .cost = true}},
     .ours = measure_linked,
     .ceiling = measure_linked_ceiling,
     .children = 1000000},
};

const struct ph_bench_suite ph_bench_start = {
    .name = "start",
    .summary = "children started and stopped by one request, memory a child",
    .cases = cases,
    .case_count = PH_COUNT_OF(cases),
};

const struct ph_bench_suite ph_bench_memory = {
    .name = "memory",
    .summary = "bytes a child on the linked node that runs it, and on another one",
    .cases = linked_cases,
    .case_count = PH_COUNT_OF(linked_cases),
    .linked = true,
};
