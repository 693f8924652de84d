/*
 * What the suites play on: one node with one hub, and a few measuring tools.
 *
 * For measuring processes only (measure.h): a stage is left open, its process ends anyway. All
 * waits are bounded; the error says what did not come.
 */
#ifndef PH_BENCH_STAGE_H
#define PH_BENCH_STAGE_H

#include "bench/suite.h"

struct ph_stage {
    const struct ph_bench_setup *setup;
    struct ph_node *node;
    struct ph_hub *hub;
};

/* `workers`: as in struct ph_node_config. `module` (or NULL) is added to the node's. */
void ph_stage_open(struct ph_stage *, const struct ph_bench_setup *, unsigned workers,
                   const struct ph_module *module);

/* Ends the node and everything on it: where OS processes must not be left to the keeper. */
void ph_stage_close(struct ph_stage *);

/* A spec from KEY, VALUE, …, NULL; and the words of its program, if it has one, until NULL. */
struct ph_spec *ph_stage_spec(const struct ph_bench_setup *, const char *const *keys,
                              const char *const *argv);
extern const char *const ph_stage_counter[]; /* the keys of a module's child that counts */

/* Starts `ids` (moved) with `spec` and waits until all of them run. */
void ph_stage_start(struct ph_stage *, struct ph_ids *ids, struct ph_spec *spec);
/* The same with so many ids of ph_stage_ids and a spec of these keys. */
void ph_stage_start_all(struct ph_stage *, uint64_t count, const char *const *keys);
/* The same with a spec for each child, which has its number as `meta.number`. */
void ph_stage_start_each(struct ph_stage *, uint64_t count, const char *const *keys);

/* Waits for a request and puts it; its failure is ours. */
void ph_stage_wait(struct ph_stage *, struct ph_op *op);

/* Waits until the hub has fewer children than that. */
void ph_stage_wait_fewer(struct ph_stage *, uint64_t children);

/* The ids "w-1" … "w-COUNT". */
struct ph_ids ph_stage_ids(const struct ph_bench_setup *, uint64_t count);

/* Seconds since `start_ns` of ph_now_ns(). */
double ph_stage_since(uint64_t start_ns);

/* The length of a ceiling that needs fresh memory for each item: --seconds, but half a second at
 * most. */
double ph_stage_short_seconds(const struct ph_bench_setup *);

/* Memory of this process that is resident. */
double ph_stage_resident_bytes(void);

/* `count` ids of the kind "w-N", each once, in an order of chance; ID_BYTES apart, NUL-terminated.
 * From ph_alloc. */
enum { PH_STAGE_ID_BYTES = 16 };
char *ph_stage_shuffled_ids(uint64_t count);

#endif
