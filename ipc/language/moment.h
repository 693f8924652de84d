/*
 * Reads a moment of the past, for `at=`. Pure, except that it asks for the time zone; any thread.
 *
 *   -5m                        so long ago
 *   03:12  03:12:40            the latest such time of day, in the local time zone
 *   2026-11-22T03:12:40.123Z   RFC 3339; seconds may be missing, and without Z it is local time
 */
#ifndef PH_IPC_LANGUAGE_MOMENT_H
#define PH_IPC_LANGUAGE_MOMENT_H

#include <stdbool.h>
#include <stdint.h>

#define PH_MOMENT_FORMS "how long ago (-5m), a time of day (03:12), or 2026-11-22T03:12:40Z"

/* Both times are milliseconds since 1970. False: the text has none of the forms. */
bool ph_moment_parse(const char *text, int64_t now_ms, int64_t *wall_ms);

#endif
