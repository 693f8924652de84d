/* Finds the children that a TARGET selects, in the registry or the directory. */
#include "ipc/command/target.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/node/host.h"
#include "engine/node/node.h"
#include "engine/spec/ids.h"
#include "engine/spec/spec.h"
#include "ipc/command/natural.h"

enum { LISTED_MAX = 1024 }; /* ids of a condition that are looked up, in one read section */

/* ---- Reading the words ---------------------------------------------------------------------- */

static void list_nodes_rcu(const struct ph_members *members, struct ph_text *out)
{
    for (uint16_t slot = 0; slot < members->count; slot++)
        if (members->list[slot].state != PH_MEMBER_LEFT)
            ph_text_printf(out, "%s%s", out->length ? ", " : "", members->list[slot].name);
}

/* Is `name` a node of the hub? If not, `known` gets the names of all nodes. */
static bool knows_node(struct ph_hub *hub, const char *name, struct ph_text *known)
{
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(hub);
    bool found = members && ph_members_find(members, name, strlen(name)) != PH_NO_MEMBER;
    if (members && !found)
        list_nodes_rcu(members, known);
    ph_rcu_exit();
    const char *self = ph_host_of(hub)->node->name;
    if (!members)
        ph_text_put(known, self);
    return found || strcmp(name, self) == 0;
}

static int check_node(const struct ph_target *target, const struct ph_word *word, const char *name,
                      struct ph_script_error *error)
{
    struct ph_text known = PH_TEXT_INIT;
    int rc = 0;
    if (!knows_node(target->hub, name, &known))
        rc = ph_word_refuse(word, error, PH_ENOTFOUND, "there is no node %s; there is %s",
                            ph_shown(name, strlen(name)).text, ph_text_str(&known));
    ph_text_fini(&known);
    return rc;
}

static int add_ids(struct ph_target *target, const struct ph_word *word, enum ph_target_form form,
                   struct ph_script_error *error)
{
    struct ph_error said = {0};
    int rc = form == PH_TARGET_ID ? ph_ids_add(&target->ids, word->text, word->length)
                                  : ph_ids_add_range(&target->ids, word->text, &said);
    if (rc == 0)
        return 0;
    return ph_word_refuse(word, error, rc, "%s",
                          said.text[0]      ? said.text
                          : rc == PH_EUSAGE ? "an id is 1 to 255 bytes without spaces"
                                            : ph_error_text(rc));
}

static int add_word(struct ph_target *target, const struct ph_word *word,
                    struct ph_script_error *error)
{
    struct ph_target_word *matcher = &target->matchers[target->matcher_count];
    int rc = ph_target_word_read(word, matcher, error);
    if (rc < 0)
        return rc;
    if (matcher->form == PH_TARGET_ID || matcher->form == PH_TARGET_RANGE)
        return add_ids(target, word, matcher->form, error);
    if (matcher->form == PH_TARGET_NODE)
        rc = check_node(target, word, matcher->text, error);
    target->matcher_count += rc == 0;
    return rc;
}

static int compare_names(const void *a, const void *b)
{
    const struct ph_target_word *left = a, *right = b;
    return strcmp(left->text, right->text);
}

/* Moves the tags to the front and sorts them, so that a child is not compared with each one. */
static void sort_tags(struct ph_target *target)
{
    for (size_t i = 0; i < target->matcher_count; i++) {
        struct ph_target_word matcher = target->matchers[i];
        if (matcher.form != PH_TARGET_TAG)
            continue;
        target->matchers[i] = target->matchers[target->tag_count];
        target->matchers[target->tag_count++] = matcher;
    }
    qsort(target->matchers, target->tag_count, sizeof *target->matchers, compare_names);
}

static bool asks_for(const struct ph_expr *where, enum ph_child_past state)
{
    return where && ph_expr_asks_for(where, "state", ph_state_name((enum ph_state)state));
}

enum ph_target_past ph_where_asks_past(const struct ph_expr *where)
{
    if (asks_for(where, PH_CHILD_DONE))
        return asks_for(where, PH_CHILD_STOPPED) ? PH_PAST_ALL : PH_PAST_DONE;
    return asks_for(where, PH_CHILD_STOPPED) ? PH_PAST_STOPPED : PH_PAST_NONE;
}

int ph_target_init(struct ph_target *target, struct ph_hub *hub, const struct ph_word **words,
                   size_t count, const struct ph_expr *where, struct ph_script_error *error)
{
    *target = (struct ph_target){
        .hub = hub,
        .where = where,
        .matchers = ph_alloc((count + 1) * sizeof *target->matchers),
    };
    for (size_t i = 0; i < count; i++) {
        int rc = add_word(target, words[i], error);
        if (rc < 0) {
            ph_target_fini(target);
            return rc;
        }
    }
    if (count == 0)
        target->matchers[target->matcher_count++].form = PH_TARGET_ALL;
    sort_tags(target);
    ph_natural_sort(&target->ids);
    return 0;
}

void ph_target_fini(struct ph_target *target)
{
    ph_ids_fini(&target->ids);
    ph_free(target->matchers);
    target->matchers = NULL;
}

/* ---- Walking -------------------------------------------------------------------------------- */

struct walk {
    const struct ph_target *target;
    ph_subject_fn fn;
    /* Gets the named ids with which no child is wanted, also remembered ones; may be NULL. */
    bool (*missing)(void *arg, const char *id, size_t length);
    void *arg;
    struct ph_subject subject;
    bool stopped;
};

static bool matches(const struct ph_target_word *matcher, const struct ph_subject *subject)
{
    size_t length;
    if (matcher->form == PH_TARGET_ALL)
        return true;
    if (matcher->form == PH_TARGET_NODE)
        return ph_subject_is_on_rcu(subject, matcher->text);
    const char *id = ph_subject_id(subject, &length);
    return ph_target_word_matches(matcher, id, length);
}

static bool matches_tag(const struct ph_target *target, const struct ph_spec *spec)
{
    if (target->tag_count == 1) /* the usual case is cheaper without a search */
        return ph_spec_has_tag(spec, target->matchers[0].text);
    for (size_t i = 0; i < spec->tag_count; i++) {
        const struct ph_target_word tag = {.text = spec->tags[i]};
        if (bsearch(&tag, target->matchers, target->tag_count, sizeof tag, compare_names))
            return true;
    }
    return false;
}

static bool matches_any(const struct ph_target *target, const struct ph_subject *subject)
{
    if (target->tag_count && matches_tag(target, ph_subject_spec_rcu(subject)))
        return true;
    for (size_t i = target->tag_count; i < target->matcher_count; i++)
        if (matches(&target->matchers[i], subject))
            return true;
    return false;
}

/* For a child of this node: is the condition true for one of its instances, wherever that is? */
static bool holds_anywhere(struct walk *walk)
{
    struct ph_subject *subject = &walk->subject;
    const struct ph_child *child = subject->child;
    bool holds = ph_subject_find_rcu(subject, child->id, child->id_length) &&
                 ph_subject_replica_rcu(subject, NULL) &&
                 ph_subject_holds_rcu(subject, walk->target->where);
    ph_subject_set_child_rcu(subject, child);
    return holds;
}

static bool is_meant(struct walk *walk)
{
    const struct ph_target *target = walk->target;
    if (target->primaries && ph_subject_is_replica(&walk->subject))
        return false;
    return !target->where || ph_subject_holds_rcu(&walk->subject, target->where) ||
           (target->primaries && holds_anywhere(walk));
}

/* Passes the child to `fn` if the condition is true for it. */
static bool visit(struct walk *walk)
{
    if (!is_meant(walk))
        return true;
    walk->stopped = !walk->fn(walk->arg, &walk->subject);
    return !walk->stopped;
}

static bool visit_matching(void *arg, struct ph_subject *subject)
{
    struct walk *walk = arg;
    return !matches_any(walk->target, subject) || visit(walk);
}

static bool visit_past(void *arg, struct ph_subject *subject)
{
    const struct walk *walk = arg;
    bool stopped = subject->state == (int)PH_CHILD_STOPPED;
    bool meant = walk->target->past != (stopped ? PH_PAST_DONE : PH_PAST_STOPPED);
    return !meant || visit_matching(arg, subject);
}

/* Finds a child by id. With `local`, only children on this node count. */
static bool find_named(struct walk *walk, const char *id, size_t length)
{
    const struct ph_target *target = walk->target;
    if (!target->local)
        return ph_subject_find_rcu(&walk->subject, id, length);
    const struct ph_child *child = ph_registry_find_rcu(target->hub->registry, id, length);
    if (child)
        ph_subject_set_child_rcu(&walk->subject, child);
    return child != NULL;
}

static bool find_ended(struct walk *walk, const char *id, size_t length)
{
    enum ph_target_past past = walk->target->past;
    return (past == PH_PAST_NAMED || past == PH_PAST_BOTH) &&
           ph_subject_find_past_rcu(&walk->subject, id, length) &&
           (past == PH_PAST_NAMED || !matches_any(walk->target, &walk->subject));
}

/* Is it remembered here, and is the condition false for it? */
static bool is_ruled_out(struct walk *walk, const char *id, size_t length)
{
    const struct ph_expr *where = walk->target->where;
    return where && ph_subject_find_past_rcu(&walk->subject, id, length) &&
           !ph_subject_holds_rcu(&walk->subject, where);
}

/* Leaves out a child that another word also selects. */
static void visit_named(struct walk *walk, const char *id, size_t length)
{
    bool found = find_named(walk, id, length);
    if (!found && walk->missing)
        walk->stopped = !is_ruled_out(walk, id, length) && !walk->missing(walk->arg, id, length);
    else if (found ? !matches_any(walk->target, &walk->subject) : find_ended(walk, id, length))
        visit(walk);
}

/* If the condition names a few ids, they are looked up, and the other children are not visited. */
static bool walk_listed(struct walk *walk)
{
    const struct ph_expr *where = walk->target->where;
    struct ph_ids ids = {0};
    bool listed = where && ph_expr_list_ids(where, LISTED_MAX, &ids);
    size_t cursor = 0, length;
    ph_natural_sort(&ids);
    for (const char *id; listed && !walk->stopped && (id = ph_ids_next(&ids, &cursor, &length));)
        if (find_named(walk, id, length))
            visit_matching(walk, &walk->subject);
    ph_ids_fini(&ids);
    return listed;
}

/* The named ids come first, and in their order. */
static void walk_all(struct walk *walk)
{
    const struct ph_target *target = walk->target;
    struct ph_id_walk named = {.ids = &target->ids};
    size_t length;
    walk->subject.now_ms = ph_now_ms();
    ph_rcu_enter();
    ph_subject_open_rcu(&walk->subject, target->hub);
    for (const char *id;
         !walk->stopped && (id = ph_subject_next_id_rcu(&walk->subject, &named, &length));)
        visit_named(walk, id, length);
    if (!walk->stopped && target->matcher_count && target->past != PH_PAST_ONLY &&
        !walk_listed(walk))
        ph_subject_each_rcu(&walk->subject, target->local, visit_matching, walk);
    if (!walk->stopped && target->matcher_count && target->past && target->past != PH_PAST_NAMED)
        ph_subject_each_past_rcu(&walk->subject, visit_past, walk);
    ph_rcu_exit();
    ph_subject_fini(&walk->subject);
}

void ph_target_each(const struct ph_target *target, ph_subject_fn fn, void *arg)
{
    walk_all(&(struct walk){.target = target, .fn = fn, .arg = arg});
}

size_t ph_target_add_stopping(const struct ph_target *target, const struct ph_ids *earlier,
                              struct ph_ids *ids)
{
    struct ph_subject subject = {0};
    size_t cursor = 0, length, count = 0;
    for (const char *id; (id = ph_ids_next(earlier, &cursor, &length));) {
        ph_rcu_enter();
        ph_subject_open_rcu(&subject, target->hub);
        bool stops = ph_subject_lingers_rcu(&subject, id, length);
        ph_rcu_exit();
        count += stops && ph_ids_add(ids, id, length) == 0;
    }
    ph_subject_fini(&subject);
    return count;
}

struct collection {
    struct ph_ids *ids;
    struct ph_ids *absent; /* gets those of them that do not run, unless it is NULL */
    int rc;
};

static bool add_id(struct collection *collection, const char *id, size_t length, bool absent)
{
    collection->rc = ph_ids_add(collection->ids, id, length);
    if (collection->rc == 0 && absent && collection->absent)
        collection->rc = ph_ids_add(collection->absent, id, length);
    return collection->rc == 0;
}

static bool collect(void *collection, struct ph_subject *subject)
{
    size_t length;
    const char *id = ph_subject_id(subject, &length);
    return add_id(collection, id, length,
                  subject->state == (int)PH_CHILD_STOPPED || subject->state == (int)PH_CHILD_DONE);
}

/* Such an id is left to the request, which reports it or brings it back. */
static bool collect_missing(void *collection, const char *id, size_t length)
{
    return add_id(collection, id, length, true);
}

static int select_ids(const struct ph_target *target, struct ph_ids *ids, struct ph_ids *absent)
{
    struct collection collection = {.ids = ids, .absent = absent};
    walk_all(&(struct walk){
        .target = target, .fn = collect, .missing = collect_missing, .arg = &collection});
    if (collection.rc < 0)
        ph_ids_fini(ids);
    else if (target->matcher_count)
        ph_natural_sort(ids);
    return collection.rc;
}

int ph_target_ids(const struct ph_target *target, struct ph_ids *ids)
{
    return select_ids(target, ids, NULL);
}

int ph_target_ids_and_absent(const struct ph_target *target, bool named_return, struct ph_ids *ids,
                             struct ph_id_set **absent)
{
    if (named_return && !target->matcher_count) {
        *absent = NULL;
        return ph_target_ids(target, ids);
    }
    struct ph_ids returning = {0};
    int rc = named_return ? ph_ids_add_all(&returning, &target->ids) : 0;
    if (rc == 0)
        rc = select_ids(target, ids, &returning);
    if (rc == 0)
        *absent = ph_id_set_create(&returning);
    ph_ids_fini(&returning);
    return rc;
}
