/* Who counts as a voter and who as another side, when nodes end, return, or meet several hubs. */
#include "tests/lib/fakecluster_quorum.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define MAJORITY "partition=majority"
#define CHILDREN "a-[1..30]"

enum { COUNT = 30, LONG_MS = 15000 /* all leases and waits are over by then */ };

/* Begins the node, and links it to the nodes of a bit set. */
static void begin_with(struct fake_cluster *c, unsigned node, unsigned others)
{
    fc_begin(c, node, c->options);
    for (unsigned other = 0; other < FC_NODES; other++)
        if (other != node && c->nodes[other] && (others >> other & 1))
            fc_link(c, node, other);
}

static void restart_with(struct fake_cluster *c, unsigned node, unsigned others)
{
    fc_kill(c, node, false);
    begin_with(c, node, others);
}

static struct fake_cluster *create_hub_with(const char *options, unsigned nodes, bool journals)
{
    struct fake_cluster *c = fc_create(0, options);
    c->keeps = journals;
    for (unsigned node = 0; node < nodes; node++)
        begin_with(c, node, ~0u);
    fc_settle(c);
    fc_start(c, 0, CHILDREN);
    fc_run_as_one(c, LONG_MS);
    return c;
}

static struct fake_cluster *create_hub(unsigned nodes, bool journals)
{
    return create_hub_with(MAJORITY, nodes, journals);
}

static void lock_first(struct fake_cluster *c, unsigned nodes)
{
    for (unsigned node = 0; node < nodes; node++)
        fake_lock(fc_hub(c, node), "people", 10, 5000);
}

static void expect_all_running(struct fake_cluster *c)
{
    uint64_t running = 0;
    fc_run_as_one(c, LONG_MS);
    for (unsigned node = 0; node < FC_NODES; node++)
        running += c->nodes[node] ? fc_local(c, node) : 0;
    assert_int_equal(running, COUNT);
}

static void expect_one_hub_after_a_heal(struct fake_cluster *c)
{
    fc_heal(c);
    fc_link_all(c);
    expect_all_running(c);
    fc_settle(c);
    fc_assert_listed_everywhere(c, CHILDREN);
}

/* ---- Nodes outside of the view --------------------------------------------------------------- */

/* A node that has never heard the fenced one learns from the others that it runs nothing. */
static void fenced_node_that_others_hear_holds_up_no_child(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(5, false);
    fc_kill(c, 4, false);
    fc_split(c, 1 << 0);
    c->pipes[0][1].cut = c->pipes[1][0].cut = false;
    fc_run_as_one(c, LONG_MS);
    assert_true(fc_is_fenced(c, 0));
    begin_with(c, 4, ~0u);
    fc_run_as_one(c, LONG_MS);
    fc_kill(c, 2, false);
    expect_all_running(c);
    fc_destroy(c);
}

/* Neither a voter nor a new node that dies before it has joined can run children alone later. */
static void node_that_dies_while_it_joins_holds_up_no_child(void **state)
{
    (void)state;
    for (unsigned voter = 0; voter < 2; voter++) {
        struct fake_cluster *c = create_hub(4 + voter, true);
        for (unsigned node = 0; node < 4 + voter; node++)
            fc_kill(c, node, false);
        for (unsigned node = 0; node < 4; node++)
            begin_with(c, node, ~0u);
        expect_all_running(c);
        lock_first(c, 4);
        begin_with(c, 4, ~0u);
        fc_run_as_one(c, 1000);
        fc_kill(c, 4, false);
        fc_kill(c, 0, false);
        expect_all_running(c);
        fc_destroy(c);
    }
}

/* The size has a seat for a member that said only hello, and needs none for one that has died. */
static void member_known_by_its_hello_fences_nobody(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(3, false);
    c->drop[PH_FRAME_HEARTBEAT] = 99;
    begin_with(c, 4, 1 << 2);
    fc_run(c, 5);
    fc_split(c, 1 << 2);
    c->drop[PH_FRAME_HEARTBEAT] = 0;
    begin_with(c, 3, 1 << 4);
    fc_run_as_one(c, 1000);
    fc_kill(c, 3, false);
    fc_link_all(c);
    expect_all_running(c);
    assert_false(fc_is_fenced(c, 4));
    fc_destroy(c);
}

/* ---- Hubs that were lost --------------------------------------------------------------------- */

/* A node meets two hubs, loses both, and joins one. The children of the other one are not started
 * there, whether the node has restarted meanwhile or not. */
static void each_lost_hub_is_remembered(void **state)
{
    (void)state;
    for (unsigned restarts = 0; restarts < 2; restarts++) {
        struct fake_cluster *c = create_hub(2, true);
        begin_with(c, 2, 0);
        begin_with(c, 3, 1 << 2);
        fc_run_as_one(c, LONG_MS);
        lock_first(c, 4);
        begin_with(c, 4, 1 << 2 | 1 << 3);
        fc_link(c, 4, 0);
        fc_link(c, 4, 1);
        fc_run_as_one(c, 400);
        fc_split(c, 1 << 4);
        if (restarts)
            restart_with(c, 4, ~0u);
        fc_run_as_one(c, LONG_MS);
        fc_heal(c);
        fc_split(c, 1 << 0 | 1 << 1);
        expect_all_running(c);
        expect_one_hub_after_a_heal(c);
        fc_destroy(c);
    }
}

/* Nodes that restart with their journals are still that hub. */
static void hub_with_journals_outlasts_its_restarts(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(2, true);
    lock_first(c, 2);
    begin_with(c, 2, ~0u);
    fc_run_as_one(c, 1000);
    fc_split(c, 1 << 2);
    restart_with(c, 0, ~0u);
    restart_with(c, 1, ~0u);
    expect_all_running(c);
    lock_first(c, 2);
    fc_heal(c);
    fc_run_as_one(c, 1000);
    restart_with(c, 2, 0);
    expect_all_running(c);
    assert_true(fc_is_fenced(c, 2));
    expect_one_hub_after_a_heal(c);
    fc_destroy(c);
}

/* A node that remembers a larger size is taken in by its hub, which has shrunk meanwhile. It
 * needs no word of that, which older nodes do not send. */
static void hub_that_has_shrunk_takes_its_node_in(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(5, true);
    c->drop[PH_FRAME_DEPARTURE] = ~0u;
    lock_first(c, 4);
    restart_with(c, 4, ~0u);
    fc_run_as_one(c, 1000);
    restart_with(c, 4, 0);
    fc_run_as_one(c, LONG_MS);
    fc_end(c, 3);
    assert_int_equal(fc_size(c, 0), 4);
    expect_one_hub_after_a_heal(c);
    fc_destroy(c);
}

/* ---- Voters ---------------------------------------------------------------------------------- */

/* When a node leaves, the seat that goes is its own, not that of a node that has crashed. */
static void crashed_voter_keeps_its_seat_when_another_leaves(void **state)
{
    (void)state;
    for (unsigned journals = 0; journals < 2; journals++) {
        struct fake_cluster *c = create_hub(5, journals);
        fc_kill(c, 0, false);
        fc_kill(c, 1, true);
        fc_run_as_one(c, LONG_MS);
        fc_end(c, 4);
        fc_run_as_one(c, LONG_MS);
        assert_int_equal(fc_sides(c), 0);
        begin_with(c, journals, ~0u);
        expect_all_running(c);
        fc_destroy(c);
    }
}

/* A node that has given up its vote runs until it ends, but the others do not become its guests. */
static void leave_that_ends_the_quorum_makes_no_guests(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(3, true);
    c->pipes[2][1].stream_ms = 600;
    struct ph_op *end = fc_begin_end(c, 2);
    for (unsigned ms = 0; ms < LONG_MS && fc_size(c, 1) == 3; ms++)
        fc_run(c, 1);
    fc_kill(c, 0, false);
    assert_int_equal(fc_wait(c, end, LONG_MS), 0);
    fc_run(c, 100);
    fc_kill(c, 2, false);
    assert_true(fc_is_fenced(c, 1));
    assert_int_equal(fc_hub(c, 1)->hub.cluster->quorum.guest_ms, 0);
    begin_with(c, 0, ~0u);
    expect_all_running(c);
    fc_destroy(c);
}

/* A voter that may return from its journal is not replaced: it would still count the old voters. */
static void new_node_takes_no_seat_of_a_voter_with_a_journal(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(3, true);
    fc_kill(c, 0, false);
    begin_with(c, 3, ~0u);
    expect_all_running(c);
    fc_split(c, 1 << 1 | 1 << 3);
    fc_run_as_one(c, LONG_MS);
    begin_with(c, 0, ~0u);
    begin_with(c, 4, ~0u);
    fc_run_as_one(c, LONG_MS);
    assert_in_range(fc_sides(c), 0, 1);
    expect_one_hub_after_a_heal(c);
    fc_destroy(c);
}

/* The guest of a minority does not become its second voter by a restart. */
static void guest_stays_a_guest_over_a_restart(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(3, true);
    fc_split(c, 1 << 1 | 1 << 2);
    restart_with(c, 0, ~0u);
    for (unsigned node = 3; node < 5; node++)
        begin_with(c, node, ~0u);
    fc_run_as_one(c, LONG_MS);
    for (unsigned node = 3; node < 5; node++)
        restart_with(c, node, ~0u);
    expect_all_running(c);
    for (unsigned node = 3; node < 5; node++)
        assert_int_not_equal(fc_hub(c, node)->hub.cluster->quorum.guest_ms, 0);
    expect_one_hub_after_a_heal(c);
    fc_destroy(c);
}

/* A node that missed a leave counts one too many, so a seat belongs to nobody after its own leave.
 * The hub runs again when all its nodes are back. */
static void complete_view_has_a_quorum(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(3, true);
    fc_split(c, 1 << 1);
    fc_run_as_one(c, LONG_MS);
    fc_end(c, 2);
    fc_heal(c);
    fc_run_as_one(c, LONG_MS);
    fc_end(c, 1);
    begin_with(c, 1, ~0u);
    begin_with(c, 2, ~0u);
    expect_one_hub_after_a_heal(c);
    fc_destroy(c);
}

/* Two lone nodes have restarted and lost each other: when they meet, one takes the other in. */
static void nobody_waits_when_all_nodes_meet(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(1, true);
    lock_first(c, 1);
    begin_with(c, 1, ~0u);
    fc_run_as_one(c, 1000);
    restart_with(c, 1, 0);
    fc_run_as_one(c, 1000);
    restart_with(c, 0, 0);
    expect_one_hub_after_a_heal(c);
    fc_destroy(c);
}

/* A node that has lost the hub too is no way into it, so the one with the children stops. */
static void node_that_waits_itself_is_no_heir_of_a_hub(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(3, MAJORITY);
    fc_start(c, 2, CHILDREN);
    fc_run_as_one(c, 1000);
    fc_link_all(c);
    fc_run(c, 3);
    fc_split(c, 1 << 0);
    fc_run_as_one(c, LONG_MS);
    expect_one_hub_after_a_heal(c);
    fc_destroy(c);
}

/* A lone node that dies before its first heartbeat may have a journal like this one. */
static void hub_that_dies_at_its_hello_may_return(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(1, true);
    c->drop[PH_FRAME_HEARTBEAT] = 99;
    begin_with(c, 1, ~0u);
    fc_run(c, 10);
    fc_kill(c, 0, false);
    c->drop[PH_FRAME_HEARTBEAT] = 0;
    fc_run_as_one(c, 1000);
    begin_with(c, 2, ~0u);
    fc_run_as_one(c, LONG_MS);
    begin_with(c, 0, 0);
    expect_all_running(c);
    expect_one_hub_after_a_heal(c);
    fc_destroy(c);
}

/* ---- Returning from a fence ------------------------------------------------------------------ */

/* Members echo the heartbeats of a node that a lock keeps out, but they run its children. */
static void echoes_from_another_view_give_no_lease(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(3, false);
    fc_split(c, 1 << 2);
    expect_all_running(c);
    lock_first(c, 2);
    fc_heal(c);
    fc_run_as_one(c, 4000);
    assert_int_equal(fc_members(c, 0)->in_view, 2);
    assert_int_equal(fc_members(c, 2)->in_view, 3);
    assert_true(fc_is_fenced(c, 2));
    expect_one_hub_after_a_heal(c);
    fc_destroy(c);
}

/* The lease returns by one member while the view is still the same. The other one may have started
 * children meanwhile, so it has to answer first. */
static void regained_node_waits_for_all_members(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(3, false);
    fc_hub(c, 2)->hub.cluster->lease_ms = 1500; /* leaves time until the view changes */
    fc_split(c, 1 << 2);
    for (unsigned ms = 0; ms < LONG_MS && !fc_is_fenced(c, 2); ms++)
        fc_run(c, 1);
    assert_true(fc_is_fenced(c, 2));
    fc_heal(c);
    fc_cut(c, 1, 2);
    for (unsigned ms = 0; ms < LONG_MS && fc_is_fenced(c, 2); ms++)
        fc_run(c, 1);
    fc_run(c, 5);
    assert_false(fc_is_fenced(c, 2));
    assert_int_equal(fake_count_records(fc_hub(c, 2), "node_down"), 0);
    assert_int_equal(fc_local(c, 2), 0);
    expect_one_hub_after_a_heal(c);
    fc_destroy(c);
}

/* n2 restarts and changes sides. It does not remember the lease that it gave to n1. */
static void restarted_node_outwaits_the_leases_it_gave(void **state)
{
    static const char options[] = MAJORITY " majority.initial_size=3";
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, options);
    fc_start(c, 0, CHILDREN);
    fc_split(c, 1 << 2);
    expect_all_running(c);
    fc_kill(c, 1, true);
    fc_heal(c);
    fc_split(c, 1 << 0);
    fc_begin(c, 1, options);
    fc_link(c, 1, 2);
    expect_all_running(c);
    fc_destroy(c);
}

/* The same for a node that leaves and joins again, while its goodbye does not arrive. */
static void node_that_has_left_outwaits_the_leases_it_gave(void **state)
{
    static const char options[] = MAJORITY " majority.initial_size=3";
    (void)state;
    struct fake_cluster *c = fc_create_settled(3, options);
    fc_start(c, 0, CHILDREN);
    fc_split(c, 1 << 2);
    expect_all_running(c);
    c->drop[PH_FRAME_BYE] = 2;
    assert_int_equal(fc_wait(c, fc_leave(c, 1), 5000), 0);
    fc_heal(c);
    fc_split(c, 1 << 0);
    fc_join(c, 1);
    expect_all_running(c);
    fc_destroy(c);
}

/* After `join` it gets the intents of the others, but hears them too late to enter their view. Its
 * quorum of one gives it no right to their children, not even if its size is the newest. */
static void node_that_has_left_takes_no_child_before_it_is_back(void **state)
{
    static const char *const options[] = {
        MAJORITY, MAJORITY " majority.initial_size=3",
        MAJORITY " majority.initial_size=3 majority.track_max=false",
        MAJORITY, /* with `quorum reset` */
    };
    (void)state;
    for (size_t i = 0; i < 2 * PH_COUNT_OF(options); i++) {
        struct fake_cluster *c = create_hub_with(options[i / 2], 3, false);
        assert_int_equal(fc_wait(c, fc_leave(c, 1), 5000), 0);
        if (i / 2 == 3)
            fake_submit(fc_hub(c, 1), fake_event(fc_hub(c, 1), PH_EVENT_QUORUM, NULL));
        c->pipes[0][1].late_ms = c->pipes[2][1].late_ms = 6000;
        fc_join(c, 1);
        fc_run_as_one(c, 2 * LONG_MS);
        if (i % 2) {
            fc_split(c, 1 << 1);
            fc_run_as_one(c, 2 * LONG_MS);
        }
        assert_int_equal(fc_local(c, 1), 0);
        c->pipes[0][1].late_ms = c->pipes[2][1].late_ms = 0;
        fc_heal(c);
        expect_all_running(c);
        assert_int_not_equal(fc_local(c, 1), 0);
        fc_destroy(c);
    }
}

/* The same for a size that only `quorum reset` has raised. */
static void node_that_has_left_yields_to_a_size_that_was_reset(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub_with(MAJORITY " majority.track_max=false", 3, false);
    assert_int_equal(fc_wait(c, fc_leave(c, 1), 5000), 0);
    fake_submit(fc_hub(c, 0), fake_event(fc_hub(c, 0), PH_EVENT_QUORUM, NULL));
    fc_run(c, LONG_MS);
    fc_join(c, 1);
    fc_run(c, 2);
    fc_split(c, 1 << 1);
    expect_all_running(c);
    assert_true(fc_is_fenced(c, 1));
    fc_destroy(c);
}

/* The reset is asked for on one of two survivors. The other one must not count the lost nodes again
 * when a replacement joins. */
static void reset_counts_on_all_members(void **state)
{
    (void)state;
    for (unsigned silent = 0; silent < 2; silent++) {
        struct fake_cluster *c = create_hub(5, true);
        for (unsigned node = 2; node < 5; node++)
            fc_kill(c, node, silent);
        fc_run(c, LONG_MS);
        fake_submit(fc_hub(c, 0), fake_event(fc_hub(c, 0), PH_EVENT_QUORUM, NULL));
        expect_all_running(c);
        c->renamed[2] = 1;
        c->keeps = false;
        begin_with(c, 2, ~0u);
        expect_all_running(c);
        assert_int_equal(fc_hub(c, 1)->hub.cluster->quorum_max, 3);
        fc_destroy(c);
    }
}

/* The other way round: a strict majority starts no child that a node runs which has left. */
static void children_of_a_node_that_has_left_stay_its_own(void **state)
{
    (void)state;
    for (int breaks_off = 0; breaks_off < 2; breaks_off++) {
        struct fake_cluster *c = fc_create_settled(3, MAJORITY " majority.initial_size=3");
        assert_int_equal(fc_wait(c, fc_leave(c, 1), 5000), 0);
        fc_start(c, 1, CHILDREN);
        c->pipes[0][1].late_ms = c->pipes[2][1].late_ms = 6000;
        fc_join(c, 1);
        fc_run_as_one(c, 2 * LONG_MS);
        assert_int_equal(fc_local(c, 1), COUNT);
        c->pipes[0][1].late_ms = c->pipes[2][1].late_ms = 0;
        if (breaks_off)
            fc_split(c, 1 << 1);
        expect_all_running(c);
        fc_destroy(c);
    }
}

/* It waits for no node that has crashed before, although that one has asked for the children. */
static void node_that_is_back_takes_children_over(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub_with(MAJORITY " majority.initial_size=3", 3, false);
    begin_with(c, 3, ~0u);
    begin_with(c, 4, ~0u);
    expect_all_running(c);
    fc_kill(c, 0, false);
    expect_all_running(c);
    assert_int_equal(fc_wait(c, fc_leave(c, 1), 5000), 0);
    fc_join(c, 1);
    expect_all_running(c);
    fc_kill(c, 4, false);
    expect_all_running(c);
    fc_destroy(c);
}

/* ---- Journals of nodes that end -------------------------------------------------------------- */

/* Each of two nodes takes the other for its heir, but their link is down. */
static void nodes_that_end_unheard_keep_their_journals(void **state)
{
    (void)state;
    struct fake_cluster *c = fc_create(0, "");
    c->keeps = true;
    for (unsigned node = 0; node < 2; node++)
        fc_begin(c, node, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fc_moves(c, 0, PH_MOVES_PAUSE), 1000), 0);
    fc_settle(c);
    fc_split(c, 1 << 0);
    fc_break(c, 0, 1);
    struct ph_op *ends[] = {fc_begin_end(c, 0), fc_begin_end(c, 1)};
    for (unsigned node = 0; node < 2; node++) {
        assert_int_equal(fc_wait(c, ends[node], LONG_MS), 0);
        assert_true(ph_journal_stays(&fc_hub(c, node)->hub));
    }
    fc_destroy(c);
}

/* ---- Waits that have to end ------------------------------------------------------------------ */

/* All but one node are guests after restarts in turn. That one has no quorum alone. */
static void guests_go_on_beside_one_outsider(void **state)
{
    (void)state;
    for (unsigned wait_ms = 1000; wait_ms <= 3000; wait_ms += 2000) {
        struct fake_cluster *c = create_hub(2, false);
        begin_with(c, 2, ~0u);
        fc_split(c, 1 << 1);
        begin_with(c, 4, ~0u);
        fc_run_as_one(c, wait_ms);
        restart_with(c, 1, ~0u);
        restart_with(c, 0, ~0u);
        fc_run_as_one(c, 600);
        fc_heal(c);
        fc_end(c, 4);
        expect_all_running(c);
        fc_destroy(c);
    }
}

/* Two nodes return on both sides of a cut. Each takes the other one for a node of the larger hub.
 */
static void nodes_that_join_at_once_do_not_wait_for_each_other(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(5, true);
    restart_with(c, 2, 1 << 1 | 1 << 3);
    fc_split(c, 1 << 1 | 1 << 2);
    restart_with(c, 4, ~0u);
    fc_run_as_one(c, 4000);
    fc_heal(c);
    fc_run_as_one(c, 1000);
    fc_end(c, 4);
    fc_end(c, 1);
    expect_all_running(c);
    fc_destroy(c);
}

/* A node leaves while another one restarts, so the size stays. Its seat is still its own. */
static void node_that_left_without_a_quorum_keeps_its_seat(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub_with(MAJORITY " majority.initial_size=2", 3, false);
    restart_with(c, 0, ~0u);
    fc_end(c, 1);
    fc_run_as_one(c, 4000);
    begin_with(c, 1, ~0u);
    fc_kill(c, 2, true);
    expect_all_running(c);
    fc_destroy(c);
}

/* A node returns during a cut. A member that falls silent afterwards is of its own hub. */
static void silent_member_is_no_other_hub(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(5, true);
    fc_split(c, 1 << 1 | 1 << 2);
    restart_with(c, 4, ~0u);
    fc_run_as_one(c, 600);
    fc_heal(c);
    fc_kill(c, 0, true);
    begin_with(c, 0, ~0u);
    fc_split(c, 1 << 0);
    expect_all_running(c);
    fc_destroy(c);
}

/* A new node has only the hello of a member that leaves, which has not heard of it yet. Without a
 * goodbye it would wait for the hub of that member, in whose view it is. */
static void leaver_says_goodbye_to_a_node_it_has_only_greeted(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(4, true);
    c->drop[PH_FRAME_DEPARTURE] = ~0u; /* as from older nodes */
    begin_with(c, 4, 1 << 3);
    c->pipes[4][3].late_ms = LONG_MS;
    fc_run(c, 600);
    fc_end(c, 3);
    assert_int_equal(fc_size(c, 0), 3);
    fc_link_all(c);
    expect_all_running(c);
    assert_false(fc_is_fenced(c, 4));
    fc_destroy(c);
}

/* A node that joins has not lost the hub while it hears other members. When it loses these, too, it
 * stops. */
static void restart_in_the_larger_hub_fences_no_joiner(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(4, false);
    begin_with(c, 4, 0);
    fc_start(c, 4, "own");
    fc_run_as_one(c, LONG_MS);
    lock_first(c, 4);
    fc_link_all(c);
    fc_run_as_one(c, 1000);
    restart_with(c, 0, ~0u);
    fc_run_as_one(c, 1000);
    assert_int_equal(fc_hub(c, 4)->hub.cluster->fences, 0);
    assert_int_equal(fc_where(c, "own"), 4);
    fc_split(c, 1 << 4);
    fc_run_as_one(c, LONG_MS);
    assert_true(fc_is_fenced(c, 4));
    fc_destroy(c);
}

/* A node crashes when it has told only one member that it gives up its vote. The other one gets the
 * smaller size from there, and still keeps tombstones for the journal of that node. */
static void resignation_heard_from_others_is_no_reset(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(3, true);
    const struct ph_member *leaver = ph_member_by_name(fc_hub(c, 2)->hub.cluster, "n2");
    (void)fc_leave(c, 1);
    for (unsigned ms = 0; ms < LONG_MS && !(leaver->flags & PH_HEARTBEAT_PARTS); ms++)
        fc_run(c, 1);
    fc_cut(c, 1, 2);
    fc_cut(c, 0, 2);
    for (unsigned ms = 0; ms < LONG_MS && fc_size(c, 0) == 3; ms++)
        fc_run(c, 1);
    fc_kill(c, 1, false);
    fc_run(c, 10);
    fc_heal(c);
    expect_all_running(c);
    fc_assert_sizes(c, 2);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 2), "a-1"), 1000), 0);
    fc_run(c, 10 * LONG_MS);
    assert_true(ph_cluster_was_stopped(&fc_hub(c, 2)->hub, "a-1", 3));
    fc_destroy(c);
}

static void expect_all_running_after_a_sleep(struct fake_cluster *c)
{
    fc_run(c, LONG_MS);
    c->doubled = 0; /* no keeper has ended the children of the sleeper */
    expect_all_running(c);
}

/* A node that has slept while a lost one returned, gave up its vote and crashed takes the smaller
 * size for no reset, and keeps tombstones for the journal of that node. */
static void resignation_that_was_slept_through_is_no_reset(void **state)
{
    (void)state;
    struct fake_cluster *c = create_hub(4, true);
    fc_split(c, 1 << 1);
    fc_run(c, LONG_MS);
    c->nodes[2]->paused_ms = c->now_ms + 2 * (uint64_t)LONG_MS;
    fc_heal(c);
    fc_run(c, LONG_MS);
    (void)fc_leave(c, 1);
    for (unsigned ms = 0; ms < LONG_MS && fc_size(c, 0) == 4; ms++)
        fc_run(c, 1);
    fc_kill(c, 1, false);
    expect_all_running_after_a_sleep(c);
    fc_assert_sizes(c, 3);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 2), "a-1"), 1000), 0);
    fc_run(c, 10 * LONG_MS);
    assert_true(ph_cluster_was_stopped(&fc_hub(c, 2)->hub, "a-1", 3));
    assert_true(ph_member_may_want(ph_member_by_name(fc_hub(c, 2)->hub.cluster, "n2")));
    fc_destroy(c);
}

/* If it was a reset, the lost nodes do not count again on the sleeper when a replacement joins. */
static void reset_that_was_slept_through_counts(void **state)
{
    (void)state;
    for (unsigned silent = 0; silent < 2; silent++) {
        struct fake_cluster *c = create_hub(5, true);
        for (unsigned node = 3; node < 5; node++)
            fc_kill(c, node, silent);
        fc_run(c, LONG_MS);
        c->nodes[2]->paused_ms = c->now_ms + LONG_MS;
        fc_run(c, LONG_MS / 2);
        fake_submit(fc_hub(c, 0), fake_event(fc_hub(c, 0), PH_EVENT_QUORUM, NULL));
        expect_all_running_after_a_sleep(c);
        c->renamed[3] = 1;
        c->keeps = false;
        begin_with(c, 3, ~0u);
        expect_all_running(c);
        fc_assert_sizes(c, 4);
        fc_destroy(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(fenced_node_that_others_hear_holds_up_no_child),
        cmocka_unit_test(node_that_dies_while_it_joins_holds_up_no_child),
        cmocka_unit_test(member_known_by_its_hello_fences_nobody),
        cmocka_unit_test(each_lost_hub_is_remembered),
        cmocka_unit_test(hub_with_journals_outlasts_its_restarts),
        cmocka_unit_test(hub_that_has_shrunk_takes_its_node_in),
        cmocka_unit_test(crashed_voter_keeps_its_seat_when_another_leaves),
        cmocka_unit_test(leave_that_ends_the_quorum_makes_no_guests),
        cmocka_unit_test(new_node_takes_no_seat_of_a_voter_with_a_journal),
        cmocka_unit_test(guest_stays_a_guest_over_a_restart),
        cmocka_unit_test(complete_view_has_a_quorum),
        cmocka_unit_test(nobody_waits_when_all_nodes_meet),
        cmocka_unit_test(node_that_waits_itself_is_no_heir_of_a_hub),
        cmocka_unit_test(hub_that_dies_at_its_hello_may_return),
        cmocka_unit_test(echoes_from_another_view_give_no_lease),
        cmocka_unit_test(regained_node_waits_for_all_members),
        cmocka_unit_test(restarted_node_outwaits_the_leases_it_gave),
        cmocka_unit_test(node_that_has_left_outwaits_the_leases_it_gave),
        cmocka_unit_test(node_that_has_left_takes_no_child_before_it_is_back),
        cmocka_unit_test(node_that_has_left_yields_to_a_size_that_was_reset),
        cmocka_unit_test(reset_counts_on_all_members),
        cmocka_unit_test(children_of_a_node_that_has_left_stay_its_own),
        cmocka_unit_test(node_that_is_back_takes_children_over),
        cmocka_unit_test(nodes_that_end_unheard_keep_their_journals),
        cmocka_unit_test(guests_go_on_beside_one_outsider),
        cmocka_unit_test(nodes_that_join_at_once_do_not_wait_for_each_other),
        cmocka_unit_test(node_that_left_without_a_quorum_keeps_its_seat),
        cmocka_unit_test(silent_member_is_no_other_hub),
        cmocka_unit_test(leaver_says_goodbye_to_a_node_it_has_only_greeted),
        cmocka_unit_test(restart_in_the_larger_hub_fences_no_joiner),
        cmocka_unit_test(resignation_heard_from_others_is_no_reset),
        cmocka_unit_test(resignation_that_was_slept_through_is_no_reset),
        cmocka_unit_test(reset_that_was_slept_through_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
