/* Finds the children that a TARGET selects, in the registry or the directory. */
#include "ipc/command/target.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/node/host.h"
#include "engine/node/node.h"
#include "engine/spec/spec.h"

enum { SECTION_IDS = 1024 }; /* ids that are looked up in one read section, which should be short */

static size_t digits_at(const char *text, size_t *zeros)
{
    size_t zero = 0, end;
    while (text[zero] == '0')
        zero++;
    for (end = zero; text[end] >= '0' && text[end] <= '9'; end++)
        ;
    *zeros = zero;
    return end;
}

/* Compares two numbers by value, and moves both texts behind them. */
static int compare_numbers(const char **a, const char **b)
{
    size_t zeros_a, zeros_b;
    size_t end_a = digits_at(*a, &zeros_a), end_b = digits_at(*b, &zeros_b);
    size_t length_a = end_a - zeros_a, length_b = end_b - zeros_b;
    int order = 0;
    if (length_a != length_b)
        order = length_a < length_b ? -1 : 1;
    else
        order = memcmp(*a + zeros_a, *b + zeros_b, length_a);
    *a += end_a;
    *b += end_b;
    return order;
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

int ph_natural_compare(const char *a, const char *b)
{
    const char *whole_a = a, *whole_b = b;
    while (*a && *b) {
        if (is_digit(*a) && is_digit(*b)) {
            int order = compare_numbers(&a, &b);
            if (order)
                return order;
        } else if (*a != *b) {
            return (unsigned char)*a < (unsigned char)*b ? -1 : 1;
        } else {
            a++;
            b++;
        }
    }
    if (*a || *b)
        return *a ? 1 : -1;
    return strcmp(whole_a, whole_b); /* 07 and 7 are equal numbers, but different texts */
}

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

static int compare_ids(const void *a, const void *b)
{
    return ph_natural_compare(*(const char *const *)a, *(const char *const *)b);
}

/* The ids, sorted and without duplicates. `*count` is set to their number. */
static const char **sort_ids(const struct ph_ids *ids, size_t *count)
{
    const char **sorted = ph_alloc((ids->count + 1) * sizeof *sorted);
    size_t cursor = 0, length, filled = 0, unique = 0;
    for (const char *id; (id = ph_ids_next(ids, &cursor, &length));)
        sorted[filled++] = id;
    qsort(sorted, filled, sizeof *sorted, compare_ids);
    for (size_t i = 0; i < filled; i++)
        if (!unique || strcmp(sorted[unique - 1], sorted[i]) != 0)
            sorted[unique++] = sorted[i];
    *count = unique;
    return sorted;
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
    target->sorted = sort_ids(&target->ids, &target->ids.count);
    return 0;
}

void ph_target_fini(struct ph_target *target)
{
    ph_ids_fini(&target->ids);
    ph_free(target->sorted);
    ph_free(target->matchers);
    target->sorted = NULL;
    target->matchers = NULL;
}

/* ---- Walking -------------------------------------------------------------------------------- */

struct walk {
    const struct ph_target *target;
    ph_subject_fn fn;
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
static bool find_named(struct walk *walk, const char *id)
{
    const struct ph_target *target = walk->target;
    size_t length = strlen(id);
    if (!target->local)
        return ph_subject_find_rcu(&walk->subject, id, length);
    const struct ph_child *child = ph_registry_find_rcu(target->hub->registry, id, length);
    if (child)
        ph_subject_set_child_rcu(&walk->subject, child);
    return child != NULL;
}

static bool find_ended(struct walk *walk, const char *id)
{
    enum ph_target_past past = walk->target->past;
    return (past == PH_PAST_NAMED || past == PH_PAST_BOTH) &&
           ph_subject_find_past_rcu(&walk->subject, id, strlen(id)) &&
           (past == PH_PAST_NAMED || !matches_any(walk->target, &walk->subject));
}

/* Visits the named children, except those that another word also selects. */
static void walk_named(struct walk *walk)
{
    const struct ph_target *target = walk->target;
    for (size_t i = 0; i < target->ids.count && !walk->stopped; i++) {
        if (i % SECTION_IDS == 0) {
            ph_rcu_exit();
            ph_rcu_enter();
            ph_subject_open_rcu(&walk->subject, target->hub);
        }
        const char *id = target->sorted[i];
        if (find_named(walk, id) ? !matches_any(target, &walk->subject) : find_ended(walk, id))
            visit(walk);
    }
}

/* If the condition names a few ids, they are looked up, and the other children are not visited. */
static bool walk_listed(struct walk *walk)
{
    const struct ph_expr *where = walk->target->where;
    struct ph_ids ids = {0};
    bool listed = where && ph_expr_list_ids(where, SECTION_IDS, &ids);
    size_t count = 0;
    const char **sorted = listed ? sort_ids(&ids, &count) : NULL;
    for (size_t i = 0; i < count && !walk->stopped; i++)
        if (find_named(walk, sorted[i]))
            visit_matching(walk, &walk->subject);
    ph_free(sorted);
    ph_ids_fini(&ids);
    return listed;
}

void ph_target_each(const struct ph_target *target, ph_subject_fn fn, void *arg)
{
    struct walk walk = {.target = target, .fn = fn, .arg = arg, .subject.now_ms = ph_now_ms()};
    ph_rcu_enter();
    walk_named(&walk);
    ph_subject_open_rcu(&walk.subject, target->hub);
    if (!walk.stopped && target->matcher_count && target->past != PH_PAST_ONLY &&
        !walk_listed(&walk))
        ph_subject_each_rcu(&walk.subject, target->local, visit_matching, &walk);
    if (!walk.stopped && target->matcher_count && target->past && target->past != PH_PAST_NAMED)
        ph_subject_each_past_rcu(&walk.subject, visit_past, &walk);
    ph_rcu_exit();
    ph_subject_fini(&walk.subject);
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
    struct ph_ids ids;
    struct ph_ids *absent; /* gets those of them that do not run, unless it is NULL */
    int rc;
};

static void add_id(struct collection *collection, const char *id, size_t length, bool absent)
{
    collection->rc = ph_ids_add(&collection->ids, id, length);
    if (collection->rc == 0 && absent && collection->absent)
        collection->rc = ph_ids_add(collection->absent, id, length);
}

static bool collect(void *arg, struct ph_subject *subject)
{
    struct collection *collection = arg;
    size_t length;
    const char *id = ph_subject_id(subject, &length);
    add_id(collection, id, length,
           subject->state == (int)PH_CHILD_STOPPED || subject->state == (int)PH_CHILD_DONE);
    return collection->rc == 0;
}

/* Is a named id left to the request, because no child is wanted with it? A condition also holds
 * back one that is remembered here. */
static bool is_missing_rcu(const struct ph_target *target, struct ph_subject *subject,
                           const char *id)
{
    if (ph_subject_find_rcu(subject, id, strlen(id)))
        return false;
    return !target->where || !ph_subject_find_past_rcu(subject, id, strlen(id)) ||
           ph_subject_holds_rcu(subject, target->where);
}

static void collect_missing(const struct ph_target *target, struct collection *collection)
{
    struct ph_subject subject = {0};
    for (size_t i = 0; i < target->ids.count && collection->rc == 0; i++) {
        const char *id = target->sorted[i];
        ph_rcu_enter();
        ph_subject_open_rcu(&subject, target->hub);
        bool missing = is_missing_rcu(target, &subject, id);
        ph_rcu_exit();
        if (missing)
            add_id(collection, id, strlen(id), true);
    }
    ph_subject_fini(&subject);
}

static int select_ids(const struct ph_target *target, struct ph_ids *ids, struct ph_ids *absent)
{
    struct collection collection = {.absent = absent};
    ph_target_each(target, collect, &collection);
    collect_missing(target, &collection);
    size_t count;
    const char **sorted = sort_ids(&collection.ids, &count);
    for (size_t i = 0; i < count && collection.rc == 0; i++)
        collection.rc = ph_ids_add(ids, sorted[i], strlen(sorted[i]));
    ph_free(sorted);
    ph_ids_fini(&collection.ids);
    if (collection.rc < 0)
        ph_ids_fini(ids);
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
    int rc = 0;
    for (size_t i = 0; named_return && i < target->ids.count && rc == 0; i++)
        rc = ph_ids_add(&returning, target->sorted[i], strlen(target->sorted[i]));
    if (rc == 0)
        rc = select_ids(target, ids, &returning);
    if (rc == 0)
        *absent = ph_id_set_create(&returning);
    ph_ids_fini(&returning);
    return rc;
}
