/* `moves`: the moves between all nodes, with their progress. `flow`: how many went from which node
 * to which. With `at=` both are made from the records of arrivals. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/cluster/cluster.h"
#include "ipc/command/command_watch.h"
#include "ipc/command/natural.h"

/* The fields of ph_moves_inspect_progress and of ph_moves_inspect_flow. */
enum { WHOLE, SENT, AGO, ID, FROM, TO, PHASE, MODE, BYTES, AGE, ERROR, LEFT };
enum { FLOW_FROM, FLOW_TO, FLOW_MOVES, FLOW_BYTES };

struct arrivals {
    const char *self;
    int64_t until_ms; /* on the monotonic clock */
    bool as_flow;
    struct ph_text *out;
};

static bool put_arrival(void *arg, const struct ph_record *record)
{
    const struct arrivals *arrivals = arg;
    char from[PH_NAME_MAX + 1], bytes[21];
    long long ago_ms = arrivals->until_ms - (int64_t)record->now_ms;
    if (ago_ms < 0 || !*record->id || strcmp(record->type, "child_moved") != 0 ||
        sscanf(record->text, "from %64[^,], %20[0-9]", from, bytes) != 2)
        return ago_ms >= 0;
    if (arrivals->as_flow)
        ph_text_printf(arrivals->out, "%s\x1f%s\x1f%d\x1f%s\x1e", from, arrivals->self, 1, bytes);
    else
        ph_text_printf(arrivals->out, "%s\x1f%s\x1f%lld\x1f%s\x1f%s\x1f%s\x1f%s\x1e", bytes, bytes,
                       ago_ms, record->id, from, arrivals->self, "done");
    return true;
}

static int put_part(struct ph_session *session, const struct ph_args *args, int64_t at_ms,
                    struct ph_text *out)
{
    bool as_flow = args->command->run == ph_command_flow;
    if (at_ms == PH_PRESENT)
        return ph_session_inspect(session, session->hub,
                                  as_flow ? ph_moves_inspect_flow : ph_moves_inspect_progress, out);
    struct arrivals arrivals = {session->node->name, at_ms - ph_wall_of(0), as_flow, out};
    ph_rcu_enter();
    ph_history_each_rcu(session->hub->history, 0, put_arrival, &arrivals);
    ph_rcu_exit();
    /* The sums of `flow` reach back to the start of the hub. */
    struct ph_gap gap = ph_gap_of_history(session->hub);
    if (as_flow || at_ms <= gap.until_ms)
        ph_gather_put_gap(out, gap);
    return 0;
}

/* ---- moves ---------------------------------------------------------------------------------- */

static bool is_over(const struct ph_gather_row *move)
{
    const char *phase = move->fields[PHASE];
    return !strcmp(phase, "done") || !strcmp(phase, "failed") || !strcmp(phase, "deferred");
}

/* Moves in flight come first, the oldest on top; then those that are over, the latest on top. */
static int compare_moves(const void *a, const void *b)
{
    const struct ph_gather_row *x = a, *y = b;
    int64_t older = ph_gather_number(x, AGO) - ph_gather_number(y, AGO);
    if (is_over(x) != is_over(y))
        return is_over(x) ? 1 : -1;
    if (older)
        return (older > 0) == is_over(x) ? 1 : -1;
    return ph_natural_compare(x->fields[ID], y->fields[ID]);
}

static void put_duration(struct ph_rows *rows, const struct ph_gather_row *move, size_t field)
{
    if (*move->fields[field])
        ph_rows_uint(rows, (uint64_t)ph_gather_number(move, field));
    else
        ph_rows_str(rows, NULL);
}

static int put_move(struct ph_rows *rows, const struct ph_gather_row *move)
{
    for (int field = ID; field <= MODE; field++)
        ph_rows_str(rows, *move->fields[field] ? move->fields[field] : NULL);
    ph_rows_uint(rows, (uint64_t)ph_gather_number(move, WHOLE));
    ph_rows_uint(rows, (uint64_t)ph_gather_number(move, SENT));
    put_duration(rows, move, AGE);
    put_duration(rows, move, LEFT);
    ph_rows_str(rows, *move->fields[ERROR] ? move->fields[ERROR] : NULL);
    return ph_rows_end_row(rows);
}

static int say_moves(struct ph_session *session, const struct ph_args *args,
                     struct ph_gather *gather)
{
    static const struct ph_column columns[] = {
        {.key = "id", .type = PH_COLUMN_TEXT},
        {.key = "from", .type = PH_COLUMN_TEXT},
        {.key = "to", .type = PH_COLUMN_TEXT},
        {.key = "phase", .type = PH_COLUMN_TEXT},
        {.key = "mode", .type = PH_COLUMN_TEXT},
        {.key = "bytes", .type = PH_COLUMN_BYTES},
        {.key = "sent_bytes", .type = PH_COLUMN_BYTES},
        {.key = "age_ms", .type = PH_COLUMN_DURATION},
        {.key = "left_ms", .type = PH_COLUMN_DURATION},
        {.key = "error", .type = PH_COLUMN_TEXT},
    };
    uint64_t limit = PH_WATCH_ROWS;
    ph_args_number(args, "n", &limit);
    if (gather->count)
        qsort(gather->rows, gather->count, sizeof *gather->rows, compare_moves);
    struct ph_rows *rows = ph_session_rows(session, "move", columns, PH_COUNT_OF(columns), false);
    for (size_t i = 0; i < gather->count && i < limit; i++)
        if (put_move(rows, &gather->rows[i]) < 0)
            break;
    ph_gap_note(session, ph_gather_lost(gather), PH_GAP_EVENTS);
    return ph_gather_finish(session, gather, rows);
}

/* ---- flow ----------------------------------------------------------------------------------- */

static int compare_ways(const void *a, const void *b)
{
    const struct ph_gather_row *x = a, *y = b;
    int order = ph_natural_compare(x->fields[FLOW_FROM], y->fields[FLOW_FROM]);
    return order ? order : ph_natural_compare(x->fields[FLOW_TO], y->fields[FLOW_TO]);
}

/* Prints the sums of the rows from `first` on that have its way, and returns the next index. */
static size_t put_way(struct ph_rows *rows, const struct ph_gather *gather, size_t first)
{
    const struct ph_gather_row *way = &gather->rows[first];
    uint64_t moves = 0, bytes = 0;
    for (; first < gather->count && compare_ways(way, &gather->rows[first]) == 0; first++) {
        moves += (uint64_t)ph_gather_number(&gather->rows[first], FLOW_MOVES);
        bytes += (uint64_t)ph_gather_number(&gather->rows[first], FLOW_BYTES);
    }
    ph_rows_str(rows, way->fields[FLOW_FROM]);
    ph_rows_str(rows, way->fields[FLOW_TO]);
    ph_rows_uint(rows, moves);
    ph_rows_uint(rows, bytes);
    ph_rows_end_row(rows);
    return first;
}

static int say_flow(struct ph_session *session, const struct ph_args *args,
                    struct ph_gather *gather)
{
    static const struct ph_column columns[] = {
        {.key = "from", .type = PH_COLUMN_TEXT},
        {.key = "to", .type = PH_COLUMN_TEXT},
        {.key = "moves", .type = PH_COLUMN_UINT},
        {.key = "bytes", .type = PH_COLUMN_BYTES},
    };
    (void)args;
    if (gather->count)
        qsort(gather->rows, gather->count, sizeof *gather->rows, compare_ways);
    struct ph_rows *rows = ph_session_rows(session, "flow", columns, PH_COUNT_OF(columns), false);
    for (size_t i = 0; i < gather->count;)
        i = put_way(rows, gather, i);
    ph_gap_note(session, ph_gather_lost(gather), PH_GAP_EVENTS);
    return ph_gather_finish(session, gather, rows);
}

int ph_command_moves(struct ph_session *session, const struct ph_args *args)
{
    return ph_gather_run(session, args, put_part, say_moves);
}

int ph_command_flow(struct ph_session *session, const struct ph_args *args)
{
    return ph_gather_run(session, args, put_part, say_flow);
}
