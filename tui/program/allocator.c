/* What jemalloc reads before main (docs/decisions/0009-jemalloc.md, jemalloc(3) TUNING): memory
 * that was freed goes back to the system after half a second. One thread does that: if jemalloc
 * cannot start a further one, it tries again without a pause.
 *
 * Its thread is not started here but by ph_alloc_start_purging. liburcu registers for membarrier(2)
 * before main, and if a second thread exists by then, the kernel waits for a grace period. */
extern const char *const malloc_conf;
const char *const malloc_conf = "dirty_decay_ms:500,muzzy_decay_ms:0,max_background_threads:1";
