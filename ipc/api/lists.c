/* The lists of ipc/prochub.h. Those with a query run the command of the same name, and take its
 * items before they become text (struct ph_session_items), so the two cannot differ. */
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/spec/spec.h"
#include "ipc/api/caller_sink.h"
#include "ipc/api/frontend.h"
#include "ipc/command/child_row.h"
#include "ipc/command/client.h"
#include "ipc/command/command_run.h"
#include "ipc/command/node_list.h"

/* ---- One child ------------------------------------------------------------------------------ */

/* An item, and the memory that it points into. */
struct found {
    struct ph_child_item item;
    struct ph_child_row row;
    struct ph_spec *spec;
    struct ph_meta *meta;
};

static void fill_item(struct found *found)
{
    const struct ph_spec *spec = found->spec;
    found->meta = ph_alloc(spec->meta_count * sizeof *found->meta);
    for (size_t i = 0; i < spec->meta_count; i++)
        found->meta[i] = (struct ph_meta){spec->meta[i].key, spec->meta[i].value};
    found->item = (struct ph_child_item){
        .info = found->row.info,
        .node = found->row.node,
        .module = ph_text_str(&found->row.module),
        .spec = ph_text_str(&found->row.spec),
        .reason = ph_text_str(&found->row.reason),
        .tags = (const char *const *)spec->tags,
        .tag_count = spec->tag_count,
        .meta = found->meta,
        .meta_count = spec->meta_count,
    };
    if ((int64_t)found->item.info.since_ms < 0) /* this node's clock has begun later */
        found->item.info.since_ms = 0;
}

static struct found *copy_rcu(struct ph_subject *subject)
{
    struct found *found = ph_alloc(sizeof *found);
    found->row.wants_spec = true;
    ph_child_row_read_rcu(&found->row, subject);
    found->spec = ph_spec_copy(ph_subject_spec_rcu(subject));
    fill_item(found);
    return found;
}

int ph_find(struct ph_hub *hub, const char *id, struct ph_child_item **child)
{
    struct ph_subject subject = {0};
    ph_rcu_enter();
    ph_subject_open_rcu(&subject, hub);
    bool known = ph_subject_find_rcu(&subject, id, strlen(id)) ||
                 ph_subject_find_past_rcu(&subject, id, strlen(id));
    if (known)
        *child = &copy_rcu(&subject)->item;
    ph_rcu_exit();
    ph_subject_fini(&subject);
    return known ? 0 : PH_ENOTFOUND;
}

void ph_child_item_destroy(struct ph_child_item *child)
{
    if (!child)
        return;
    struct found *found = ph_container_of(child, struct found, item);
    ph_child_row_fini(&found->row);
    ph_spec_put(found->spec);
    ph_free(found->meta);
    ph_free(found);
}

/* ---- Queries -------------------------------------------------------------------------------- */

struct query {
    struct ph_session_items items;
    struct ph_hub *hub;
    bool (*on_child)(void *arg, const struct ph_child_item *);
    bool (*on_log)(void *arg, const struct ph_log_item *);
    void *arg;
};

/* A query may come from outside the program: it starts no second command and reads no variable. */
static int check_query(const struct ph_script *script, struct ph_error *error)
{
    const struct ph_statement *statement = ph_script_at(script, 0);
    if (ph_script_count(script) > 1)
        return ph_error_set(error, PH_EUSAGE, "a query has one line, and no ';'");
    for (size_t i = 0; i < statement->count; i++)
        if (statement->words[i].variable)
            return ph_error_set(error, PH_EUSAGE, "%s: a query has no variables; put it in '…'",
                                ph_word_shown(&statement->words[i]).text);
    return 0;
}

static int run_statement(struct query *query, const struct ph_statement *statement,
                         struct ph_error *error)
{
    struct ph_node *node = ph_host_of(query->hub)->node;
    struct ph_caller_sink sink;
    struct ph_session session;
    ph_caller_sink_init(&sink);
    ph_session_init(&session, node, ph_hub_name(query->hub));
    session.place = *ph_frontend_place(node);
    session.items = &query->items;
    int rc = session.hub == query->hub
                 ? ph_session_run(&session, "query", statement, PH_FORM_TSV, &sink.sink)
                 : PH_EGONE;
    ph_session_fini(&session);
    /* Only the caller's function can cancel: it has had enough. */
    return ph_caller_sink_result(&sink, rc == PH_ECANCELED ? 0 : rc, error);
}

/* The id if the statement asks for the log of one OS process that has not ended, else NULL. */
static const struct ph_word *one_living_process(struct ph_hub *hub,
                                                const struct ph_statement *statement)
{
    struct ph_script_error ignored;
    struct ph_child_item *child;
    struct ph_args args;
    if (ph_command_read(statement, false, &args, &ignored) < 0)
        return NULL;
    const struct ph_word *id = ph_logs_name_one(&args) ? args.words[0] : NULL;
    ph_args_fini(&args);
    if (!id || ph_find(hub, id->text, &child) < 0)
        return NULL;
    bool living = !*child->module && child->info.state < PH_STATES;
    ph_child_item_destroy(child);
    return living ? id : NULL;
}

/* Another node answers `logs ID` with finished text, and only a list of ids with items. So a single
 * id is named twice, which nodes of earlier versions understand, too. */
static int run_logs(struct query *query, const struct ph_statement *statement,
                    struct ph_error *error)
{
    const struct ph_word *id = one_living_process(query->hub, statement);
    if (!id)
        return run_statement(query, statement, error);
    size_t count = statement->count + 1;
    struct ph_statement list = {ph_alloc(count * sizeof *id), count, count, false};
    memcpy(list.words, statement->words, statement->count * sizeof *id);
    list.words[count - 1] = *id;
    int rc = run_statement(query, &list, error);
    ph_free(list.words);
    return rc;
}

static int run_query(struct query *query, const char *verb, const char *words,
                     struct ph_error *error)
{
    struct ph_text text = PH_TEXT_INIT;
    struct ph_script_error syntax = {0};
    struct ph_script *script;
    ph_text_printf(&text, "%s %s", verb, words ? words : "all");
    int rc = ph_script_parse("query", text.data, text.length, &script, &syntax);
    ph_text_fini(&text);
    if (rc < 0)
        return ph_error_set(error, rc, "query: %s", syntax.error.text);
    rc = check_query(script, error);
    if (rc == 0)
        rc = (query->on_log ? run_logs : run_statement)(query, ph_script_at(script, 0), error);
    ph_script_destroy(script);
    return rc;
}

static int take_child(struct ph_session_items *items, const char *id)
{
    struct query *query = ph_container_of(items, struct query, items);
    struct ph_child_item *child;
    if (ph_find(query->hub, id, &child) < 0)
        return 0; /* it has gone since it was selected */
    bool more = query->on_child(query->arg, child);
    ph_child_item_destroy(child);
    return more ? 0 : PH_ECANCELED;
}

int ph_children(struct ph_hub *hub, const char *words,
                bool (*fn)(void *arg, const struct ph_child_item *), void *arg,
                struct ph_error *error)
{
    struct query query = {.items.child = take_child, .hub = hub, .on_child = fn, .arg = arg};
    return run_query(&query, "children", words, error);
}

static int take_line(struct ph_session_items *items, const char *id, size_t id_length,
                     const struct ph_log_line *line)
{
    struct query *query = ph_container_of(items, struct query, items);
    char *name = ph_copy_text(id, id_length), *text = ph_copy_text(line->text, line->length);
    const struct ph_log_item item = {
        .id = name,
        .seq = line->seq,
        .wall_ms = line->wall_ms,
        .text = text,
        .length = line->length,
        .error = line->error,
        .partial = line->partial,
    };
    bool more = query->on_log(query->arg, &item);
    ph_free(name);
    ph_free(text);
    return more ? 0 : PH_ECANCELED;
}

int ph_logs(struct ph_hub *hub, const char *words,
            bool (*fn)(void *arg, const struct ph_log_item *), void *arg, struct ph_error *error)
{
    struct query query = {.items.line = take_line, .hub = hub, .on_log = fn, .arg = arg};
    return run_query(&query, "logs", words, error);
}

void ph_nodes(struct ph_hub *hub, bool (*fn)(void *arg, const struct ph_node_item *), void *arg)
{
    ph_node_list(hub, ph_frontend_links(ph_host_of(hub)->node), fn, arg);
}
