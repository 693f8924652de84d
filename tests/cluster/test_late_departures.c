/* The source of a move hears of another move of its child, and then its state is refused. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

enum { FIRST, SECOND, SOURCE, NODES, LATE_MS = 50 };

static const char id[] = "c";

static void move_to(struct fake_cluster *c, int node, const char *name)
{
    (void)fc_pin(c, (unsigned)node, id, name);
    fc_run_until_at(c, id, node);
    fc_run(c, 20);
}

static struct fake_cluster *create(const char *options)
{
    struct fake_cluster *c = fc_create_settled(NODES, options);
    fc_start(c, FIRST, id);
    move_to(c, FIRST, "n1");
    fc_run(c, 1000);
    return c;
}

static struct ph_entry *entry_at_source(struct fake_cluster *c)
{
    return ph_directory_find_rcu(fc_hub(c, SOURCE)->hub.directory, id, strlen(id));
}

/* The state will be refused when it arrives, which takes LATE_MS. */
static void send_state_and_replace(struct fake_cluster *c)
{
    const struct ph_start_options replace = {.if_exists = PH_IF_EXISTS_REPLACE};
    c->pipes[SOURCE][SECOND].stream_ms = LATE_MS;
    (void)fc_pin_mode(c, SOURCE, id, "n2", PH_MOVE_HOT);
    for (unsigned ms = 0; ms < 4 * LATE_MS && fc_where(c, id) == SOURCE; ms++)
        fc_run(c, 1);
    fc_run(c, 5);
    assert_int_equal(fc_where(c, id), FC_NOWHERE);
    (void)fake_start_with(fc_hub(c, SECOND), id, "args=new", replace);
}

/* The replica on n1 is replaced, too, and its row says once more that the child went to n2. */
static void departure_that_a_replica_repeats_holds_no_child(void **state)
{
    (void)state;
    struct fake_cluster *c = create("redundancy=replica replica.factor=all");
    move_to(c, SECOND, "n2");
    move_to(c, SOURCE, "n3");
    c->pipes[FIRST][SOURCE].stream_ms = 10;
    send_state_and_replace(c);
    bool heard = false;
    for (unsigned ms = 0; ms < 2 * LATE_MS && fc_where(c, id) == FC_NOWHERE; ms++) {
        heard |= ph_entry_rare(entry_at_source(c))->moved_to != 0;
        fc_run(c, 1);
    }
    assert_true(heard);
    assert_int_equal(fc_where(c, id), SOURCE);
    fc_run(c, 5000);
    assert_true(fc_where(c, id) >= 0);
    assert_int_equal(c->doubled, 0);
    fc_destroy(c);
}

/* The news is of an instance that is not older, or of any one after a fence. It may be a rival. */
static void refused_move_waits_for_a_rival_on_its_way(void **state)
{
    (void)state;
    for (unsigned fenced = 0; fenced < 2; fenced++) {
        struct fake_cluster *c = create("");
        struct ph_hub *hub = &fc_hub(c, SOURCE)->hub;
        move_to(c, SOURCE, "n3");
        send_state_and_replace(c);
        const struct ph_member *first = ph_member_by_name(hub->cluster, "n1");
        struct ph_rare *rare = ph_entry_edit(entry_at_source(c));
        rare->moved_to = first->info.name_hash;
        rare->moved_generation = first->info.generation;
        rare->moved_epoch = entry_at_source(c)->seen_epoch - fenced;
        rare->moved_ms = hub->now_ms;
        hub->cluster->fences += fenced;
        fc_run(c, 2000);
        assert_int_equal(fc_where(c, id), FC_NOWHERE);
        fc_run(c, 3000);
        assert_true(fc_where(c, id) >= 0);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(departure_that_a_replica_repeats_holds_no_child),
        cmocka_unit_test(refused_move_waits_for_a_rival_on_its_way),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
