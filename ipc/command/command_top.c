/* `top`: the children of the hub with what they use, or the sums of groups of them. The part of a
 * node is its latest sample, or with `at=` its clues (rewind.h). */
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "ipc/command/command_watch.h"
#include "ipc/command/pick.h"
#include "ipc/command/top_groups.h"

static const struct {
    const char *field;
    struct ph_column column;
} shown[] = {
    {"id", {.key = "id", .type = PH_COLUMN_TEXT}},
    {"node", {.key = "node", .type = PH_COLUMN_TEXT}},
    {"state", {.key = "state", .type = PH_COLUMN_TEXT}},
    {"cpu", {.key = "cpu_percent", .type = PH_COLUMN_UINT}},
    {"memory", {.key = "memory_bytes", .type = PH_COLUMN_BYTES}},
    {"rate", {.key = "rate", .type = PH_COLUMN_UINT}},
    {"queue", {.key = "queue", .type = PH_COLUMN_UINT}},
    {"restarts", {.key = "restarts", .type = PH_COLUMN_UINT}},
    {"since", {.key = "since", .type = PH_COLUMN_TIME, .wide = true}},
    {"kind", {.key = "kind", .type = PH_COLUMN_TEXT, .wide = true}},
    {"pid", {.key = "pid", .type = PH_COLUMN_UINT, .wide = true}},
    {"epoch", {.key = "epoch", .type = PH_COLUMN_UINT, .wide = true}},
    {"tag", {.key = "tags", .type = PH_COLUMN_LIST, .wide = true}},
    {"command", {.key = "command", .type = PH_COLUMN_TEXT}},
    {"reason", {.key = "reason", .type = PH_COLUMN_TEXT}},
    {"ready", {.key = "ready", .type = PH_COLUMN_UINT, .wide = true}},
    {"wanted", {.key = "wanted", .type = PH_COLUMN_UINT, .wide = true}},
};

enum { COLUMNS = PH_COUNT_OF(shown) };

struct top {
    struct ph_session *session;
    const struct ph_args *args;
    const char *sort;
    bool descending, failures_first, past;
    uint64_t offset, limit;
    struct ph_top_child child;
    struct ph_subject subject;
    struct ph_rewind then;
    struct ph_pick pick;
    struct ph_top_groups groups;
    struct ph_column columns[COLUMNS];
};

/* ---- Samples -------------------------------------------------------------------------------- */

static void put_usage(void *out, const struct ph_usage_row *row)
{
    if (row->memory_bytes || row->rate || row->queue)
        ph_text_printf(out, "%llu\x1f%llu\x1f%llu\x1f%llu\x1f%llu\x1e",
                       (unsigned long long)row->id_hash, (unsigned long long)row->cpu_percent,
                       (unsigned long long)row->memory_bytes, (unsigned long long)row->rate,
                       (unsigned long long)row->queue);
}

static int put_part(struct ph_session *session, const struct ph_args *args, int64_t at_ms,
                    struct ph_text *out)
{
    if (at_ms != PH_PRESENT)
        return ph_rewind_part(session, args, at_ms, out);
    ph_usage_each_any(ph_host_of(session->hub)->usage, session->hub->registry, put_usage, out);
    return 0;
}

static struct ph_usage_row *read_usage(const struct ph_gather *gather, bool by_node)
{
    struct ph_usage_row *usage = ph_alloc((gather->count + 1) * sizeof *usage);
    for (size_t i = 0; i < gather->count; i++) {
        uint64_t *numbers[] = {&usage[i].id_hash, &usage[i].cpu_percent, &usage[i].memory_bytes,
                               &usage[i].rate, &usage[i].queue};
        for (size_t field = 0; field < PH_COUNT_OF(numbers); field++)
            ph_parse_uint(gather->rows[i].fields[field], UINT64_MAX, numbers[field]);
        if (by_node)
            usage[i].id_hash = ph_top_usage_key(usage[i].id_hash, gather->rows[i].node);
    }
    qsort(usage, gather->count, sizeof *usage, ph_usage_compare);
    return usage;
}

/* ---- Choosing ------------------------------------------------------------------------------- */

/* The past knows only the primary. */
static bool holds(struct ph_top_child *child, const struct ph_expr *expr)
{
    return child->was ? ph_expr_holds(expr, &ph_top_resolver, child)
                      : ph_subject_holds_by_rcu(child->subject, expr, &ph_top_resolver, child);
}

static void offer(struct top *top)
{
    struct ph_top_child *child = &top->child;
    if (top->args->expr && !holds(child, top->args->expr))
        return;
    if (top->groups.field) {
        ph_top_groups_add(&top->groups, child);
        return;
    }
    unsigned urgency = top->failures_first ? ph_top_urgency(child) : 0;
    struct ph_value id = ph_top_field(child, "id");
    struct ph_value value = top->pick.field ? ph_top_field(child, top->sort) : (struct ph_value){0};
    /* Children without a value come last in both directions: nobody sorts by memory to see them. */
    if (id.text)
        ph_pick_offer(&top->pick, id.text, &value, 2 * urgency + (value.type == PH_VALUE_NONE));
}

static bool offer_subject(void *arg, struct ph_subject *subject)
{
    struct top *top = arg;
    top->child.subject = subject;
    offer(top);
    return true;
}

static void select_rcu(struct top *top, const char *id)
{
    ph_subject_open_rcu(&top->subject, top->session->hub);
    bool found = ph_subject_find_rcu(&top->subject, id, strlen(id)) ||
                 ph_subject_find_past_rcu(&top->subject, id, strlen(id));
    top->child.subject = found ? &top->subject : NULL;
}

static void offer_past(struct top *top)
{
    for (size_t i = 0; i < top->then.child_count; i++) {
        top->child.was = &top->then.children[i];
        ph_rcu_enter();
        select_rcu(top, top->child.was->name);
        offer(top);
        ph_rcu_exit();
    }
}

static int offer_present(struct top *top)
{
    struct ph_target target;
    int rc = ph_session_read_target(top->session, top->args, &target);
    if (rc < 0)
        return rc;
    target.where = NULL; /* it has fields that only `offer` can resolve */
    ph_target_each(&target, offer_subject, top);
    ph_target_fini(&target);
    return 0;
}

/* ---- Printing ------------------------------------------------------------------------------- */

static int compare_was(const void *id, const void *was)
{
    return strcmp(id, ((const struct ph_was *)was)->name);
}

/* Copies the values, because output must not be written inside a read section. */
static bool copy_values(struct top *top, const char *id, struct ph_value *values)
{
    if (top->past)
        top->child.was = bsearch(id, top->then.children, top->then.child_count,
                                 sizeof(struct ph_was), compare_was);
    ph_rcu_enter();
    select_rcu(top, id);
    bool found = top->child.subject || top->child.was;
    for (size_t i = 0; found && i < COLUMNS; i++) {
        values[i] = ph_top_field(&top->child, shown[i].field);
        if (values[i].text)
            values[i].text = ph_copy_text(values[i].text, values[i].length);
    }
    ph_rcu_exit();
    return found;
}

static int put_child(struct top *top, struct ph_rows *rows, const char *id)
{
    struct ph_value values[COLUMNS];
    if (!copy_values(top, id, values))
        return 0;
    for (size_t i = 0; i < COLUMNS; i++) {
        if (values[i].type == PH_VALUE_NUMBER)
            ph_rows_value(rows, &(struct ph_object_value){.column = shown[i].column,
                                                          .number = values[i].number});
        else
            ph_rows_str(rows, values[i].text);
        ph_free((char *)(uintptr_t)values[i].text);
    }
    return ph_rows_end_row(rows);
}

static struct ph_rows *print_children(struct top *top)
{
    for (size_t i = 0; i < COLUMNS; i++)
        top->columns[i] = shown[i].column;
    struct ph_rows *rows = ph_session_rows(top->session, "usage", top->columns, COLUMNS, false);
    ph_pick_sort(&top->pick);
    for (uint64_t i = top->offset; i < top->pick.count && top->limit; i++)
        if (put_child(top, rows, top->pick.entries[i].id) < 0)
            break;
    return rows;
}

/* A page of a list ends with the length of the whole, which would else cost a second pass. */
static int print(struct top *top, const struct ph_gather *gather)
{
    static const struct ph_column total = {.key = "count", .type = PH_COLUMN_UINT};
    ph_top_groups_sort(&top->groups, top->sort, top->descending, top->failures_first);
    struct ph_rows *rows =
        top->groups.field ? ph_top_groups_print(&top->groups, top->session, top->offset, top->limit)
                          : print_children(top);
    if (ph_args_value(top->args, "limit") && ph_session_is_json(top->session)) {
        ph_rows_other(rows, "total", &total, 1);
        ph_rows_uint(rows, top->groups.field ? top->groups.count : top->pick.total);
        ph_rows_end_row(rows);
    }
    return ph_gather_finish(top->session, gather, rows);
}

/* ---- The command ---------------------------------------------------------------------------- */

static void read_options(struct top *top, const struct ph_args *args)
{
    const char *sort = ph_args_text(args, "sort");
    top->descending = sort && *sort == '-';
    top->sort = sort ? sort + top->descending : "id";
    top->failures_first = ph_args_flag(args, "first");
    top->groups.field = ph_args_text(args, "by");
    top->limit = UINT64_MAX;
    ph_args_number(args, "limit", &top->limit);
    ph_args_number(args, "offset", &top->offset);
    ph_pick_init(&top->pick, top->sort, top->descending, top->offset, top->limit ? top->limit : 1);
}

static int say_top(struct ph_session *session, const struct ph_args *args, struct ph_gather *gather)
{
    struct top top = {.session = session, .args = args, .past = gather->at_ms != PH_PRESENT};
    bool by_node = ph_subjects_have_replicas(session->hub);
    struct ph_usage_row *usage = top.past ? NULL : read_usage(gather, by_node);
    top.child = (struct ph_top_child){.usage = usage,
                                      .usage_count = usage ? gather->count : 0,
                                      .by_node = by_node,
                                      .at_ms = gather->at_ms,
                                      .zero_ms = ph_wall_of(0)};
    read_options(&top, args);
    if (top.past) {
        ph_rewind_init(&top.then, session, gather);
        offer_past(&top);
    }
    int rc = top.past ? 0 : offer_present(&top);
    if (rc == 0)
        rc = print(&top, gather);
    ph_top_groups_fini(&top.groups);
    ph_pick_fini(&top.pick);
    ph_rewind_fini(&top.then);
    ph_subject_fini(&top.subject);
    ph_top_child_fini(&top.child);
    ph_free(usage);
    return rc;
}

static int check_field(struct ph_session *session, const struct ph_args *args, const char *option,
                       bool signed_field)
{
    const char *field = ph_args_text(args, option);
    if (!field || ph_top_resolver.known(field + (signed_field && *field == '-')))
        return 0;
    return ph_session_error(session, ph_args_value(args, option), PH_EUSAGE,
                            "%s=%s: no such field; one of %s", option, field,
                            ph_top_resolver.fields);
}

int ph_command_top(struct ph_session *session, const struct ph_args *args)
{
    if (args->word_count && ph_args_value(args, "at"))
        return ph_session_error(session, args->words[0], PH_EUSAGE,
                                "with at= children are chosen by a condition: where id = NAME");
    int rc = check_field(session, args, "sort", true);
    rc = rc ? rc : check_field(session, args, "by", false);
    return rc ? rc : ph_gather_run(session, args, put_part, say_top);
}
