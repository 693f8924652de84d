/*
 * Numbers and times as operators read them. Each function writes at most PH_HUMAN_MAX bytes to
 * `out` and returns it. Times are local ones. For any thread.
 */
#ifndef PH_TUI_VIEW_HUMAN_H
#define PH_TUI_VIEW_HUMAN_H

#include <stdint.h>

enum { PH_HUMAN_MAX = 32 };

/* Room for one result, until the end of the block. */
#define PH_HUMAN ((char[PH_HUMAN_MAX]){0})

const char *ph_human_count(uint64_t value, char *out);  /* 1,204 */
const char *ph_human_short(uint64_t value, char *out);  /* 48.2k */
const char *ph_human_duration(uint64_t ms, char *out);  /* 412 ms, 5.0 s, 3h02m */
const char *ph_human_bytes(uint64_t bytes, char *out);  /* 412M, in powers of 1024 */
const char *ph_human_clock(int64_t wall_ms, char *out); /* 14:02:13.201 */
/* 14:02:13 within a day of `now_ms`, else Nov 22. Unlike an age, it needs no drawing as time
 * passes. */
const char *ph_human_since(int64_t wall_ms, int64_t now_ms, char *out);

#endif
