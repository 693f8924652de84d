/* The commands children, count, pids and registry, which list children. */
#include "ipc/command/command_watch.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/node/host.h"
#include "ipc/command/child_row.h"
#include "ipc/command/pick.h"
#include "ipc/command/target.h"

static int target_error(struct ph_session *session, const struct ph_script_error *error)
{
    ph_say_error(session->sink, session->form,
                 (struct ph_position){session->script, error->line, error->column},
                 error->error.code, error->error.text);
    return error->error.code;
}

int ph_session_read_target(struct ph_session *session, const struct ph_args *args,
                           struct ph_target *target)
{
    struct ph_hub *hub;
    struct ph_script_error error = {0};
    int rc = ph_session_hub(session, &hub);
    if (rc < 0)
        return rc;
    rc = ph_target_init(target, hub, args->words, args->word_count, args->expr, &error);
    if (rc < 0)
        return target_error(session, &error);
    const char *scope = ph_args_text(args, "scope");
    target->past = ph_where_asks_past(args->expr);
    target->local = scope && strcmp(scope, "local") == 0;
    return 0;
}

/* ---- children, registry --------------------------------------------------------------------- */

typedef void (*put_row_fn)(struct ph_rows *, const struct ph_child_row *);

struct listing {
    const char *type;
    const struct ph_column *columns;
    size_t count;
    put_row_fn put;
    bool wants_spec;
};

static int write_picked(struct ph_session *session, const struct ph_pick *pick, size_t offset,
                        struct ph_rows *rows, const struct listing *listing, bool local)
{
    struct ph_child_row row = {
        .local = local,
        .wants_spec = listing->wants_spec,
        .hides_secrets = session->place.reads,
    };
    int rc = 0;
    for (size_t i = offset; i < pick->count && rc == 0; i++) {
        const char *id = pick->entries[i].id;
        if (session->items) {
            rc = session->items->child(session->items, id);
            continue;
        }
        if (!ph_child_row_find(&row, session->hub, id, strlen(id)))
            continue;
        listing->put(rows, &row);
        rc = ph_rows_end_row(rows);
    }
    ph_child_row_fini(&row);
    return rc;
}

static int check_sort(struct ph_session *session, const struct ph_args *args, const char **field,
                      bool *descending)
{
    const char *sort = ph_args_text(args, "sort");
    *descending = sort && *sort == '-';
    *field = sort && *descending ? sort + 1 : sort;
    if (*field && !ph_child_resolver.known(*field))
        return ph_session_error(session, ph_args_value(args, "sort"), PH_EUSAGE,
                                "sort=%s: no such field; one of %s, with '-' before it for the "
                                "reverse order",
                                *field, ph_child_resolver.fields);
    return 0;
}

static int list(struct ph_session *session, const struct ph_args *args,
                const struct listing *listing)
{
    struct ph_target target;
    const char *field;
    bool descending;
    uint64_t limit = 0, offset = 0;
    int rc = check_sort(session, args, &field, &descending);
    if (rc == 0)
        rc = ph_session_read_target(session, args, &target);
    if (rc < 0)
        return rc;
    bool limited = ph_args_number(args, "limit", &limit);
    ph_args_number(args, "offset", &offset);
    struct ph_pick pick = {0};
    if (!limited || limit)
        ph_pick_run(&pick, &target, field, descending, offset, limit);
    struct ph_rows *rows =
        ph_session_rows(session, listing->type, listing->columns, listing->count, false);
    rc = write_picked(session, &pick, (size_t)offset, rows, listing, target.local);
    int finished = ph_rows_finish(rows);
    ph_pick_fini(&pick);
    ph_target_fini(&target);
    return rc < 0 ? rc : finished;
}

int ph_command_children(struct ph_session *session, const struct ph_args *args)
{
    static const struct listing listing = {
        .type = "child",
        .columns = ph_child_columns,
        .count = PH_CHILD_COLUMNS,
        .put = ph_child_row_put,
    };
    return list(session, args, &listing);
}

static const struct ph_column registry_columns[] = {
    {.key = "id", .type = PH_COLUMN_TEXT},    {.key = "kind", .type = PH_COLUMN_TEXT},
    {.key = "nodes", .type = PH_COLUMN_LIST}, {.key = "state", .type = PH_COLUMN_TEXT},
    {.key = "epoch", .type = PH_COLUMN_TEXT}, {.key = "tags", .type = PH_COLUMN_LIST},
    {.key = "meta", .type = PH_COLUMN_MAP},   {.key = "spec", .type = PH_COLUMN_TEXT},
};

static void put_registry(struct ph_rows *rows, const struct ph_child_row *row)
{
    ph_rows_str(rows, row->info.id);
    ph_rows_str(rows, row->kind);
    ph_rows_text(rows, ph_text_str(&row->nodes), row->nodes.length);
    ph_rows_str(rows, ph_state_name(row->info.state));
    ph_rows_str(rows, row->epoch.length ? row->epoch.data : NULL);
    ph_rows_text(rows, ph_text_str(&row->tags), row->tags.length);
    ph_rows_text(rows, ph_text_str(&row->meta), row->meta.length);
    ph_rows_str(rows, ph_text_str(&row->spec));
}

int ph_command_registry(struct ph_session *session, const struct ph_args *args)
{
    static const struct listing listing = {
        .type = "registration",
        .columns = registry_columns,
        .count = PH_COUNT_OF(registry_columns),
        .put = put_registry,
        .wants_spec = true,
    };
    return list(session, args, &listing);
}

/* ---- count ---------------------------------------------------------------------------------- */

static bool count_one(void *arg, struct ph_subject *subject)
{
    (void)subject;
    ++*(uint64_t *)arg;
    return true;
}

int ph_command_count_children(struct ph_session *session, const struct ph_args *args)
{
    struct ph_target target;
    uint64_t count = 0;
    int rc = ph_session_read_target(session, args, &target);
    if (rc < 0)
        return rc;
    if (args->word_count || args->expr || target.local)
        ph_target_each(&target, count_one, &count);
    else
        count = ph_count(session->hub);
    ph_target_fini(&target);
    char line[32];
    snprintf(line, sizeof line, "%llu", (unsigned long long)count);
    return ph_session_answer(session, line, "count", PH_VALUES(PH_NUMBER("count", UINT, count)));
}

/* ---- One child ------------------------------------------------------------------------------ */

int ph_session_child(struct ph_session *session, const struct ph_word *word,
                     struct ph_child_row *row)
{
    struct ph_hub *hub;
    int rc = ph_session_hub(session, &hub);
    if (rc < 0)
        return rc;
    if (ph_child_row_find(row, hub, word->text, word->length))
        return 0;
    return ph_session_error(session, word, PH_ENOTFOUND, "there is no child %s", word->text);
}

struct pids {
    struct ph_rows *rows;
    const char *id;
};

static bool put_instance(void *arg, const struct ph_instance_item *instance)
{
    const struct pids *pids = arg;
    struct ph_rows *rows = pids->rows;
    char epoch[PH_NAME_MAX + 24];
    snprintf(epoch, sizeof epoch, "%llu.%s", (unsigned long long)instance->epoch, instance->node);
    ph_rows_str(rows, pids->id);
    ph_rows_str(rows, instance->node);
    ph_rows_uint(rows, instance->pid ? instance->pid : UINT64_MAX);
    ph_rows_str(rows, instance->active ? "active" : "passive");
    ph_rows_str(rows, ph_state_name(instance->state));
    ph_rows_str(rows, instance->replica ? NULL : epoch);
    ph_rows_uint(rows, instance->instance);
    return ph_rows_end_row(rows) == 0;
}

int ph_command_pids(struct ph_session *session, const struct ph_args *args)
{
    static const struct ph_column columns[] = {
        {.key = "id", .type = PH_COLUMN_TEXT},       {.key = "node", .type = PH_COLUMN_TEXT},
        {.key = "pid", .type = PH_COLUMN_NULLABLE},  {.key = "mode", .type = PH_COLUMN_TEXT},
        {.key = "state", .type = PH_COLUMN_TEXT},    {.key = "epoch", .type = PH_COLUMN_TEXT},
        {.key = "instance", .type = PH_COLUMN_UINT},
    };
    struct ph_child_row row = {0};
    int rc = ph_session_child(session, args->words[0], &row);
    if (rc == 0 && !row.nodes.length && row.reason.length)
        ph_session_note(session, "%s has no instance: %s", args->words[0]->text, row.reason.data);
    ph_child_row_fini(&row);
    if (rc < 0)
        return rc;
    struct ph_rows *rows = ph_session_rows(session, "pid", columns, PH_COUNT_OF(columns), false);
    ph_instances(session->hub, args->words[0]->text, put_instance,
                 &(struct pids){rows, args->words[0]->text});
    return ph_rows_finish(rows);
}
