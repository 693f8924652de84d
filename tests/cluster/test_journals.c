/* Nodes with a journal: what is wanted outlives the death of one node, or of all of them. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/op.h"
#include "engine/base/prng.h"

enum { AWAIT_MS = 6000 /* twice dead-after */ };

static void begin(struct fake_cluster *c, unsigned nodes)
{
    for (unsigned node = 0; node < nodes; node++)
        if (!c->nodes[node])
            fc_begin(c, node, c->options);
}

static struct fake_cluster *create(unsigned nodes, const char *options)
{
    struct fake_cluster *c = fc_create(0, options);
    c->keeps = true;
    begin(c, nodes);
    fc_link_all(c);
    fc_settle(c);
    return c;
}

static int set_up_one(void **state)
{
    *state = create(1, "");
    return 0;
}

static int set_up_two(void **state)
{
    *state = create(2, "");
    return 0;
}

static int set_up_three(void **state)
{
    *state = create(3, "");
    return 0;
}

static int set_up_majority(void **state)
{
    *state = create(3, "partition=majority");
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static void kill_all(struct fake_cluster *c)
{
    for (unsigned node = 0; node < FC_NODES; node++)
        if (c->nodes[node])
            fc_kill(c, node, true);
}

static unsigned count_running(const struct fake_cluster *c, const char *prefix, unsigned count)
{
    unsigned running = 0;
    for (unsigned i = 1; i <= count; i++) {
        char id[16];
        snprintf(id, sizeof id, "%s-%u", prefix, i);
        running += fc_where(c, id) >= 0;
    }
    return running;
}

static uint64_t records(const struct fake_cluster *c, unsigned node)
{
    return c->disks[node].persisted.count - c->disks[node].emptied;
}

/* ---- One node ------------------------------------------------------------------------------ */

/* What was started and not stopped runs again, at once; pins and tombstones are kept, too. */
static void node_that_died_goes_on_with_what_it_wanted(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..50]");
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-7"), 1000), 0);
    fc_kill(c, 0, true);
    begin(c, 1);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 50), 49);
    assert_int_equal(fc_where(c, "a-7"), FC_NOWHERE);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "journal_read"), 1);
}

/* Until its journal has been read, a hub is not settled. */
static void hub_is_not_settled_before_it_has_read(void **state)
{
    struct fake_cluster *c = *state;
    struct ph_status status;
    fc_start(c, 0, "a");
    fc_kill(c, 0, true);
    begin(c, 1);
    ph_hub_snapshot(&fc_hub(c, 0)->hub, &status);
    assert_false(status.settled);
}

/* Alone, a request is answered when the disk has it; what was not answered may be lost. */
static void request_is_answered_when_the_disk_has_it(void **state)
{
    struct fake_cluster *c = *state;
    c->stalled = 1;
    struct ph_op *lost = fake_start(fc_hub(c, 0), "a", "");
    fc_run(c, 1000);
    assert_int_equal(fake_code(lost), 1);
    assert_int_equal(fc_where(c, "a"), 0); /* it does not wait with that */
    fc_kill(c, 0, true);
    begin(c, 1);
    c->stalled = 0;
    fc_settle(c);
    assert_int_equal(fc_where(c, "a"), FC_NOWHERE);
    c->stalled = 1;
    struct ph_op *kept = fake_start(fc_hub(c, 0), "a", "");
    fc_run(c, 1000);
    assert_int_equal(fake_code(kept), 1);
    c->stalled = 0;
    fc_run(c, 1);
    assert_int_equal(fake_code(kept), 0);
}

/* Epochs and versions rise over a death, whatever the clock of the day says. */
static void clock_goes_on_where_it_was(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a");
    uint64_t before = fc_hub(c, 0)->hub.last_epoch;
    fc_kill(c, 0, true);
    begin(c, 1);
    fc_settle(c);
    struct ph_child *child = fake_child(fc_hub(c, 0), "a");
    assert_true(atomic_load(&child->epoch) > before);
}

/* A journal that has grown is renewed, and still says the same. */
static void journal_is_renewed_when_it_has_grown(void **state)
{
    struct fake_cluster *c = *state;
    uint64_t most = 0;
    fc_start(c, 0, "a-[1..500]");
    for (unsigned round = 0; round < 60; round++) {
        assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-[1..400]"), 1000), 0);
        fc_start(c, 0, "a-[1..400]");
        most = c->disks[0].bytes > most ? c->disks[0].bytes : most;
    }
    assert_in_range(most, 1000000, 1200000);
    fc_kill(c, 0, true);
    begin(c, 1);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 500), 500);
}

/* Outdated records that were read do not count as content. */
static void restart_raises_no_limit_of_the_length(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..5000]");
    uint64_t content = c->disks[0].bytes;
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-[1..5000]"), 5000), 0);
    fc_start(c, 0, "a-[1..5000]");
    fc_kill(c, 0, true);
    begin(c, 1);
    fc_run(c, 20000);
    assert_in_range(c->disks[0].bytes, 1, 2 * content);
}

/* A node dies while its journal is renewed: the old one is still whole. */
static void death_in_a_renewal_loses_nothing(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..3000]");
    c->disks[0].fails = true;
    fc_wait(c, fake_start(fc_hub(c, 0), "b", ""), 1000);
    c->disks[0].fails = false;
    c->stalled = 1;
    fc_run(c, 2000);
    assert_true(fc_hub(c, 0)->hub.cluster->journal.renewing);
    fc_kill(c, 0, true);
    c->stalled = 0;
    begin(c, 1);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 3000), 3000);
}

/* When children have gone their part of the journal does, too, though nothing else happens. */
static void journal_shrinks_with_what_is_wanted(void **state)
{
    struct fake_cluster *c = *state;
    fc_hub(c, 0)->hub.options.remember = 100;
    fc_start(c, 0, "a-[1..3000]");
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-[1..3000]"), 10000), 0);
    assert_true(c->disks[0].bytes > 100000);
    fc_run(c, 100000);                     /* tombstones are kept for a minute */
    assert_true(c->disks[0].bytes < 5000); /* what is remembered */
    uint64_t calls = fc_hub(c, 0)->hub.cluster->journal.calls;
    fc_run(c, 100000);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->journal.calls, calls); /* and then it rests */
}

/* ---- Damage -------------------------------------------------------------------------------- */

/* The first record from `from` on that is about the hub, or about children. */
static size_t find_record(const struct fake_cluster *c, unsigned node, size_t from, bool hub)
{
    const struct fakedisk_list *kept = &c->disks[node].persisted;
    while (from < kept->count && kept->records[from].data[0] != (hub ? 1 : 0))
        from++;
    assert_true(from < kept->count);
    return from;
}

/* A record that is lost takes its children along and nobody else's; who they were is told, and the
 * journal is written anew at once. */
static void damage_costs_the_children_of_one_record(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "lost");
    fc_start(c, 0, "a-[1..20]");
    fc_start(c, 0, "old");
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "old"), 1000), 0);
    fc_kill(c, 0, true);
    fakedisk_damage(&c->disks[0], find_record(c, 0, 0, false), 1);
    begin(c, 1);
    fc_run(c, AWAIT_MS + 100); /* whom it knew may be what was lost */
    assert_int_equal(count_running(c, "a", 20), 20);
    assert_int_equal(fc_where(c, "lost"), FC_NOWHERE);
    assert_int_equal(fc_where(c, "old"), FC_NOWHERE);
    const struct fake_record *told = fake_last(fc_hub(c, 0), "journal_damaged", "");
    assert_non_null(told);
    assert_string_equal(told->text, "a record is damaged: what was wanted of lost");
    assert_int_equal(c->disks[0].damaged_count, 0);
}

enum { KIDS = 12, CHANGES = 60, ROUNDS = 60 };

/* The last record that says whether a child is wanted; the count of records: none does. */
static size_t last_about(const struct fake_cluster *c, const char *id)
{
    const struct fakedisk_list *kept = &c->disks[0].persisted;
    size_t last = kept->count;
    for (size_t i = 0; i < kept->count; i++)
        if (kept->records[i].data[0] == 0 &&
            memmem(kept->records[i].data, kept->records[i].length, id, strlen(id)))
            last = i;
    return last;
}

static void change_some(struct fake_cluster *c, struct ph_prng *prng, bool wanted[KIDS])
{
    char id[16];
    for (unsigned i = 0; i < CHANGES; i++) {
        unsigned kid = (unsigned)ph_prng_below(prng, KIDS);
        snprintf(id, sizeof id, "kid-%02u", kid);
        struct ph_op *op =
            wanted[kid] ? fake_stop(fc_hub(c, 0), id) : fake_start(fc_hub(c, 0), id, "");
        assert_int_equal(fc_wait(c, op, 1000), 0);
        wanted[kid] = !wanted[kid];
    }
}

/* Whichever record is lost: a child is as it was wanted last if that record is whole. */
static void lost_record_changes_nothing_that_others_say(void **state)
{
    struct fake_cluster *c = *state;
    bool wanted[KIDS] = {false};
    struct ph_prng prng;
    char id[16];
    ph_prng_init(&prng, 4);
    for (unsigned round = 0; round < ROUNDS; round++) {
        size_t last[KIDS];
        change_some(c, &prng, wanted);
        size_t lost = ph_prng_below(&prng, c->disks[0].persisted.count);
        for (unsigned kid = 0; kid < KIDS; kid++) {
            snprintf(id, sizeof id, "kid-%02u", kid);
            last[kid] = last_about(c, id);
        }
        fc_kill(c, 0, true);
        fakedisk_damage(&c->disks[0], lost, 1);
        begin(c, 1);
        fc_run(c, AWAIT_MS + 100);
        for (unsigned kid = 0; kid < KIDS; kid++) {
            snprintf(id, sizeof id, "kid-%02u", kid);
            bool runs = fc_where(c, id) == 0;
            if (runs != wanted[kid] && last[kid] != lost)
                fail_msg("round %u: %s runs: %d, though record %zu was lost and %zu says it", round,
                         id, runs, lost, last[kid]);
            wanted[kid] = runs;
        }
    }
}

/* What a node has lost the others know: what was started, and what was stopped. */
static void what_a_node_lost_comes_from_the_others(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    size_t stops = c->disks[1].persisted.count;
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-[1..10]"), 5000), 0);
    fc_start(c, 0, "b-[1..10]");
    fc_settle(c);
    fc_kill(c, 1, true);
    fc_settle(c);
    fakedisk_damage(&c->disks[1], stops, c->disks[1].persisted.count - stops);
    begin(c, 2);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 10), 0);
    assert_int_equal(count_running(c, "a", 20), 10);
    assert_int_equal(count_running(c, "b", 10), 10);
    assert_int_equal(c->doubled, 0);
}

/* One that does not know any more whom it knew waits all the same: what it wants may run there. */
static void damaged_node_starts_nothing_that_may_run(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    fc_kill(c, 0, false);
    fc_settle(c);
    size_t first = find_record(c, 0, 0, true);
    while (first < c->disks[0].persisted.count) { /* all that is about the hub */
        c->disks[0].persisted.records[first].data[0] = 0;
        first++;
        while (first < c->disks[0].persisted.count &&
               c->disks[0].persisted.records[first].data[0] != 1)
            first++;
    }
    fakedisk_damage(&c->disks[0], 0, 1);
    begin(c, 1);
    fc_run(c, AWAIT_MS - 10);
    assert_int_equal(fc_local(c, 0), 0);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 20), 20);
    assert_int_equal(c->doubled, 0);
}

/* ---- Other versions ------------------------------------------------------------------------ */

static unsigned count_of(const struct fake_cluster *c, const char *bytes, size_t length)
{
    const struct fakedisk_list *kept = &c->disks[0].persisted;
    unsigned count = 0;
    for (size_t i = 0; i < kept->count; i++)
        count += memmem(kept->records[i].data, kept->records[i].length, bytes, length) != NULL;
    return count;
}

/* The journal is written anew, and the node begins again with that. */
static void renew(struct fake_cluster *c, const char *cause)
{
    c->disks[0].fails = true;
    fc_wait(c, fake_start(fc_hub(c, 0), cause, ""), 1000);
    c->disks[0].fails = false;
    fc_run(c, 2000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "journal_kept"), 1);
    fc_kill(c, 0, true);
    begin(c, 1);
    fc_settle(c);
}

/* Kinds of records and fields that are unknown here go from journal to journal. */
static void what_another_version_wrote_is_kept_for_it(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a");
    fc_kill(c, 0, true);
    size_t hub = find_record(c, 0, 0, true);
    while (hub + 1 < c->disks[0].persisted.count &&
           c->disks[0].persisted.records[hub + 1].data[0] == 1)
        hub++;
    struct ph_text longer = PH_TEXT_INIT;
    ph_text_append(&longer, c->disks[0].persisted.records[hub].data,
                   c->disks[0].persisted.records[hub].length);
    ph_text_append(&longer, "\xa6later!", 7);
    fakedisk_leave(&c->disks[0], longer.data, longer.length);
    fakedisk_leave(&c->disks[0], "\x07\xa6kind 7", 8);
    ph_text_fini(&longer);
    begin(c, 1);
    fc_settle(c);
    assert_int_equal(fc_where(c, "a"), 0);
    for (unsigned round = 0; round < 2; round++) {
        renew(c, round ? "one-more" : "one");
        assert_true(count_of(c, "later!", 6) >= 1);
        assert_int_equal(count_of(c, "\x07\xa6kind 7", 8), 1);
    }
}

/* A child whose spec makes no sense here does not run, costs no other one of its record, and is
 * kept; when it is wanted anew, that counts. */
static void child_of_another_version_is_kept_for_it(void **state)
{
    static const char was[] = "\xa7restart\xa9transient";
    static const char odd[] = "\xa3"
                              "cwd\xad/for/programs"; /* of the same length; not for modules */
    struct fake_cluster *c = *state;
    fc_start(c, 0, "sound");
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "odd-[1..3]", "restart=transient"), 1000),
                     0);
    fc_kill(c, 0, true);
    struct fakedisk_list *kept = &c->disks[0].persisted;
    for (size_t i = 0; i < kept->count; i++) {
        char *at = memmem(kept->records[i].data, kept->records[i].length, was, sizeof was - 1);
        if (at)
            memcpy(at, odd, sizeof odd - 1);
    }
    begin(c, 1);
    fc_settle(c);
    assert_int_equal(fc_where(c, "sound"), 0);
    assert_int_equal(fc_where(c, "odd-1"), FC_NOWHERE);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "journal_refused"), 1);
    renew(c, "one");
    assert_int_equal(count_of(c, odd, sizeof odd - 1), 3);
    fc_start(c, 0, "odd-1");
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "odd-1"), 1000), 0);
    fc_run(c, 100000);
    renew(c, "one-more");
    assert_int_equal(count_of(c, odd, sizeof odd - 1), 2); /* else it would come back */
    assert_int_equal(fc_where(c, "odd-1"), FC_NOWHERE);
}

/* ---- A disk that fails --------------------------------------------------------------------- */

/* Nothing is refused; who asked is told that it is not kept, and it is when the disk works again.
 */
static void request_on_a_full_disk_is_done_and_says_so(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a");
    c->disks[0].fails = true;
    struct ph_op *start = fake_start(fc_hub(c, 0), "b", "");
    struct ph_op *stop = fake_stop(fc_hub(c, 0), "a");
    fc_run(c, 1000);
    assert_int_equal(fake_code(start), PH_EFAILED);
    assert_int_equal(fake_code(stop), PH_EFAILED);
    assert_int_equal(fc_where(c, "b"), 0);
    assert_int_equal(fc_where(c, "a"), FC_NOWHERE);
    fc_run(c, 10000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "journal_failed"), 1);
    c->disks[0].fails = false;
    fc_run(c, 1100);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "journal_kept"), 1);
    fc_start(c, 0, "c");
    fc_kill(c, 0, true);
    begin(c, 1);
    fc_settle(c);
    assert_int_equal(fc_where(c, "a"), FC_NOWHERE);
    assert_int_equal(fc_where(c, "b"), 0);
    assert_int_equal(fc_where(c, "c"), 0);
}

/* While the disk is written anew what it lacks is not there yet: who asks is told so. */
static void renewal_under_way_keeps_nothing_yet(void **state)
{
    struct fake_cluster *c = *state;
    c->disks[0].fails = true;
    fc_wait(c, fake_start(fc_hub(c, 0), "a", ""), 1000);
    c->disks[0].fails = false;
    const struct ph_journal *journal = &fc_hub(c, 0)->hub.cluster->journal;
    while (!journal->renewing && c->now_ms < FC_MS + 5000) {
        c->stalled = 1;
        fc_run(c, 10);
    }
    assert_true(journal->persisted < journal->noted);
    struct ph_event *answer = ph_event_create(PH_EVENT_JOURNAL); /* of its beginning */
    answer->journal.done =
        (struct ph_journal_mark){.call = journal->voided + 1, .changes = journal->written};
    fake_submit(fc_hub(c, 0), answer);
    assert_true(journal->persisted < journal->noted);
    c->stalled = 0;
    fc_run(c, 2000);
    fc_start(c, 0, "b");
    assert_int_equal(journal->persisted, journal->noted);
}

/* A disk that takes nothing keeps no node from what it has; that is told, and ends with it. */
static void node_begins_on_a_full_disk(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_kill(c, 0, true);
    c->disks[0].fails = true;
    begin(c, 1);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 20), 20);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "journal_failed"), 1);
    c->disks[0].fails = false;
    fc_run(c, 2000);
    assert_int_equal(fake_count_records(fc_hub(c, 0), "journal_kept"), 1);
    fc_start(c, 0, "b");
    fc_kill(c, 0, true);
    begin(c, 1);
    fc_settle(c);
    assert_int_equal(fc_where(c, "b"), 0);
}

/* What another node holds is acknowledged, disk or not. */
static void another_node_is_as_good_as_a_disk(void **state)
{
    struct fake_cluster *c = *state;
    c->disks[0].fails = c->disks[1].fails = true;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "a", ""), 5000), 0);
}

/* The others keep the tombstones of a node whose disk may still want the children. */
static void stop_that_a_full_disk_has_not_seen_stays_a_stop(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    c->disks[1].fails = true;
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-[1..10]"), 5000), 0);
    fc_run(c, 200000);
    fc_kill(c, 1, false);
    c->disks[1].fails = false;
    begin(c, 2);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 10), 0);
    assert_int_equal(count_running(c, "a", 20), 10);
}

/* ---- Several nodes ------------------------------------------------------------------------- */

/* All die at once; they begin one after the other, find each other, and run everything once. */
static void cluster_that_died_goes_on_as_one(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..60]");
    fc_settle(c);
    kill_all(c);
    fc_run(c, 100000);
    fc_begin(c, 0, "");
    fc_run(c, 2000);
    fc_begin(c, 1, "");
    fc_link_all(c);
    fc_run(c, 1000);
    assert_int_equal(fc_starts(c), 0); /* n3 may run them */
    fc_begin(c, 2, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 60), 60);
    assert_int_equal(fc_starts(c), 60); /* where they belong, at once */
    assert_int_equal(c->doubled, 0);
    fc_assert_listed_everywhere(c, "a-[1..60]");
}

/* One that comes back does not run what the others have taken over, also before it is linked. */
static void node_that_comes_back_starts_nothing_that_runs(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..60]");
    fc_settle(c);
    fc_kill(c, 0, false);
    fc_settle(c);
    fc_begin(c, 0, "");
    fc_run(c, 2000);
    assert_int_equal(fc_local(c, 0), 0);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(c->doubled, 0);
    assert_int_equal(count_running(c, "a", 60), 60);
    for (unsigned i = 1; i <= 60; i++) {
        char id[16];
        snprintf(id, sizeof id, "a-%u", i);
        assert_null(strstr(fc_state(c, id), "born n1 n1")); /* moved here with its state */
    }
}

/* It waits for those that it knew; what is asked of it meanwhile it does; then it goes on alone. */
static void node_that_finds_nobody_goes_on_alone(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    kill_all(c);
    fc_begin(c, 0, "");
    fc_run(c, AWAIT_MS - 10);
    assert_int_equal(fc_starts(c), 0);
    fc_start(c, 0, "b");
    assert_int_equal(fc_starts(c), 1);
    fc_run(c, 20);
    assert_int_equal(count_running(c, "a", 20), 20);
}

/* A stop that the others acknowledged is not undone by one that was away, however long; also when
 * those who know of the stop have died and come back meanwhile. */
static void stop_outlives_the_absence_of_a_node(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    fc_kill(c, 2, false);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-[1..10]"), 5000), 0);
    fc_settle(c);
    kill_all(c);
    begin(c, 2);
    fc_link(c, 0, 1);
    fc_run(c, 300000);
    fc_begin(c, 2, "");
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 10), 0);
    assert_int_equal(count_running(c, "a", 20), 10);
}

/* A node that was taken away for good holds up no tombstones, once that was said. */
static void tombstones_go_when_a_node_is_given_up(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    fc_kill(c, 2, false);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-[1..10]"), 5000), 0);
    fc_run(c, 300000);
    assert_int_equal(ph_directory_entries(c->nodes[0]->directory), 20);
    for (unsigned node = 0; node < 2; node++)
        fake_submit(fc_hub(c, node), fake_event(fc_hub(c, node), PH_EVENT_QUORUM, NULL));
    fc_run(c, 200000);
    assert_int_equal(ph_directory_entries(c->nodes[0]->directory), 10);
    assert_int_equal(ph_directory_entries(c->nodes[1]->directory), 10);
}

/* A majority is counted from the size that the cluster had: one node of three runs nothing. */
static void quorum_is_counted_from_what_was(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    kill_all(c);
    fc_begin(c, 0, c->options);
    fc_run(c, 60000);
    assert_true(fc_members(c, 0)->partitioned);
    assert_int_equal(fc_starts(c), 0);
    fc_begin(c, 1, c->options);
    fc_link_all(c);
    assert_true(fc_settle_some(c, 3, 2, 20000));
    assert_int_equal(count_running(c, "a", 20), 20);
    assert_int_equal(c->doubled, 0);
}

/* ---- Going --------------------------------------------------------------------------------- */

/* A node that hands everything over takes nothing back: what it wanted is the others' now. */
static void node_that_handed_over_begins_with_nothing(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 1)), 10000), 0);
    assert_int_equal(records(c, 1), 2); /* its heirs, and the hub's options */
    fc_run(c, 100);
    fc_kill(c, 1, false);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-[1..10]"), 5000), 0);
    fc_run(c, 200000); /* nobody needs the tombstones any more */
    assert_int_equal(ph_directory_entries(c->nodes[0]->directory), 10);
    begin(c, 2);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 20), 10);
    assert_true(records(c, 1) > 0);
}

/* The last one has nobody to hand over to, and keeps everything. */
static void last_node_keeps_everything(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 1)), 10000), 0);
    fc_kill(c, 1, false);
    fc_settle(c);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 0)), 10000), 0);
    fc_kill(c, 0, false);
    begin(c, 2);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 20), 20);
    assert_int_equal(c->doubled, 0);
}

/* All are told to end at the same time: nobody can take over, so all keep it. */
static void nodes_that_end_together_keep_everything(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..60]");
    fc_settle(c);
    struct ph_op *ops[3];
    for (unsigned node = 0; node < 3; node++)
        ops[node] = fake_shutdown(fc_hub(c, node));
    for (unsigned node = 0; node < 3; node++)
        assert_int_equal(fc_wait(c, ops[node], 10000), 0);
    kill_all(c);
    begin(c, 3);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 60), 60);
    assert_int_equal(c->doubled, 0);
}

/* One that kept its journal may still want what is stopped later: its tombstones stay. */
static void goodbye_of_one_that_keeps_is_no_flush(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    c->disks[1].fails = true;
    assert_int_equal(fc_wait(c, fake_start(fc_hub(c, 0), "b", ""), 5000), 0);
    assert_int_equal(fc_wait(c, fake_shutdown(fc_hub(c, 1)), 10000), 0);
    fc_run(c, 100);
    fc_kill(c, 1, false);
    fc_settle(c);
    c->disks[1].fails = false;
    assert_int_equal(fc_wait(c, fake_stop(fc_hub(c, 0), "a-[1..10]"), 5000), 0);
    fc_run(c, 200000);
    begin(c, 2);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 10), 0);
}

/* `leave` empties the journal; what is wanted afterwards, alone or back with the others, is kept.
 */
static void journal_of_one_that_left_begins_anew(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a-[1..20]");
    fc_settle(c);
    assert_int_equal(fc_wait(c, fc_leave(c, 1), 10000), 0);
    fc_run(c, 1000);
    fc_start(c, 1, "own");
    fc_kill(c, 1, true);
    begin(c, 2);
    assert_true(fc_settle_some(c, 2, 1, 10000));
    assert_int_equal(fc_local(c, 1), 1);
    fc_link_all(c);
    fc_settle(c);
    assert_int_equal(count_running(c, "a", 20), 20);
    assert_true(fc_where(c, "own") >= 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name, nodes) cmocka_unit_test_setup_teardown(name, set_up_##nodes, tear_down)
        TEST(node_that_died_goes_on_with_what_it_wanted, one),
        TEST(hub_is_not_settled_before_it_has_read, one),
        TEST(request_is_answered_when_the_disk_has_it, one),
        TEST(clock_goes_on_where_it_was, one),
        TEST(journal_is_renewed_when_it_has_grown, one),
        TEST(death_in_a_renewal_loses_nothing, one),
        TEST(restart_raises_no_limit_of_the_length, one),
        TEST(journal_shrinks_with_what_is_wanted, one),
        TEST(damage_costs_the_children_of_one_record, one),
        TEST(lost_record_changes_nothing_that_others_say, one),
        TEST(what_a_node_lost_comes_from_the_others, two),
        TEST(damaged_node_starts_nothing_that_may_run, two),
        TEST(what_another_version_wrote_is_kept_for_it, one),
        TEST(child_of_another_version_is_kept_for_it, one),
        TEST(request_on_a_full_disk_is_done_and_says_so, one),
        TEST(node_begins_on_a_full_disk, one),
        TEST(renewal_under_way_keeps_nothing_yet, one),
        TEST(another_node_is_as_good_as_a_disk, two),
        TEST(stop_that_a_full_disk_has_not_seen_stays_a_stop, two),
        TEST(cluster_that_died_goes_on_as_one, three),
        TEST(node_that_comes_back_starts_nothing_that_runs, three),
        TEST(node_that_finds_nobody_goes_on_alone, two),
        TEST(stop_outlives_the_absence_of_a_node, three),
        TEST(tombstones_go_when_a_node_is_given_up, three),
        TEST(quorum_is_counted_from_what_was, majority),
        TEST(node_that_handed_over_begins_with_nothing, two),
        TEST(last_node_keeps_everything, two),
        TEST(nodes_that_end_together_keep_everything, three),
        TEST(goodbye_of_one_that_keeps_is_no_flush, two),
        TEST(journal_of_one_that_left_begins_anew, two),
#undef TEST
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
