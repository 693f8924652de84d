/*
 * The load of `--load`: a thread that calls random blobs of a stage at a fixed rate. It does not
 * wait for one answer before the next call, or slow answers would lighten the load.
 *
 * The rate is 50,000 calls a second. A call verifies the whole state, so large states get only as
 * many calls as make 250 MB a second. It pauses only while 16,384 calls wait. One that
 * fails ends the measurement.
 */
#ifndef PH_BENCH_TRAFFIC_H
#define PH_BENCH_TRAFFIC_H

#include "bench/stage.h"

struct ph_traffic;

struct ph_traffic *ph_traffic_start(struct ph_stage *);
/* Waits for the last answers, and frees it. */
void ph_traffic_end(struct ph_traffic *);

#endif
