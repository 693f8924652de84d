#include "ipc/command/changes.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/base/rcu.h"
#include "engine/node/configured.h"
#include "engine/node/host.h"
#include "engine/spec/spec.h"
#include "ipc/command/command_run.h"
#include "ipc/command/settings.h"

enum { JUDGE_TIMEOUT_MS = 10000, KEPT_SHOWN = 20 };

static const struct ph_column columns[] = {
    {.key = "change", .type = PH_COLUMN_TEXT},
    {.key = "id", .type = PH_COLUMN_TEXT},
    {.key = "hub", .type = PH_COLUMN_TEXT},
    {.key = "node", .type = PH_COLUMN_TEXT, .optional = true},
};

void ph_changes_fini(struct ph_changes *changes)
{
    ph_text_fini(&changes->rows);
    ph_text_fini(&changes->kept);
}

static void add(struct ph_changes *changes, const char *change, const char *hub, const char *id,
                const char *node)
{
    const char *const fields[] = {change, id, hub, node};
    for (size_t i = 0; i < PH_COUNT_OF(fields); i++)
        ph_field_put(&changes->rows, fields[i]);
    ph_field_row(&changes->rows);
}

void ph_changes_add_gone(struct ph_changes *changes, const struct ph_hub *hub, const char *id,
                         bool stays, const char *node)
{
    add(changes, stays ? "stays" : "gone", ph_hub_name(hub), id, node);
}

void ph_changes_add_refused(struct ph_changes *changes, struct ph_session *session, const char *hub,
                            const char *id, const char *why)
{
    const struct ph_word *first = &session->statement->words[0];
    add(changes, "refused", hub, id, NULL);
    if (changes->explains)
        ph_session_warn(session, first, "`reload` will refuse %s: %s",
                        ph_shown(id, strlen(id)).text, why);
}

void ph_changes_add_new(struct ph_changes *changes, const char *hub, struct ph_ids *ids)
{
    size_t cursor = 0;
    const char *id;
    while ((id = ph_ids_next(ids, &cursor, NULL)))
        add(changes, "new", hub, id, NULL);
    ph_ids_fini(ids);
}

void ph_changes_add_options(struct ph_changes *changes, const char *hub,
                            const struct ph_hub_options *options,
                            const struct ph_hub_options *before)
{
    static const char between[] = " instead of ";
    struct ph_text differ = PH_TEXT_INIT;
    ph_hub_options_differ(options, before, &differ);
    for (char *rest = differ.data, *option; (option = strsep(&rest, ",")) && *option;) {
        char *end = strstr(option, between);
        if (end)
            *end = '\0';
        add(changes, "option", hub, option + strspn(option, " "), NULL);
    }
    ph_text_fini(&differ);
}

void ph_changes_add_settings(struct ph_changes *changes, struct ph_session *session,
                             const struct ph_settings *file)
{
    const struct ph_settings *settings = session->place.settings;
    for (enum ph_setting_key key = 0; settings && key < PH_SETTINGS; key++) {
        if (!ph_settings_are_edited(settings, file, key))
            continue;
        const char *has = ph_settings_get(settings, key), *value = ph_settings_get(file, key);
        struct ph_text pair = PH_TEXT_INIT;
        ph_text_printf(&pair, "%s=%s", ph_setting_name(key), value ? value : "");
        add(changes, "node", "", pair.data, ph_node_name(session->node));
        ph_text_fini(&pair);
        ph_session_warn(session, NULL,
                        "%s changes only with a restart of the node: until then it is %s",
                        ph_setting_name(key), has ? has : "not set");
    }
}

void ph_changes_add_command(struct ph_changes *changes, const char *hub,
                            const struct ph_statement *statement)
{
    struct ph_text line = PH_TEXT_INIT;
    for (size_t i = 0; i < statement->count; i++) {
        const struct ph_word *word = &statement->words[i];
        bool quoted = word->length == 0 || word->text[strcspn(word->text, " \t'\"#;")];
        ph_text_put(&line, i ? " " : "");
        ph_text_put(&line, quoted ? "'" : "");
        ph_text_printable(&line, word->text, word->length);
        ph_text_put(&line, quoted ? "'" : "");
    }
    add(changes, "runs", hub, ph_text_str(&line), NULL);
    ph_text_fini(&line);
}

void ph_changes_add_removal(struct ph_changes *changes, const struct ph_hub *hub,
                            const char *handler)
{
    struct ph_text line = PH_TEXT_INIT;
    ph_text_printf(&line, "hook remove %s", handler);
    add(changes, "runs", ph_hub_name(hub), ph_text_str(&line), NULL);
    ph_text_fini(&line);
}

static void add_kept(struct ph_changes *changes, const char *id)
{
    if (++changes->kept_count > KEPT_SHOWN)
        return;
    ph_text_put(&changes->kept, changes->kept.length ? ", " : "");
    ph_text_printable(&changes->kept, id, strlen(id));
}

static void add_judged(struct ph_changes *changes, const char *hub, const char *id,
                       enum ph_line judged)
{
    switch (judged) {
    case PH_LINE_START:
        add(changes, "new", hub, id, NULL);
        break;
    case PH_LINE_CHANGE:
        add(changes, "restart", hub, id, NULL);
        break;
    case PH_LINE_UPDATE:
        add(changes, "changed", hub, id, NULL);
        break;
    case PH_LINE_OLD:
        add_kept(changes, id);
        break;
    case PH_LINE_SAME:
    case PH_LINE_ENDED:
        break;
    }
}

/* Takes the next ids out of the list: as many as one step of the hub looks at. */
static bool next_slice(const struct ph_ids *ids, size_t *cursor, struct ph_ids *slice)
{
    const char *id;
    size_t length;
    while (slice->count < PH_JOB_SLICE && (id = ph_ids_next(ids, cursor, &length)))
        if (ph_ids_add(slice, id, length) < 0)
            break;
    return slice->count > 0;
}

/* A hub replaces no module by a program, and no program by a module. */
static bool runs_as_other_kind(const struct ph_hub *hub, const char *id, const struct ph_spec *line)
{
    size_t length = strlen(id);
    ph_rcu_enter();
    const struct ph_spec *has = ph_known_spec(hub, id, length);
    bool other = has && !has->module != !line->module && ph_line_runs(hub, id, length);
    ph_rcu_exit();
    return other;
}

static int judge_slice(struct ph_changes *changes, struct ph_session *session, struct ph_ids *slice,
                       struct ph_spec *line, const struct ph_start_options *options,
                       bool after_stop)
{
    struct ph_ids asked = {0};
    size_t cursor = 0;
    struct ph_op *op;
    const char *hub = ph_hub_name(session->hub), *id;
    (void)next_slice(slice, &cursor, &asked);
    int rc = ph_hub_judge(session->hub, &asked, line, options, &op);
    if (rc == 0)
        rc = ph_session_wait(session, op, JUDGE_TIMEOUT_MS);
    const struct ph_op_result *result = ph_op_result(op);
    cursor = 0;
    for (size_t i = 0;
         rc == 0 && i < result->reply_length && (id = ph_ids_next(slice, &cursor, NULL)); i++) {
        enum ph_line judged = (enum ph_line)(result->reply[i] - '0');
        if (judged == PH_LINE_CHANGE && !after_stop && runs_as_other_kind(session->hub, id, line))
            ph_changes_add_refused(changes, session, hub, id,
                                   "exists as another kind of child: stop it first");
        else
            add_judged(changes, hub, id, judged);
    }
    ph_op_put(op);
    return rc;
}

int ph_changes_add_line(struct ph_changes *changes, struct ph_session *session, struct ph_ids *ids,
                        struct ph_spec *line, uint64_t applied, bool after_stop)
{
    const struct ph_start_options options = {
        .if_exists = PH_IF_EXISTS_KEEP, .applied = applied, .force = session->place.force};
    struct ph_ids slice = {0};
    size_t cursor = 0;
    int rc = 0;
    while (rc == 0 && next_slice(ids, &cursor, &slice)) {
        rc = judge_slice(changes, session, &slice, line, &options, after_stop);
        ph_ids_fini(&slice);
    }
    ph_ids_fini(ids);
    return rc;
}

void ph_changes_say_kept(const struct ph_changes *changes, struct ph_session *session)
{
    if (changes->kept_count)
        ph_session_warn(session, NULL,
                        "the hub has newer lines than this file, which stay, for: %s%s; `reload "
                        "force=yes` applies the file",
                        ph_text_str(&changes->kept), changes->kept_count > KEPT_SHOWN ? ", …" : "");
}

int ph_changes_print(struct ph_text *text, struct ph_sink *sink, enum ph_form form)
{
    const char *fields[PH_COUNT_OF(columns)];
    struct ph_rows *rows =
        ph_rows_begin(sink, form, "change", columns, PH_COUNT_OF(columns), false);
    char *cursor = text->data;
    int rc = 0;
    while (rc == 0 && ph_field_next(&cursor, fields, PH_COUNT_OF(columns))) {
        ph_field_values(rows, columns, PH_COUNT_OF(columns), fields);
        rc = ph_rows_end_row(rows);
    }
    int finished = ph_rows_finish(rows);
    return rc < 0 ? rc : finished;
}

void ph_changes_json(struct ph_text *rows, struct ph_text *out)
{
    struct ph_text_sink sink = ph_text_sink(out);
    (void)!ph_changes_print(rows, &sink.sink, PH_FORM_JSON);
    while (out->length && out->data[out->length - 1] == '\n')
        out->data[--out->length] = '\0';
}
