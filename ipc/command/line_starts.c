/* See line_starts.h. */
#include "ipc/command/line_starts.h"

#include <search.h>
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/op.h"
#include "engine/hub/after.h"
#include "engine/node/host.h"
#include "engine/spec/spec.h"
#include "ipc/command/command_run.h"

enum { SETTLE_MS = 3000 }; /* longest wait for the start of the children */

/* A request that is not posted yet. */
struct held {
    struct ph_hub *hub;   /* referenced */
    struct ph_spec *spec; /* referenced */
    struct ph_ids ids;
    struct ph_start_options options;
    const char *needs;            /* the rest of its `after=`; NULL: not looked at yet */
    struct ph_line_start *needer; /* is posted after this one */
};

struct ph_line_start {
    struct ph_line_start *next;
    struct held *held;
    struct ph_op *op; /* NULL: it is held, or … */
    int code;         /* … could not be posted */
    char *why;
    char *script;
    uint32_t line, column;
    bool tolerated; /* by `try` */
    bool locked;    /* a lock held its request when the run ended */
    char hub[PH_NAME_MAX + 1];
    struct ph_ids ids; /* a copy, for a refusal of all */
    struct ph_line_hashes hashes;
};

static struct ph_line_start *append(struct ph_line_starts *starts, const struct ph_session *session,
                                    struct ph_line_hashes hashes)
{
    struct ph_line_start *start = ph_alloc(sizeof *start);
    const struct ph_word *word = &session->statement->words[0];
    start->script = ph_copy_text(session->script, strlen(session->script));
    start->line = word->line;
    start->column = word->column;
    start->tolerated = session->statement->tolerated;
    snprintf(start->hub, sizeof start->hub, "%s", ph_hub_name(session->hub));
    start->hashes = hashes;
    *(starts->last ? &starts->last->next : &starts->first) = start;
    starts->last = start;
    return start;
}

static struct ph_line_hashes hashes_of(struct ph_spec *spec, const struct ph_start_options *options)
{
    return (struct ph_line_hashes){.asked = ph_spec_hash(spec), .applied = options->applied};
}

static struct ph_ids copy_ids(const struct ph_ids *ids)
{
    struct ph_ids copy = *ids;
    copy.capacity = ids->length;
    copy.bytes = memcpy(ph_alloc_raw(ids->length), ids->bytes, ids->length);
    return copy;
}

static void hold(struct ph_line_starts *starts, struct ph_session *session, struct ph_ids *ids,
                 struct ph_spec *spec, const struct ph_start_options *options)
{
    struct held *held = ph_alloc(sizeof *held);
    *held = (struct held){
        .hub = session->hub,
        .spec = ph_spec_get(spec),
        .ids = *ids,
        .options = *options,
    };
    ph_host_get(ph_host_of(held->hub));
    *ids = (struct ph_ids){0};
    append(starts, session, hashes_of(spec, options))->held = held;
    starts->last->ids = copy_ids(&held->ids);
    if (!starts->first_held)
        starts->first_held = starts->last;
}

static void tell_all_refused(const struct ph_line_starts *starts, const char *hub,
                             const struct ph_ids *ids, struct ph_line_hashes hashes)
{
    size_t cursor = 0;
    for (const char *id; (id = ph_ids_next(ids, &cursor, NULL));)
        starts->refused(starts->arg, hub, id, hashes);
}

int ph_line_starts_add(struct ph_line_starts *starts, struct ph_session *session,
                       struct ph_ids *ids, struct ph_spec *spec,
                       const struct ph_start_options *options, bool early)
{
    struct ph_error error = {0};
    struct ph_op *op;
    if (early || (spec->after && starts->first_held)) { /* it may need one that is held */
        hold(starts, session, ids, spec, options);
        return 0;
    }
    struct ph_ids copy = copy_ids(ids);
    int rc = ph_start(session->hub, ids, spec, options, &op, &error);
    ph_ids_fini(ids);
    if (rc < 0) {
        tell_all_refused(starts, ph_hub_name(session->hub), &copy, hashes_of(spec, options));
        ph_ids_fini(&copy);
        return ph_session_refuse(session, NULL, rc, &error);
    }
    append(starts, session, hashes_of(spec, options))->op = op;
    starts->last->ids = copy;
    return 0;
}

/* ---- Held requests --------------------------------------------------------------------------- */

/* A child of a held request, in a tree by ids. */
struct named {
    struct ph_line_start *start;
    char id[PH_ID_MAX + 1];
};

static int compare(const void *a, const void *b)
{
    return strcmp(((const struct named *)a)->id, ((const struct named *)b)->id);
}

static void name_children(void **tree, struct ph_line_start *start)
{
    size_t cursor = 0, length;
    const char *id;
    while ((id = ph_ids_next(&start->held->ids, &cursor, &length))) {
        struct named *named = ph_alloc(sizeof *named);
        named->start = start;
        memcpy(named->id, id, length);
        if (*(struct named **)tsearch(named, tree, compare) != named)
            ph_free(named);
    }
}

/* The next held request that this one needs, or NULL. */
static struct ph_line_start *next_needed(void *const *tree, struct held *held)
{
    size_t length;
    const char *name;
    if (!held->needs)
        held->needs = held->spec->after;
    while ((name = ph_after_next(&held->needs, &length))) {
        struct named wanted = {0};
        memcpy(wanted.id, name, length < PH_ID_MAX ? length : PH_ID_MAX);
        struct named **found = tfind(&wanted, tree, compare);
        if (found && (*found)->start->held)
            return (*found)->start;
    }
    return NULL;
}

/* Returns the one that has waited for this one, or NULL. */
static struct ph_line_start *post(struct ph_line_start *start)
{
    struct held *held = start->held;
    struct ph_line_start *needer = held->needer;
    struct ph_error error = {0};
    start->code = ph_start(held->hub, &held->ids, held->spec, &held->options, &start->op, &error);
    if (start->code < 0) {
        start->op = NULL;
        start->why = ph_copy_text(error.text, strlen(error.text));
    }
    ph_ids_fini(&held->ids);
    ph_spec_put(held->spec);
    ph_hub_put(held->hub);
    ph_free(held);
    start->held = NULL;
    return needer;
}

/* The hub refuses the request that closes a circle, so the last one found is posted last. */
static void post_circle(struct ph_line_start *last)
{
    struct ph_line_start *first = NULL;
    while (last) {
        struct ph_line_start *needer = last->held->needer;
        last->held->needer = first;
        first = last;
        last = needer;
    }
    while (first)
        first = post(first);
}

/* Depth first, but without recursion: a chain may be as long as the file. */
static void post_after_needed(void *const *tree, struct ph_line_start *start)
{
    while (start) {
        struct ph_line_start *needed = next_needed(tree, start->held);
        if (needed && needed->held->needs) {
            post_circle(start);
            return;
        }
        if (needed)
            needed->held->needer = start;
        start = needed ? needed : post(start);
    }
}

void ph_line_starts_release(struct ph_line_starts *starts)
{
    void *tree = NULL;
    for (struct ph_line_start *start = starts->first_held; start; start = start->next)
        if (start->held)
            name_children(&tree, start);
    for (struct ph_line_start *start = starts->first_held; start; start = start->next)
        if (start->held)
            post_after_needed(&tree, start);
    starts->first_held = NULL;
    tdestroy(tree, ph_free);
}

/* ---- Results --------------------------------------------------------------------------------- */

static void say(struct ph_session *session, const struct ph_line_start *start, int code,
                const char *text)
{
    struct ph_position at = {start->script, start->line, start->column};
    ph_say_error(session->sink, session->form, at, code, text);
}

static void say_failures(struct ph_session *session, const struct ph_line_start *start)
{
    const struct ph_op_result *result = ph_op_result(start->op);
    if (result->code < 0 && !result->failure_count) /* the whole request was refused */
        say(session, start, result->code, result->text);
    for (size_t i = 0; i < result->failure_count; i++) {
        const struct ph_op_failure *failure = &result->failures[i];
        struct ph_text text = PH_TEXT_INIT;
        ph_text_printf(&text, "%s: %s", failure->id, failure->text);
        say(session, start, failure->code, ph_text_str(&text));
        ph_text_fini(&text);
    }
}

/* Why the hub has not taken the line, or 0. It has taken one whose program cannot be started: that
 * is tried again. */
static int refusal_of(const struct ph_op_result *result)
{
    for (size_t i = 0; i < result->failure_count; i++)
        if (ph_error_class(result->failures[i].code) == PH_CLASS_REFUSED)
            return result->failures[i].code;
    return result->failure_count ? 0 : result->code;
}

static bool has_begun(const struct ph_line_start *start)
{
    return atomic_load_explicit(&start->op->begun, memory_order_relaxed);
}

/* Does a lock hold the line's request? */
static bool is_locked(struct ph_session *session, const struct ph_line_start *start,
                      struct ph_status *status)
{
    struct ph_hub *hub = ph_hub_get(session->node, start->hub);
    if (hub)
        ph_status(hub, status);
    ph_hub_put(hub);
    return status->level > PH_PRIORITY_LOCKED && status->held && !has_begun(start);
}

/* Without this a reload would look as if it were applied. Once for the lines of one hub in a row:
 * `told` is the hub that was named last. */
static void say_locked(struct ph_session *session, const struct ph_line_start *start,
                       const char *holder, char told[PH_NAME_MAX + 1])
{
    if (!session->place.again || strcmp(told, start->hub) == 0)
        return;
    memcpy(told, start->hub, sizeof start->hub);
    ph_session_warn(session, NULL,
                    "the lock %s of the hub %s holds the `start` lines from %s:%u on: they are "
                    "applied when it ends",
                    holder, start->hub, start->script, (unsigned)start->line);
}

/* Prints the failures that are known by then, and returns the refusal, or 0. PH_ECANCELED: the node
 * ends, and a lock holds the request. */
static int settle(struct ph_session *session, struct ph_line_start *start, uint64_t until_ms,
                  char told[PH_NAME_MAX + 1])
{
    uint64_t now_ms = ph_now_ms();
    struct ph_status status = {0};
    if (!start->op) {
        say(session, start, start->code, start->why);
        return start->code;
    }
    int rc = ph_op_wait(start->op, now_ms < until_ms ? until_ms - now_ms : 0, &session->waiter);
    if (rc == 0) {
        say_failures(session, start);
        return refusal_of(ph_op_result(start->op));
    }
    start->locked = is_locked(session, start, &status);
    if (start->locked && rc == PH_ECANCELED)
        return rc;
    if (start->locked)
        say_locked(session, start, status.holder, told);
    return 0;
}

/* A line that a later request has overtaken was taken, and so was one that is only not saved. */
static void tell_failed(const struct ph_line_starts *starts, const struct ph_line_start *start)
{
    const struct ph_op_result *result = start->op ? ph_op_result(start->op) : NULL;
    if (!result || (!result->failure_count && result->changed + result->same < start->ids.count))
        tell_all_refused(starts, start->hub, &start->ids, start->hashes);
    for (size_t i = 0; result && i < result->failure_count; i++) {
        int code = result->failures[i].code;
        if (ph_error_class(code) == PH_CLASS_REFUSED && code != PH_ESUPERSEDED)
            starts->refused(starts->arg, start->hub, result->failures[i].id, start->hashes);
    }
}

static void destroy(struct ph_line_start *start)
{
    ph_op_put(start->op);
    ph_ids_fini(&start->ids);
    ph_free(start->why);
    ph_free(start->script);
    ph_free(start);
}

/* Forgets the requests that no lock holds any more, and with `ends` all. Takes back the lines that
 * were refused since, or will never begin: the latest first, so that the oldest `applied` stays. */
static void review_locked(struct ph_line_starts *starts, bool ends)
{
    for (struct ph_line_start **link = &starts->locked, *start; (start = *link);) {
        bool begun = has_begun(start), done = ph_op_wait(start->op, 0, NULL) == 0;
        if (!begun && !done && !ends) {
            link = &start->next;
            continue;
        }
        if (!begun && !done)
            tell_all_refused(starts, start->hub, &start->ids, start->hashes);
        else if (done && refusal_of(ph_op_result(start->op)))
            tell_failed(starts, start);
        *link = start->next;
        destroy(start);
    }
}

void ph_line_starts_review_locked(struct ph_line_starts *starts)
{
    review_locked(starts, false);
}

int ph_line_starts_end(struct ph_line_starts *starts, struct ph_session *session)
{
    char told[PH_NAME_MAX + 1] = "";
    int refusal = 0;
    review_locked(starts, false);
    ph_line_starts_release(starts);
    uint64_t until_ms = ph_now_ms() + SETTLE_MS;
    while (starts->first) {
        struct ph_line_start *start = starts->first;
        int code = settle(session, start, until_ms, told);
        if (code && !start->locked)
            tell_failed(starts, start);
        if (!refusal && !start->tolerated)
            refusal = code;
        starts->first = start->next;
        if (start->locked) {
            start->next = starts->locked;
            starts->locked = start;
        } else {
            destroy(start);
        }
    }
    starts->last = NULL;
    return refusal;
}

void ph_line_starts_drop_locked(struct ph_line_starts *starts)
{
    review_locked(starts, true);
}
