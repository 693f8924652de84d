/*
 * Nodes of several versions: what one of them does not know of a spec is kept by the others, and an
 * older one is told only what it can read.
 */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/extras.h"
#include "engine/base/op.h"
#include "engine/spec/spec.h"
#include "engine/spec/spec_keys.h"
#include "engine/spec/spec_pack.h"

enum { FIRST = 1 };

/* In this test the key `tags` is one that the second protocol has brought. */
uint32_t __wrap_ph_spec_key_protocol(const struct ph_spec_key *key, const struct ph_spec *spec);
uint32_t __wrap_ph_spec_key_protocol(const struct ph_spec_key *key, const struct ph_spec *spec)
{
    (void)spec;
    return strcmp(key->name, "tags") == 0 ? PH_PROTOCOL_EXTRAS : PH_PROTOCOL_MIN;
}

static int set_up(void **state)
{
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    for (unsigned node = 0; node < 3; node++)
        fc_begin(c, node, "");
    fc_link_all(c);
    fc_settle(c);
    *state = c;
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

/* The node begins anew, with its disk, and speaks up to that protocol. */
static void begin_again(struct fake_cluster *c, unsigned node, uint32_t protocol)
{
    if (c->nodes[node])
        fc_kill(c, node, false);
    c->protocols[node] = protocol;
    fc_begin(c, node, "");
    fc_link_all(c);
    fc_settle(c);
}

/* A start with the key `colour`, which this version does not know, as it comes from a later one. */
static struct ph_op *start_coloured(struct fake_cluster *c, unsigned node, const char *ids)
{
    struct ph_op *op;
    struct ph_event *event = fake_event(fc_hub(c, node), PH_EVENT_START, &op);
    event->start.ids = fake_ids(ids);
    event->start.spec = fake_spec("");
    event->start.kind = &fake_kind;
    assert_int_equal(ph_spec_keep(event->start.spec, "colour", "red", NULL), 0);
    fc_post_event(&fc_hub(c, node)->hub, event);
    return op;
}

static const struct ph_spec *spec_at(struct fake_cluster *c, unsigned node, const char *id)
{
    struct ph_entry *entry = ph_directory_find_rcu(c->nodes[node]->directory, id, strlen(id));
    assert_non_null(entry);
    assert_non_null(ph_entry_spec_rcu(entry));
    return ph_entry_spec_rcu(entry);
}

static bool is_coloured(struct fake_cluster *c, unsigned node, const char *id)
{
    const struct ph_spec *spec = spec_at(c, node, id);
    return spec->foreign_count == 1 && strcmp(spec->foreign[0].key, "colour") == 0 &&
           strcmp(spec->foreign[0].value, "red") == 0;
}

static void assert_no_frame_refused(struct fake_cluster *c)
{
    for (unsigned node = 0; node < FC_NODES; node++)
        if (c->nodes[node])
            assert_int_equal(fc_hub(c, node)->hub.cluster->refused_frames, 0);
}

/* All nodes have it, also one that comes later, and one that has it from its disk alone. */
static void key_that_nobody_knows_is_kept(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, start_coloured(c, 0, "a-[1..9]"), 5000), 0);
    fc_settle(c);
    begin_again(c, 0, PH_PROTOCOL_MAX);
    begin_again(c, 1, PH_PROTOCOL_MAX);
    fc_begin(c, 3, "");
    fc_link_all(c);
    fc_settle(c);
    for (unsigned node = 0; node < 4; node++)
        assert_true(is_coloured(c, node, "a-5"));
    for (unsigned node = 0; node < 4; node++)
        fc_kill(c, node, true);
    fc_begin(c, 2, "");
    fc_run(c, 20000);
    assert_true(is_coloured(c, 2, "a-5"));
    assert_int_equal(fc_local(c, 2), 9);
    assert_no_frame_refused(c);
}

/* Two specs are different when they differ in such a key only. */
static void same_start_without_the_key_is_another_spec(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, start_coloured(c, 0, "a"), 5000), 0);
    assert_int_equal(fc_wait(c, start_coloured(c, 1, "a"), 5000), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 1), "a", ""), 5000), PH_EEXISTS);
    assert_int_equal(fc_starts(c), 1);
}

/* Nothing is sent that a member cannot read: it is named, with the key, and nothing has happened.
 */
static void start_that_a_member_does_not_understand_is_refused(void **state)
{
    struct fake_cluster *c = *state;
    begin_again(c, 2, FIRST);
    struct ph_op *unknown = start_coloured(c, 0, "a"),
                 *known = fake_start(fc_hub(c, 1), "b", "tags=x");
    assert_int_equal(fc_wait(c, unknown, 5000), PH_EREFUSED);
    assert_int_equal(fc_wait(c, known, 5000), PH_EREFUSED);
    assert_non_null(strstr(ph_text_str(&known->text), "tags: node 'n3' is of an older version"));
    assert_non_null(
        strstr(ph_text_str(&unknown->text), "colour: node 'n3' is of an older version"));
    assert_int_equal(fc_starts(c), 0);
    fc_start(c, 0, "c");
    begin_again(c, 2, PH_PROTOCOL_MAX);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 1), "b", "tags=x"), 5000), 0);
    assert_no_frame_refused(c);
}

/* It may run the children, without what it does not know. Nobody else loses that, and it has it,
 * too, when it is upgraded again, although its disk does not. */
static void older_member_that_comes_later_gets_what_it_can_read(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, start_coloured(c, 0, "a-[1..40]"), 5000), 0);
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "b-[1..40]", "tags=x"), 5000), 0);
    fc_settle(c);
    fc_kill(c, 2, false);
    fakedisk_fini(&c->disks[2]);
    c->disks[2] = (struct fakedisk){0};
    begin_again(c, 2, FIRST);
    assert_true(fc_local(c, 2) > 0);
    assert_int_equal(spec_at(c, 2, "a-5")->foreign_count, 0);
    assert_int_equal(spec_at(c, 2, "b-5")->tag_count, 0);
    begin_again(c, 2, PH_PROTOCOL_MAX);
    for (unsigned node = 0; node < 3; node++) {
        assert_true(is_coloured(c, node, "a-5"));
        assert_int_equal(spec_at(c, node, "b-5")->tag_count, 1);
    }
    fc_assert_listed_everywhere(c, "a-[1..40] b-[1..40]");
    assert_no_frame_refused(c);
}

/* The first that tells a new node of a child may be one that does not know all of it. */
static void newcomer_has_the_whole_spec_whoever_tells_it_first(void **state)
{
    struct fake_cluster *c = *state;
    assert_int_equal(fc_wait(c, start_coloured(c, 0, "a-[1..40]"), 5000), 0);
    fc_settle(c);
    fc_kill(c, 2, false);
    fakedisk_fini(&c->disks[2]);
    c->disks[2] = (struct fakedisk){0};
    begin_again(c, 2, FIRST);
    fc_kill(c, 1, false);
    fc_begin(c, 3, "");
    c->pipes[0][3].late_ms = 100;
    fc_link_all(c);
    fc_run(c, 50);
    assert_int_equal(spec_at(c, 3, "a-5")->foreign_count, 0);
    fc_settle(c);
    assert_true(is_coloured(c, 3, "a-5"));
}

static bool is_wanted_by(struct fake_cluster *c, unsigned node, const char *id, const char *author)
{
    struct ph_entry *entry = ph_directory_find_rcu(c->nodes[node]->directory, id, strlen(id));
    assert_non_null(entry);
    return ph_entry_version(entry).author == ph_name_hash(author, strlen(author));
}

/* The first version takes what is wanted in its own name, or in that of a node that it has met, for
 * what it may start at once. So it is told of what runs in nobody's name. */
static void older_member_is_told_in_nobodys_name(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 1, "a-[1..40]");
    fc_start(c, 2, "b-[1..40]");
    fc_settle(c);
    assert_true(is_wanted_by(c, 0, "a-5", "n2"));
    begin_again(c, 1, FIRST);
    assert_false(is_wanted_by(c, 1, "a-5", "n2"));
    assert_false(is_wanted_by(c, 1, "b-5", "n3"));
    fc_start(c, 0, "c-[1..40]");
    fc_settle(c);
    assert_false(is_wanted_by(c, 1, "c-5", "n1"));
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 1), "a-[1..40]"), 5000), 0);
    begin_again(c, 2, FIRST);
    fc_assert_listed_everywhere(c, "b-[1..40] c-[1..40]");
    assert_int_equal(fc_where(c, "a-5"), FC_NOWHERE);
}

/* n1 replaces a child of n2, and n3 learns of that first. The first version knows of a failure only
 * if n2 tells the author of the intent. */
static void assert_author_stays_until_it_is_replaced(struct fake_cluster *c)
{
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    fc_start(c, 0, "a");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a", "n2"), 1000), 0);
    fc_settle(c);
    c->nodes[1]->slow = true;
    c->pipes[0][1].stream_ms = 50;
    struct ph_op *op = fake_start_with(fc_hub(c, 0), "a", "args=other", replace);
    fc_run(c, 200);
    fake_assert_state(fc_hub(c, 1), "a", PH_STATE_STARTING);
    assert_true(is_wanted_by(c, 1, "a", "n1"));
    fake_up(fc_hub(c, 1), "a");
    assert_int_equal(fc_wait(c, op, 1000), 0);
    fc_settle(c);
    assert_false(is_wanted_by(c, 1, "a", "n1"));
}

/* The bystander sees an instance run, but that is the former one. */
static void replacement_on_an_older_member_keeps_its_author(void **state)
{
    begin_again(*state, 1, FIRST);
    assert_author_stays_until_it_is_replaced(*state);
}

/* So does the node of the child, if it is upgraded. */
static void replacement_by_an_older_member_keeps_its_author(void **state)
{
    begin_again(*state, 0, FIRST);
    assert_author_stays_until_it_is_replaced(*state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(key_that_nobody_knows_is_kept, set_up, tear_down),
        cmocka_unit_test_setup_teardown(same_start_without_the_key_is_another_spec, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(start_that_a_member_does_not_understand_is_refused, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(older_member_that_comes_later_gets_what_it_can_read, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(newcomer_has_the_whole_spec_whoever_tells_it_first, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(older_member_is_told_in_nobodys_name, set_up, tear_down),
        cmocka_unit_test_setup_teardown(replacement_on_an_older_member_keeps_its_author, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(replacement_by_an_older_member_keeps_its_author, set_up,
                                        tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
