/* Asks the nodes one after the other. What they answer is not trusted: it is bounded, and only
 * split into texts. */
#include "ipc/command/gather.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "ipc/command/command_run.h"
#include "ipc/language/moment.h"

struct ph_gather_answer {
    struct ph_gather_answer *next;
    struct ph_sink sink;
    char node[PH_NAME_MAX + 1];
    bool reachable, answered;
    struct ph_text text;
    struct ph_gap gap;
};

static int take_data(struct ph_sink *sink, const char *bytes, size_t length)
{
    struct ph_text *text = &ph_container_of(sink, struct ph_gather_answer, sink)->text;
    if (text->length + length > PH_GATHER_BYTES_MAX)
        return PH_ELIMIT;
    ph_text_append(text, bytes, length);
    return 0;
}

static struct ph_gather_answer *new_answer(const char *node, bool reachable)
{
    struct ph_gather_answer *answer = ph_alloc(sizeof *answer);
    answer->sink = ph_text_sink(NULL).sink; /* it drops the notes */
    answer->sink.data = take_data;
    answer->reachable = reachable;
    memcpy(answer->node, node, sizeof answer->node);
    return answer;
}

/* A suspect node is not asked, because its silence would hold up the answers of all others. */
static void list_others(struct ph_session *session, struct ph_gather_answer *last)
{
    ph_rcu_enter();
    const struct ph_members *members =
        ph_session_remote(session) ? ph_members_rcu(session->hub) : NULL;
    for (uint16_t slot = 1; members && slot < members->count; slot++) {
        const struct ph_member_info *member = &members->list[slot];
        if (!member->in_view)
            continue;
        last->next = new_answer(member->name, member->state != PH_MEMBER_SUSPECT);
        last = last->next;
    }
    ph_rcu_exit();
}

static void read_gap(struct ph_gather_answer *answer, const char *rest)
{
    struct ph_text text = PH_TEXT_INIT;
    struct ph_gather_row row;
    ph_text_put(&text, rest);
    ph_field_row(&text);
    char *cursor = text.data;
    if (ph_field_next(&cursor, row.fields, PH_GATHER_FIELDS) && strcmp(row.fields[0], "gap") == 0)
        answer->gap =
            (struct ph_gap){(uint64_t)ph_gather_number(&row, 1), ph_gather_number(&row, 2)};
    ph_text_fini(&text);
}

static void split(struct ph_gather *gather, struct ph_gather_answer *answer)
{
    struct ph_gather_row row = {.node = answer->node};
    char *cursor = answer->text.data;
    answer->answered = true;
    for (size_t i = 0;
         i < 2 * PH_CHILDREN_MAX && ph_field_next(&cursor, row.fields, PH_GATHER_FIELDS); i++) {
        if (gather->count == gather->capacity) {
            gather->capacity = gather->capacity ? gather->capacity * 2 : 64;
            gather->rows = ph_realloc(gather->rows, gather->capacity * sizeof row);
        }
        gather->rows[gather->count++] = row;
    }
    if (cursor)
        read_gap(answer, cursor);
}

static int ask_others(struct ph_session *session, struct ph_gather *gather)
{
    list_others(session, gather->answers);
    for (struct ph_gather_answer *answer = gather->answers->next; answer; answer = answer->next) {
        int rc = answer->reachable ? ph_session_ask_quietly(session, answer->node, &answer->sink)
                                   : PH_ECONNECTION;
        if (rc == PH_ECANCELED)
            return ph_session_refuse(session, NULL, rc, NULL);
        if (rc == 0)
            split(gather, answer);
        else
            ph_text_printf(&gather->missing, "%s%s", gather->missing.length ? ", " : "",
                           answer->node);
    }
    return 0;
}

int ph_gather_read_at(struct ph_session *session, const struct ph_args *args, int64_t *at_ms)
{
    const char *at = ph_args_text(args, "at");
    if (!at || ph_moment_parse(at, ph_wall_ms(), at_ms))
        return 0;
    return ph_session_error(session, ph_args_value(args, "at"), PH_EUSAGE,
                            "at=%s: " PH_MOMENT_FORMS, at);
}

/* Asks with `at=` in UTC, because other nodes may be in other time zones, and answer later. */
static int ask_at_same_time(struct ph_session *session, const struct ph_args *args,
                            struct ph_gather *gather)
{
    const struct ph_statement *typed = session->statement;
    const struct ph_word *at = ph_args_value(args, "at");
    if (!at)
        return ask_others(session, gather);
    struct ph_statement exact = *typed;
    struct ph_text text = PH_TEXT_INIT;
    ph_text_put(&text, "at=");
    ph_text_time(&text, gather->at_ms);
    exact.words = ph_alloc(exact.count * sizeof *at);
    memcpy(exact.words, typed->words, exact.count * sizeof *at);
    exact.words[at - typed->words] = (struct ph_word){
        .text = text.data, .length = text.length, .line = at->line, .column = at->column};
    session->statement = &exact;
    int rc = ask_others(session, gather);
    session->statement = typed;
    ph_free(exact.words);
    ph_text_fini(&text);
    return rc;
}

static void fini(struct ph_gather *gather)
{
    for (struct ph_gather_answer *answer; (answer = gather->answers);) {
        gather->answers = answer->next;
        ph_text_fini(&answer->text);
        ph_free(answer);
    }
    ph_free(gather->rows);
    ph_text_fini(&gather->missing);
}

static int compare_times(const void *a, const void *b)
{
    const struct ph_gather_row *x = a, *y = b;
    int64_t order = ph_gather_number(x, 0) - ph_gather_number(y, 0);
    order = order ? order : strcmp(x->node, y->node);
    order = order ? order : ph_gather_number(x, 1) - ph_gather_number(y, 1);
    return (order > 0) - (order < 0);
}

int ph_gather_run(struct ph_session *session, const struct ph_args *args, ph_part_fn *part,
                  ph_whole_fn *whole)
{
    struct ph_gather gather = {.at_ms = PH_PRESENT,
                               .answers = new_answer(session->node->name, true)};
    struct ph_text *own = &gather.answers->text;
    int rc = ph_gather_read_at(session, args, &gather.at_ms);
    if (rc == 0)
        rc = part(session, args, gather.at_ms, own);
    if (rc == 0 && session->served) {
        rc = session->sink->data(session->sink, ph_text_str(own), own->length);
    } else if (rc == 0) {
        split(&gather, gather.answers);
        rc = ask_at_same_time(session, args, &gather);
        rc = rc ? rc : whole(session, args, &gather);
    }
    fini(&gather);
    return rc;
}

int ph_gather_finish(struct ph_session *session, const struct ph_gather *gather,
                     struct ph_rows *rows)
{
    static const struct ph_column column = {.key = "nodes", .type = PH_COLUMN_TEXT};
    if (gather->missing.length && ph_session_is_json(session)) {
        ph_rows_other(rows, "missing", &column, 1);
        ph_rows_str(rows, gather->missing.data);
        ph_rows_end_row(rows);
    } else if (gather->missing.length) {
        ph_session_warn(session, NULL, "no answer from %s", gather->missing.data);
    }
    return ph_rows_finish(rows);
}

bool ph_gather_lacks(struct ph_session *session, const struct ph_gather *gather, const char *node)
{
    for (const struct ph_gather_answer *answer = gather->answers; answer; answer = answer->next)
        if (strcmp(answer->node, node) == 0)
            return !answer->answered;
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(session->hub);
    uint16_t slot = members ? ph_members_find(members, node, strlen(node)) : PH_NO_MEMBER;
    /* One without a generation has never run this hub. */
    bool down = slot != PH_NO_MEMBER && members->list[slot].generation;
    ph_rcu_exit();
    return down;
}

int64_t ph_gather_number(const struct ph_gather_row *row, size_t field)
{
    uint64_t number;
    return ph_parse_uint(row->fields[field], INT64_MAX, &number) ? (int64_t)number : 0;
}

size_t ph_gather_latest(struct ph_gather *gather, uint64_t limit)
{
    if (gather->count)
        qsort(gather->rows, gather->count, sizeof *gather->rows, compare_times);
    if (gather->count < limit)
        return 0;
    size_t first = gather->count - limit;
    gather->from_ms = limit ? ph_gather_number(&gather->rows[first], 0) : INT64_MAX;
    return first;
}

/* The row has no end, so that nodes of earlier versions skip it. */
void ph_gather_put_gap(struct ph_text *out, struct ph_gap gap)
{
    if (!gap.lost)
        return;
    ph_field_put(out, "gap");
    ph_field_uint(out, gap.lost);
    ph_field_uint(out, (uint64_t)gap.until_ms);
}

uint64_t ph_gather_lost(const struct ph_gather *gather)
{
    uint64_t lost = 0;
    for (const struct ph_gather_answer *answer = gather->answers; answer; answer = answer->next)
        if (answer->gap.until_ms >= gather->from_ms)
            lost += answer->gap.lost;
    return lost;
}
