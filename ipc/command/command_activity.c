/* `activity`: for each node, how much happened in each of the latest steps of time. */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "ipc/command/command_watch.h"

enum { END, SERIES, STEPS = 60, SECOND_MS = 1000, QUIET_MS = 2000 };

static uint64_t step_of(const struct ph_args *args)
{
    uint64_t step_ms = SECOND_MS;
    ph_args_number(args, "step", &step_ms);
    return step_ms;
}

/* The rows of a quiet node end soon after its last event, so that they stay the same and a graph of
 * them needs no drawing. */
static int64_t last_moment(const struct ph_host *host, int64_t at_ms, int64_t zero_ms)
{
    uint64_t now_ms = ph_now_ms(), last_ms = ph_activity_last_any(host->activity, now_ms);
    last_ms = last_ms ? last_ms + QUIET_MS : host->began_ms;
    return at_ms != PH_PRESENT ? at_ms - zero_ms : (int64_t)(last_ms < now_ms ? last_ms : now_ms);
}

static int put_part(struct ph_session *session, const struct ph_args *args, int64_t at_ms,
                    struct ph_text *out)
{
    const struct ph_host *host = ph_host_of(session->hub);
    uint64_t steps = STEPS;
    int64_t step_ms = (int64_t)step_of(args), zero_ms = ph_wall_of(0);
    ph_args_number(args, "n", &steps);
    if (!step_ms || step_ms % (step_ms < 60 * SECOND_MS ? SECOND_MS : 60 * SECOND_MS))
        return ph_session_error(session, ph_args_value(args, "step"), PH_EUSAGE,
                                "step=: whole seconds below a minute, or whole minutes");
    int64_t end_ms = (last_moment(host, at_ms, zero_ms) / step_ms + 1) * step_ms;
    struct ph_activity_range range = {end_ms - (int64_t)steps * step_ms, (uint64_t)step_ms, steps};
    uint64_t(*counts)[PH_ACTIVITY_SERIES] = ph_alloc((steps + 1) * sizeof *counts);
    ph_activity_read_any(host->activity, range, counts);
    ph_field_uint(out, (uint64_t)(zero_ms + end_ms));
    for (int series = 0; series < PH_ACTIVITY_SERIES; series++) {
        for (size_t i = 0; i < steps; i++)
            ph_text_printf(out, "%llu,", (unsigned long long)counts[i][series]);
        ph_field_put(out, "");
    }
    ph_field_row(out);
    ph_free(counts);
    return 0;
}

/* The numbers are read and written again, so that no text of another node becomes JSON. */
static void put_series(struct ph_rows *rows, const char *numbers)
{
    struct ph_text json = PH_TEXT_INIT;
    uint64_t number;
    ph_text_put(&json, "[");
    for (const char *end;
         (end = strchr(numbers, ',')) && ph_parse_digits(numbers, (size_t)(end - numbers), &number);
         numbers = end + 1)
        ph_text_printf(&json, "%s%llu", json.length > 1 ? "," : "", (unsigned long long)number);
    ph_text_put(&json, "]");
    ph_rows_str(rows, json.data);
    ph_text_fini(&json);
}

static int say_activity(struct ph_session *session, const struct ph_args *args,
                        struct ph_gather *gather)
{
    static const struct ph_column columns[] = {
        {.key = "node", .type = PH_COLUMN_TEXT},
        {.key = "until", .type = PH_COLUMN_TIME},
        {.key = "step_ms", .type = PH_COLUMN_DURATION},
        {.key = "events", .type = PH_COLUMN_JSON},
        {.key = "restarts", .type = PH_COLUMN_JSON, .wide = true},
        {.key = "moves", .type = PH_COLUMN_JSON, .wide = true},
        {.key = "failures", .type = PH_COLUMN_JSON, .wide = true},
        {.key = "locked", .type = PH_COLUMN_JSON, .wide = true},
    };
    struct ph_rows *rows =
        ph_session_rows(session, "activity", columns, PH_COUNT_OF(columns), false);
    for (size_t i = 0; i < gather->count; i++) {
        ph_rows_str(rows, gather->rows[i].node);
        ph_rows_time(rows, ph_gather_number(&gather->rows[i], END));
        ph_rows_uint(rows, step_of(args));
        for (int series = 0; series < PH_ACTIVITY_SERIES; series++)
            put_series(rows, gather->rows[i].fields[SERIES + series]);
        ph_rows_end_row(rows);
    }
    return ph_gather_finish(session, gather, rows);
}

int ph_command_activity(struct ph_session *session, const struct ph_args *args)
{
    return ph_gather_run(session, args, put_part, say_activity);
}
