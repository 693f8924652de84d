#include "ipc/command/subject.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/replicas.h"
#include "engine/node/host.h"
#include "engine/node/node.h"
#include "engine/spec/spec.h"
#include "engine/strategy/strategy.h"
#include "ipc/command/child_row.h"
#include "ipc/command/command_run.h"
#include "ipc/command/command_watch.h"
#include "ipc/command/condition.h"
#include "ipc/command/natural.h"
#include "ipc/command/pick.h"
#include "ipc/command/plan.h"
#include "ipc/command/target.h"
#include "ipc/command/top_fields.h"

/* A hub of three nodes, made by hand: n1 is this one, n2 is in the view, n3 is down. */
struct fixture {
    struct ph_node node;
    struct ph_host host;
    struct ph_cluster cluster;
    uint64_t clock;
};

enum { MEMBERS = 3 };

static struct ph_members *make_members(void)
{
    struct ph_members *members = ph_alloc(sizeof *members + MEMBERS * sizeof *members->list);
    uint64_t hashes[2];
    uint32_t order[2];
    members->count = MEMBERS;
    for (uint16_t slot = 0; slot < MEMBERS; slot++) {
        struct ph_member_info *info = &members->list[slot];
        snprintf(info->name, sizeof info->name, "n%u", slot + 1u);
        info->name_hash = ph_name_hash(info->name, 2);
        info->self = slot == 0;
        info->in_view = slot < 2;
        info->state = slot < 2 ? PH_MEMBER_UP : PH_MEMBER_DOWN;
        if (slot < 2)
            hashes[slot] = info->name_hash;
    }
    ph_owners_init(&members->owners, hashes, NULL, 2, order);
    for (uint32_t i = 0; i < 2; i++)
        members->owner_slot[i] = (uint16_t)order[i];
    members->in_view = 2;
    return members;
}

static struct ph_entry *want(struct fixture *fixture, const char *id, const char *tag)
{
    struct ph_error error = {0};
    struct ph_spec *spec = ph_spec_create();
    struct ph_directory *directory = fixture->host.hub.directory;
    assert_int_equal(ph_spec_set(spec, "module", "echo", &error), 0);
    assert_int_equal(ph_spec_set(spec, "tags", tag, &error), 0);
    struct ph_entry *entry = ph_directory_make(directory, id, strlen(id));
    struct ph_intent intent = {.version = {.clock = ++fixture->clock, .author = 1}, .spec = spec};
    assert_true(ph_directory_want(directory, entry, &intent, 1));
    ph_spec_put(spec);
    return entry;
}

static void place(struct fixture *fixture, struct ph_entry *entry, uint16_t member,
                  enum ph_state state, const char *reason)
{
    struct ph_placed placed = {
        .state = state, .epoch = 7, .since_ms = 1, .instance = 2, .restarts = member};
    assert_true(ph_directory_place(fixture->host.hub.directory, entry, member, &placed, reason));
}

/*  a runs on n2, b on n1 and n2 (b came back from a split), c was on n3, d was not started yet, e
 *  failed on n2, f was stopped. */
static int set_up(void **state)
{
    struct fixture *fixture = ph_alloc(sizeof *fixture);
    struct ph_hub *hub = &fixture->host.hub;
    memcpy(fixture->node.name, "n1", 3);
    fixture->host.node = &fixture->node;
    hub->registry = ph_registry_create(1);
    hub->directory = fixture->cluster.directory = ph_directory_create(hub->registry);
    ph_hub_show_directory(hub);
    hub->cluster = &fixture->cluster;
    atomic_init(&fixture->cluster.published, make_members());
    place(fixture, want(fixture, "a", "web"), 1, PH_STATE_RUNNING, NULL);
    struct ph_entry *b = want(fixture, "b", "web");
    place(fixture, b, 0, PH_STATE_RUNNING, NULL);
    place(fixture, b, 1, PH_STATE_BACKOFF, "exit code 3");
    place(fixture, want(fixture, "c", "db"), 2, PH_STATE_RUNNING, NULL);
    want(fixture, "d", "db");
    place(fixture, want(fixture, "e", "db"), 1, PH_STATE_FAILED, "exit code 4");
    struct ph_entry *f = want(fixture, "f", "db");
    struct ph_intent stopped = {.version = {.clock = ++fixture->clock, .author = 1}};
    assert_true(ph_directory_want(hub->directory, f, &stopped, 1));
    *state = fixture;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *fixture = *state;
    ph_directory_reclaim(fixture->host.hub.directory);
    ph_registry_destroy(fixture->host.hub.registry);
    ph_directory_destroy(fixture->host.hub.directory);
    ph_free(atomic_load_explicit(&fixture->cluster.published, memory_order_relaxed));
    ph_free(fixture);
    return 0;
}

/* A statement's words and what was made of them. */
struct words {
    struct ph_script *script;
    const struct ph_word *list[16];
    struct ph_word copy[16];
    size_t count;
};

static void read_words(struct words *words, const char *text)
{
    struct ph_script_error error;
    assert_int_equal(ph_script_parse("t", text, strlen(text), &words->script, &error), 0);
    const struct ph_statement *statement = ph_script_at(words->script, 0);
    words->count = statement->count;
    for (size_t i = 0; i < statement->count; i++) {
        words->list[i] = &statement->words[i];
        words->copy[i] = statement->words[i];
    }
}

/* The ids that `children TEXT` lists, joined by blanks; of `where` alone with `text` "". */
static void expect(void **state, const char *text, const char *where, const char *ids)
{
    struct fixture *fixture = *state;
    struct words words = {0}, condition = {0};
    struct ph_expr *expr = NULL;
    struct ph_target target;
    struct ph_script_error error;
    struct ph_ids found = {0};
    struct ph_text out = PH_TEXT_INIT;
    read_words(&words, *text ? text : "all");
    if (where) {
        read_words(&condition, where);
        assert_int_equal(
            ph_expr_parse(condition.copy, condition.count, &ph_child_resolver, &expr, &error), 0);
    }
    assert_int_equal(
        ph_target_init(&target, &fixture->host.hub, words.list, words.count, expr, &error), 0);
    assert_int_equal(ph_target_ids(&target, &found), 0);
    size_t cursor = 0;
    for (const char *id; (id = ph_ids_next(&found, &cursor, NULL));)
        ph_text_printf(&out, "%s%s", out.length ? " " : "", id);
    if (strcmp(ph_text_str(&out), ids) != 0)
        fail_msg("%s where %s: '%s', not '%s'", text, where ? where : "-", ph_text_str(&out), ids);
    ph_text_fini(&out);
    ph_ids_fini(&found);
    ph_target_fini(&target);
    ph_expr_destroy(expr);
    ph_script_destroy(words.script);
    ph_script_destroy(condition.script);
}

/* Every wanted child of the hub is meant, wherever it runs; a stopped one is not. */
static void targets_mean_children_of_all_nodes(void **state)
{
    expect(state, "all", NULL, "a b c d e");
    expect(state, "tag:web", NULL, "a b");
    expect(state, "a c c", NULL, "a c");
    expect(state, "? nobody", NULL, "a b c d e nobody");
    expect(state, "f", NULL, "f");
}

/* node:NAME means what has a placement there, also what was there when the node was lost. */
static void node_means_what_is_placed_there(void **state)
{
    expect(state, "node:n1", NULL, "b");
    expect(state, "node:n2", NULL, "a b e");
    expect(state, "node:n3", NULL, "c");
    struct fixture *fixture = *state;
    struct words words = {0};
    struct ph_target target;
    struct ph_script_error error = {0};
    read_words(&words, "node:n4");
    assert_int_equal(ph_target_init(&target, &fixture->host.hub, words.list, 1, NULL, &error),
                     PH_ENOTFOUND);
    assert_string_equal(error.error.text, "there is no node n4; there is n1, n2, n3");
    ph_script_destroy(words.script);
}

/* An expression holds when it holds for one of the placements. */
static void expression_holds_for_one_of_the_placements(void **state)
{
    expect(state, "", "state = running", "a b");
    expect(state, "", "state = backoff", "b");
    expect(state, "", "state = running and node = n2", "a");
    expect(state, "", "state = backoff and node = n1", "");
    expect(state, "", "node = n2 and restarts = 1", "a b e");
    expect(state, "", "not state = running", "b c d e");
}

/* A child on a lost node is unknown, one without a placement is starting; what only its node knows
 * is nothing elsewhere. */
static void lost_and_missing_placements_have_states(void **state)
{
    expect(state, "", "state = unknown", "c");
    expect(state, "", "state = starting", "d");
    expect(state, "", "state = failed", "e");
    expect(state, "", "node = ''", "d");
    expect(state, "", "queue = ''", "a b c d e");
    expect(state, "", "kind = module and module = echo", "a b c d e");
}

static void expect_row(struct fixture *fixture, const char *id, const char *nodes,
                       enum ph_state state, const char *epoch, const char *reason)
{
    struct ph_child_row row = {0};
    assert_true(ph_child_row_find(&row, &fixture->host.hub, id, strlen(id)));
    assert_string_equal(ph_text_str(&row.nodes), nodes);
    assert_int_equal(row.info.state, state);
    assert_string_equal(ph_text_str(&row.epoch), epoch);
    assert_string_equal(ph_text_str(&row.reason), reason);
    assert_false(row.here);
    ph_child_row_fini(&row);
}

/* A row shows the placement that speaks for the child, and the nodes of all. */
static void rows_show_the_placement_that_speaks(void **state)
{
    struct fixture *fixture = *state;
    struct ph_child_row row = {0};
    expect_row(fixture, "a", "n2", PH_STATE_RUNNING, "7.n2", "");
    expect_row(fixture, "c", "n3", PH_STATE_UNKNOWN, "7.n3", "");
    expect_row(fixture, "d", "", PH_STATE_STARTING, "", "");
    expect_row(fixture, "e", "n2", PH_STATE_FAILED, "7.n2", "exit code 4");
    assert_true(ph_child_row_find(&row, &fixture->host.hub, "b", 1));
    assert_int_equal(row.info.state, PH_STATE_RUNNING);
    assert_non_null(strstr(ph_text_str(&row.nodes), "n1"));
    assert_non_null(strstr(ph_text_str(&row.nodes), "n2"));
    assert_false(ph_child_row_find(&row, &fixture->host.hub, "f", 1));
    ph_child_row_fini(&row);
}

struct verdict {
    bool holds, timed;
};

static struct verdict evaluate(struct fixture *fixture, const char *text)
{
    struct ph_condition condition;
    struct words words = {0};
    struct ph_expr *expr;
    struct ph_script_error error;
    read_words(&words, text);
    assert_int_equal(ph_expr_parse(words.copy, words.count, &ph_condition_resolver, &expr, &error),
                     0);
    ph_condition_init(&condition, &fixture->host.hub);
    struct verdict result = {.holds = ph_expr_holds(expr, &ph_condition_resolver, &condition)};
    result.timed = condition.timed;
    ph_condition_fini(&condition);
    ph_expr_destroy(expr);
    ph_script_destroy(words.script);
    return result;
}

static bool holds(struct fixture *fixture, const char *text)
{
    return evaluate(fixture, text).holds;
}

/* Conditions count and look at children of all nodes. */
static void conditions_see_children_of_all_nodes(void **state)
{
    struct fixture *fixture = *state;
    assert_true(holds(fixture, "count(where state = running) = 2"));
    assert_true(holds(fixture, "count(node:n2) = 3"));
    assert_true(holds(fixture, "count(where node = n3) = 1"));
    assert_true(holds(fixture, "child a state = running"));
    assert_true(holds(fixture, "child a node = n2"));
    assert_true(holds(fixture, "child c state = unknown"));
    assert_true(holds(fixture, "child d state = starting"));
    assert_true(holds(fixture, "child f state = ''"));
}

/* The numbers of a child are compared with each other, and with those of the hub. They may be
 * missing, so they can also stand alone and be compared with the empty text. */
static void numbers_of_children_are_compared(void **state)
{
    struct fixture *fixture = *state;
    assert_true(holds(fixture, "child a restarts > locks"));
    assert_false(holds(fixture, "child a restarts <= locks"));
    expect(state, "a b", "restarts < epoch", "a b");
    expect(state, "a d", "restarts", "a");
    expect(state, "a b", "not pid and pid = '' and restarts != ''", "a b");
    expect(state, "a d", "epoch = 7.n2 and epoch != 7.n1 and epoch >= 7 and epoch =~ ^7", "a");
}

static void assert_refused(const struct ph_resolver *resolver, const char *text, const char *said)
{
    struct words words = {0};
    struct ph_expr *expr;
    struct ph_script_error error;
    struct ph_text out = PH_TEXT_INIT;
    read_words(&words, text);
    if (ph_expr_parse(words.copy, words.count, resolver, &expr, &error) != PH_EUSAGE)
        fail_msg("not refused: %s", text);
    ph_text_printf(&out, "%u: %s", error.column, error.error.text);
    assert_string_equal(ph_text_str(&out), said);
    ph_text_fini(&out);
    ph_script_destroy(words.script);
}

#define NUMBER " is compared with a number, a duration or a size, not "

/* A comparison that no value could satisfy is refused, with its place and what to write. */
static void senseless_comparisons_are_refused(void **state)
{
    (void)state;
    const struct ph_resolver *child = &ph_child_resolver, *hub = &ph_condition_resolver;
    assert_refused(child, "restarts < wanted", "12: restarts" NUMBER "wanted");
    assert_refused(child, "pid != state", "8: pid" NUMBER "state");
    assert_refused(child, "queue > ''", "9: queue" NUMBER "''");
    assert_refused(child, "restarts = 17.n1", "12: restarts" NUMBER "17.n1");
    assert_refused(hub, "child a uptime > long", "18: uptime" NUMBER "long");
    assert_refused(hub, "count(where restarts < children) = 0", "24: restarts" NUMBER "children");
    assert_refused(hub, "nodes = ''", "9: nodes" NUMBER "''");
    assert_refused(
        child, "epoch = banana",
        "9: epoch is compared with a number, or one with a node as in 17.n1, not banana");
    assert_refused(hub, "child a epoch > 17.n1",
                   "17: epoch takes a node only with = and !=: write 17, not 17.n1");
    assert_refused(&ph_top_resolver, "epoch <= 5.n2",
                   "10: epoch takes a node only with = and !=: write 5, not 5.n2");
    assert_refused(child, "primary > false",
                   "11: primary is true or false: compare it with = or !=");
    assert_refused(&ph_event_resolver, "seq > last", "7: seq" NUMBER "last");
    assert_refused(&ph_timeline_resolver, "priority = high", "12: priority" NUMBER "high");
    assert_refused(&ph_timeline_resolver, "trouble = much",
                   "11: trouble is compared with true or false, not much");
}

/* The sizes of the quorum may change without a new status. */
static void waits_for_the_quorum_are_timed(void **state)
{
    assert_true(evaluate(*state, "quorum_seen = 2").timed);
    assert_true(evaluate(*state, "nodes >= quorum_needed").timed);
    assert_false(evaluate(*state, "nodes = 2").timed);
}

static void replicate(struct fixture *fixture, const char *id, uint16_t member, enum ph_state state)
{
    struct ph_directory *directory = fixture->host.hub.directory;
    struct ph_replica_report report = {.state = state, .passive = true, .pid = 40, .restarts = 5};
    assert_true(ph_directory_note_replica(directory, ph_directory_make(directory, id, strlen(id)),
                                          member, &report));
}

/* a has a replica that fails on n1, d one that runs on n2, and e had one on n3. */
static struct fixture *with_replicas(void **state)
{
    replicate(*state, "a", 0, PH_STATE_BACKOFF);
    replicate(*state, "d", 1, PH_STATE_RUNNING);
    replicate(*state, "e", 2, PH_STATE_RUNNING);
    return *state;
}

/* The whole expression has to hold for one instance. Replicas on lost nodes do not count. */
static void expression_holds_for_the_primary_or_a_replica(void **state)
{
    with_replicas(state);
    expect(state, "", "mode = passive", "a d");
    expect(state, "", "node = n2 and mode = passive", "d");
    expect(state, "", "node = n1 and state = running", "b");
    expect(state, "", "state = backoff and pid = 40 and restarts = 5 and tag = web", "a");
    expect(state, "", "epoch >= 0 and mode = passive", "");
    expect(state, "", "not epoch >= 0 and mode = passive", "");
    expect(state, "", "not uptime > 1s and not primary", "");
    expect(state, "", "state = running", "a b d");
    expect(state, "", "state = running and primary = true", "a b");
    expect(state, "", "primary", "a b c d e");
    expect(state, "", "not primary", "a d");
}

/* node:NAME, `child ID FIELD` and what is shown of a match are about the primary. */
static void targets_and_values_are_those_of_the_primary(void **state)
{
    struct fixture *fixture = with_replicas(state);
    expect(state, "node:n1", NULL, "b");
    expect(state, "node:n2", "mode = passive", "a");
    assert_true(holds(fixture, "count(node:n1) = 1 and count(where node = n1) = 2"));
    assert_true(holds(fixture, "child a state = running and child a primary"));
    struct ph_subject subject = {0};
    struct words words = {0};
    struct ph_expr *expr;
    struct ph_script_error error;
    read_words(&words, "mode = passive");
    assert_int_equal(ph_expr_parse(words.copy, words.count, &ph_child_resolver, &expr, &error), 0);
    ph_rcu_enter();
    ph_subject_open_rcu(&subject, &fixture->host.hub);
    assert_true(ph_subject_find_rcu(&subject, "a", 1) && ph_subject_holds_rcu(&subject, expr));
    assert_string_equal(ph_subject_node_rcu(&subject), "n2");
    ph_rcu_exit();
    ph_expr_destroy(expr);
    ph_script_destroy(words.script);
}

/* Only a count that may depend on replicas is evaluated again without a new status. */
static void only_waits_for_replicas_are_timed(void **state)
{
    struct fixture *fixture = *state;
    struct ph_members *members =
        atomic_load_explicit(&fixture->cluster.published, memory_order_relaxed);
    assert_false(evaluate(fixture, "count(where state = running) = 9").timed);
    members->replica_factor = 2;
    assert_true(evaluate(fixture, "count(where state = running) = 9").timed);
    assert_false(evaluate(fixture, "count(tag:web) = 9").timed);
    members->replica_factor = 0; /* they have yet to end */
    assert_true(evaluate(with_replicas(state), "count(where not primary) = 0").timed);
}

/* A list is sorted by what the speaking placements say; a field that is missing comes last. */
static void lists_are_sorted_over_all_nodes(void **state)
{
    struct fixture *fixture = *state;
    struct ph_target target;
    struct ph_script_error error;
    struct ph_pick pick;
    assert_int_equal(ph_target_init(&target, &fixture->host.hub, NULL, 0, NULL, &error), 0);
    ph_pick_run(&pick, &target, "node", false, 0, 0);
    assert_int_equal(pick.total, 5);
    assert_string_equal(pick.entries[0].id, "b");
    assert_string_equal(pick.entries[3].id, "c");
    assert_string_equal(pick.entries[4].id, "d");
    ph_pick_fini(&pick);
    target.local = true; /* no child runs here */
    ph_pick_run(&pick, &target, NULL, false, 0, 0);
    assert_int_equal(pick.total, 0);
    ph_pick_fini(&pick);
    ph_target_fini(&target);
}

static size_t choose_n2(const char *id, const struct ph_candidate *nodes, size_t count)
{
    (void)id, (void)count;
    return strcmp(nodes[0].name, "n2") == 0 ? 0 : 1;
}

/* The balancer chooses for ids that do not exist, whatever their hash; the replica follows. */
static void owner_of_a_new_id_asks_the_balancer(void **state)
{
    static const struct ph_balancer balancer = {.choose = choose_n2};
    struct fixture *fixture = *state;
    struct ph_members *members =
        atomic_load_explicit(&fixture->cluster.published, memory_order_relaxed);
    members->has_traits = true;
    members->balancer = &balancer;
    members->redundancy = &ph_redundancy_by_factor;
    members->replica_factor = 3;
    struct ph_text out = PH_TEXT_INIT, wanted = PH_TEXT_INIT;
    struct ph_text_sink sink = ph_text_sink(&out);
    struct ph_session session = {
        .hub = &fixture->host.hub, .sink = &sink.sink, .form = PH_FORM_JSONL};
    struct words words = {0};
    read_words(&words, "new-[1..20]");
    assert_int_equal(
        ph_command_owner(&session, &(struct ph_args){.words = words.list, .word_count = 1}), 0);
    for (unsigned i = 1; i <= 20; i++)
        ph_text_printf(&wanted, "{\"t\":\"owner\",\"id\":\"new-%u\",\"nodes\":[\"n2\",\"n1\"]}\n",
                       i);
    assert_string_equal(ph_text_str(&out), wanted.data);
    ph_text_fini(&out);
    ph_text_fini(&wanted);
    ph_script_destroy(words.script);
}

/* A plan names exactly the children whose owner changes, and where they go. */
static void plan_lists_those_whose_owner_changes(void **state)
{
    struct fixture *fixture = *state;
    struct ph_hub *hub = &fixture->host.hub;
    struct ph_plan plan;
    struct ph_error error = {0};
    uint64_t leaving = 0, joining = 0;
    assert_int_equal(ph_plan_make(hub, (struct ph_plan_change){.kind = PH_PLAN_LEAVE, .node = "n2"},
                                  &plan, &error),
                     0);
    leaving = plan.moves;
    for (size_t i = 0; i < plan.count; i++) {
        assert_string_equal(plan.rows[i].from, "n2");
        assert_string_equal(plan.rows[i].to, "n1");
        assert_true(i == 0 || ph_natural_compare(plan.rows[i - 1].id, plan.rows[i].id) < 0);
    }
    ph_plan_fini(&plan);
    assert_int_equal(ph_plan_make(hub, (struct ph_plan_change){.kind = PH_PLAN_DRAIN, .node = "n1"},
                                  &plan, &error),
                     0);
    assert_int_equal(plan.moves + leaving, 5);
    assert_int_equal(plan.unavailable, 0);
    ph_plan_fini(&plan);
    for (unsigned i = 4; i < 40; i++) {
        char name[8];
        snprintf(name, sizeof name, "n%u", i);
        assert_int_equal(ph_plan_make(hub,
                                      (struct ph_plan_change){.kind = PH_PLAN_JOIN, .node = name},
                                      &plan, &error),
                         0);
        joining += plan.moves;
        for (size_t row = 0; row < plan.count; row++)
            assert_string_equal(plan.rows[row].to, name);
        ph_plan_fini(&plan);
    }
    assert_in_range(joining, 30, 90); /* a third of 5, 36 times: about 60 */
}

/* A plan for a node that is not there, or is there already, is refused. */
static void plan_for_the_wrong_node_is_refused(void **state)
{
    struct fixture *fixture = *state;
    struct ph_plan plan;
    struct ph_error error = {0};
    assert_int_equal(ph_plan_make(&fixture->host.hub,
                                  (struct ph_plan_change){.kind = PH_PLAN_LEAVE, .node = "n9"},
                                  &plan, &error),
                     PH_ENOTFOUND);
    assert_int_equal(ph_plan_make(&fixture->host.hub,
                                  (struct ph_plan_change){.kind = PH_PLAN_JOIN, .node = "n2"},
                                  &plan, &error),
                     PH_EEXISTS);
}

/* A pinned child stays while its node may have it, and goes where it belongs when not. */
static void plan_knows_pins(void **state)
{
    struct fixture *fixture = *state;
    struct ph_plan plan;
    struct ph_error error = {0};
    struct ph_directory *directory = fixture->host.hub.directory;
    const char *ids[] = {"a", "b", "c", "d", "e"};
    for (size_t i = 0; i < PH_COUNT_OF(ids); i++) {
        struct ph_entry *entry = ph_directory_make(directory, ids[i], 1);
        struct ph_intent pinned = {
            .pinned = {.clock = ++fixture->clock, .author = 1},
            .pin = ph_name_hash("n2", 2),
        };
        assert_true(ph_directory_want(directory, entry, &pinned, 1));
    }
    assert_int_equal(ph_plan_make(&fixture->host.hub,
                                  (struct ph_plan_change){.kind = PH_PLAN_JOIN, .node = "n5"},
                                  &plan, &error),
                     0);
    assert_int_equal(plan.moves, 0);
    ph_plan_fini(&plan);
    assert_int_equal(ph_plan_make(&fixture->host.hub,
                                  (struct ph_plan_change){.kind = PH_PLAN_DRAIN, .node = "n2"},
                                  &plan, &error),
                     0);
    assert_int_equal(plan.moves, 4); /* b is on n1 already */
    ph_plan_fini(&plan);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(targets_mean_children_of_all_nodes),
        TEST(node_means_what_is_placed_there),
        TEST(expression_holds_for_one_of_the_placements),
        TEST(lost_and_missing_placements_have_states),
        TEST(rows_show_the_placement_that_speaks),
        TEST(conditions_see_children_of_all_nodes),
        TEST(numbers_of_children_are_compared),
        TEST(senseless_comparisons_are_refused),
        TEST(waits_for_the_quorum_are_timed),
        TEST(expression_holds_for_the_primary_or_a_replica),
        TEST(targets_and_values_are_those_of_the_primary),
        TEST(only_waits_for_replicas_are_timed),
        TEST(lists_are_sorted_over_all_nodes),
        TEST(owner_of_a_new_id_asks_the_balancer),
        TEST(plan_lists_those_whose_owner_changes),
        TEST(plan_for_the_wrong_node_is_refused),
        TEST(plan_knows_pins),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
