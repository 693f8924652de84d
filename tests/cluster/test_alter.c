/*
 * What alter hooks make of a child's tags and metadata is what every node finds it by, wherever it
 * goes; and hooks always begin with what was asked for.
 */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/base.h"
#include "engine/cluster/labels.h"

enum { NODES = 3, ALL = (1 << NODES) - 1 };

static const char *const names[] = {"n1", "n2", "n3"};

/* Says who was here, after those who were here before. */
static int sign(void *arg, const struct ph_hook_call *call)
{
    char trail[64];
    const char *before = ph_spec_meta(call->alter, "trail");
    snprintf(trail, sizeof trail, "%s>%s", before ? before : "", (const char *)arg);
    int rc = ph_spec_set(call->alter, "tags", "signed", NULL);
    return rc ? rc : ph_spec_set(call->alter, "meta.trail", trail, NULL);
}

static void add_hooks(struct fake_cluster *c, unsigned nodes)
{
    for (unsigned node = 0; node < NODES; node++) {
        if (!(nodes >> node & 1) || !c->nodes[node])
            continue;
        struct ph_event *event = fake_event(fc_hub(c, node), PH_EVENT_HOOK_ADD, NULL);
        snprintf(event->hook.hook, sizeof event->hook.hook, "child_data_alter");
        snprintf(event->hook.id, sizeof event->hook.id, "sign");
        event->hook.function = sign;
        event->hook.arg = (void *)(uintptr_t)names[node];
        fake_submit(fc_hub(c, node), event);
    }
}

static const struct ph_spec *shown(const struct fake_cluster *c, unsigned node, const char *id)
{
    const struct ph_directory *directory = c->nodes[node]->directory;
    const struct ph_entry *entry = ph_directory_find_rcu(directory, id, strlen(id));
    assert_non_null(entry);
    assert_non_null(ph_labels_shown_rcu(entry));
    return ph_labels_shown_rcu(entry);
}

/* Each node that lives shows that trail (NULL: the child as it was asked for), and the rest of the
 * spec as it was asked for. */
static void assert_shown(const struct fake_cluster *c, const char *id, const char *trail)
{
    for (unsigned node = 0; node < NODES; node++) {
        if (!c->nodes[node])
            continue;
        const struct ph_spec *spec = shown(c, node, id);
        const char *said = ph_spec_meta(spec, "trail");
        if (!said != !trail || (said && strcmp(said, trail) != 0))
            fail_msg("n%u shows '%s'", node + 1, said ? said : "nothing");
        assert_int_equal(ph_spec_has_tag(spec, "signed"), trail != NULL);
        assert_string_equal(ph_spec_meta(spec, "of"), "us");
        assert_string_equal(spec->args, "1");
    }
}

static void start(struct fake_cluster *c, unsigned node, const char *id, const char *spec,
                  struct ph_start_options options)
{
    assert_int_equal(fc_wait(c, fake_start_with(fc_hub(c, node), id, spec, options), 10000), 0);
    fc_settle(c);
}

/* A child that belongs to n1, with hooks on those nodes. */
static struct fake_cluster *create(unsigned hooked, char id[16])
{
    struct fake_cluster *c = fc_create_settled(NODES, "");
    add_hooks(c, hooked);
    for (unsigned i = 0; i == 0 || fc_owner(c, 0, id) != 0; i++)
        snprintf(id, 16, "c-%u", i);
    start(c, 1, id, "args=1 meta.of=us", (struct ph_start_options){0});
    assert_int_equal(fc_where(c, id), 0);
    return c;
}

static void move(struct fake_cluster *c, const char *id, unsigned to)
{
    assert_int_equal(fc_wait(c, fc_pin(c, 0, id, names[to]), 10000), 0);
    fc_settle(c);
    assert_int_equal(fc_where(c, id), (int)to);
}

/* The node that starts a child alters it, whichever node was asked, and all show what it made. */
static void altered_labels_are_shown_on_every_node(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create(ALL, id);
    assert_shown(c, id, ">n1");
    fc_destroy(c);
}

/* Where it goes the hooks of that node begin with what was asked for: nothing is altered twice. */
static void hooks_of_the_next_node_begin_anew(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create(ALL, id);
    move(c, id, 1);
    assert_shown(c, id, ">n2");
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 2), id), 10000), 0);
    fc_settle(c);
    assert_shown(c, id, ">n2");
    fc_kill(c, 1, false);
    fc_settle(c);
    assert_string_equal(ph_spec_meta(shown(c, 0, id), "trail"),
                        fc_where(c, id) == 0 ? ">n1" : ">n3");
    fc_destroy(c);
}

/* A node without alter hooks starts the child with the labels that it has, after a move, after the
 * death of its node, and after a restart. */
static void labels_stay_where_no_hook_makes_others(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create(1, id);
    assert_shown(c, id, ">n1");
    move(c, id, 1);
    assert_shown(c, id, ">n1");
    fc_kill(c, 0, false);
    fc_kill(c, 1, true);
    fc_settle(c);
    assert_int_equal(fc_where(c, id), 2);
    assert_shown(c, id, ">n1");
    assert_int_equal(fc_wait(c, fake_restart(fc_hub(c, 2), id), 10000), 0);
    fc_settle(c);
    assert_shown(c, id, ">n1");
    fc_destroy(c);
}

/* A node that comes later, or again, shows them, too. */
static void new_node_learns_the_labels(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create(1, id);
    fc_kill(c, 2, false);
    fc_settle(c);
    fc_begin(c, 2, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_where(c, id), 0);
    assert_shown(c, id, ">n1");
    fc_destroy(c);
}

/* What a request compares with is what was asked for: the same start again changes nothing. */
static void start_of_an_altered_child_stays_idempotent(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create(ALL, id);
    for (unsigned node = 0; node < NODES; node++) {
        struct ph_op *op = fake_start(fc_hub(c, node), id, "args=1 meta.of=us");
        assert_int_equal(fc_wait(c, op, 10000), 0);
        assert_int_equal(ph_op_result(op)->same, 1);
    }
    assert_int_equal(fc_starts(c), 1);
    fc_destroy(c);
}

/* Labels belong to the spec that was asked for: another one, or a new start, has none of them. */
static void labels_go_with_what_was_asked_for(void **state)
{
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    char id[16];
    (void)state;
    struct fake_cluster *c = create(1, id);
    move(c, id, 1);
    start(c, 2, id, "args=1 meta.of=us restart=transient", replace);
    assert_shown(c, id, NULL);
    move(c, id, 0);
    assert_shown(c, id, ">n1");
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 1), id), 10000), 0);
    assert_int_equal(fc_wait(c, fake_hook_remove(fc_hub(c, 0), "sign"), 10000), 0);
    start(c, 1, id, "args=1 meta.of=us restart=transient", (struct ph_start_options){0});
    assert_shown(c, id, NULL);
    fc_destroy(c);
}

/* The instance goes on, and all nodes show the new labels. */
static void edit_ends_the_labels_of_a_hook(void **state)
{
    const struct ph_start_options line = {.if_exists = PH_IF_EXISTS_KEEP};
    char id[16];
    (void)state;
    struct fake_cluster *c = create(1, id);
    start(c, 2, id, "args=1 meta.of=us configured=yes tags=new", line);
    assert_int_equal(fc_starts(c), 1);
    assert_shown(c, id, NULL);
    for (unsigned node = 0; node < NODES; node++)
        assert_true(ph_spec_has_tag(shown(c, node, id), "new"));
    fc_destroy(c);
}

/* The row of a child may come before what is wanted of it, by way of a third node. */
static void labels_may_come_before_the_intent(void **state)
{
    char id[16];
    (void)state;
    struct fake_cluster *c = create(ALL, id);
    c->pipes[1][2].late_ms = 300;
    start(c, 1, id, "args=1 meta.of=us restart=transient",
          (struct ph_start_options){.if_exists = PH_IF_EXISTS_REPLACE});
    assert_shown(c, id, ">n1");
    fc_destroy(c);
}

/* A member of protocol 1 neither says nor hears them; it reads all else, and the others keep them.
 */
static void older_member_reads_what_it_gets(void **state)
{
    char id[16];
    enum ph_state listed;
    (void)state;
    struct fake_cluster *c = fc_create(NODES, "");
    c->protocols[1] = 1;
    fc_link_all(c);
    fc_settle(c);
    add_hooks(c, 1);
    for (unsigned i = 0; i == 0 || fc_owner(c, 0, id) != 0; i++)
        snprintf(id, sizeof id, "c-%u", i);
    start(c, 1, id, "args=1 meta.of=us", (struct ph_start_options){0});
    assert_string_equal(ph_spec_meta(shown(c, 2, id), "trail"), ">n1");
    assert_null(ph_spec_meta(shown(c, 1, id), "trail"));
    assert_int_equal(fc_listed(c, 1, id, &listed), 0);
    move(c, id, 1);
    assert_string_equal(ph_spec_meta(shown(c, 2, id), "trail"), ">n1");
    move(c, id, 2);
    assert_string_equal(ph_spec_meta(shown(c, 0, id), "trail"), ">n1");
    for (unsigned node = 0; node < NODES; node++)
        assert_int_equal(fc_hub(c, node)->hub.cluster->refused_frames, 0);
    fc_destroy(c);
}

/* The child was given up, and a node joins that can run it. Whenever that node answers, the next
 * try may just be waiting for a hook, and so have no instance to save. */
static void try_that_waits_for_a_hook_is_not_saved(void **state)
{
    (void)state;
    for (unsigned after_ms = 0; after_ms < 3000; after_ms += 200) {
        struct fake_cluster *c = fc_create_settled(1, "");
        add_hooks(c, 1);
        c->nodes[0]->fails = "p";
        fake_start(fc_hub(c, 0), "p", "args=program max_restarts=0 retry=2s");
        fc_run(c, 10000);
        c->nodes[0]->hangs = true;
        fc_run(c, after_ms);
        fc_begin(c, 1, "");
        fc_link_all(c);
        c->pipes[1][0].late_ms = 400;
        fc_run(c, 5000);
        c->nodes[0]->hangs = false;
        fc_run(c, 60000);
        fake_assert_state(fc_hub(c, 1), "p", PH_STATE_RUNNING);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(altered_labels_are_shown_on_every_node),
        cmocka_unit_test(hooks_of_the_next_node_begin_anew),
        cmocka_unit_test(labels_stay_where_no_hook_makes_others),
        cmocka_unit_test(new_node_learns_the_labels),
        cmocka_unit_test(start_of_an_altered_child_stays_idempotent),
        cmocka_unit_test(labels_go_with_what_was_asked_for),
        cmocka_unit_test(edit_ends_the_labels_of_a_hook),
        cmocka_unit_test(labels_may_come_before_the_intent),
        cmocka_unit_test(older_member_reads_what_it_gets),
        cmocka_unit_test(try_that_waits_for_a_hook_is_not_saved),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
