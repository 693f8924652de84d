/* A node dispatches events and sends messages faster than another one reads them. */
#include "tests/lib/fakecluster.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* The limit is reached by about a hundred events. */
enum { LIMIT = 100 * (PH_RECORD_OVERHEAD + 32), LATE_MS = 200 };

static int set_up(void **state)
{
    struct fake_cluster *c = *state = fc_create_settled(3, "partition=majority");
    for (unsigned node = 0; node < 3; node++)
        fc_hub(c, node)->hub.cluster->mail.unread_max = LIMIT;
    c->pipes[0][1].stream_ms = LATE_MS;
    return 0;
}

static int tear_down(void **state)
{
    fc_destroy(*state);
    return 0;
}

static void flood(struct fake_cluster *c, unsigned count)
{
    while (count--) {
        struct ph_event *event = ph_event_create_dispatch("flood");
        event->dispatch.members = PH_MEMBERS_GLOBAL;
        fc_post_event(&fc_hub(c, 0)->hub, event);
    }
    fc_run(c, 10);
}

/* As the API of the first node sees it; "": none. */
static const char *congested_for(struct fake_cluster *c, enum ph_audience audience,
                                 const char *nodes)
{
    const char *name = ph_members_congested(fc_members(c, 0), audience, nodes);
    return name ? name : "";
}

static const char *congested(struct fake_cluster *c)
{
    return congested_for(c, PH_MEMBERS_GLOBAL, NULL);
}

/* Only the node that is late is refused, and all that was accepted arrives. */
static void late_reader_is_congested(void **state)
{
    struct fake_cluster *c = *state;
    flood(c, 80);
    assert_string_equal(congested(c), "");
    flood(c, 40);
    assert_string_equal(congested(c), "n2");
    assert_string_equal(congested_for(c, PH_MEMBERS_NODES, "n3,n2"), "n2");
    assert_string_equal(congested_for(c, PH_MEMBERS_NODES, "n1,n3"), "");
    assert_string_equal(congested_for(c, PH_MEMBERS_LOCAL, NULL), "");
    fc_run(c, LATE_MS);
    assert_string_equal(congested(c), "");
    assert_int_equal(fake_count_records(fc_hub(c, 1), "flood"), 120);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->mail.congestions, 1);
}

/* The limit is on what is unread, however much is sent. */
static void prompt_reader_is_never_congested(void **state)
{
    struct fake_cluster *c = *state;
    c->pipes[0][1].stream_ms = 0;
    for (unsigned i = 0; i < 20; i++)
        flood(c, 80);
    assert_int_equal(fc_hub(c, 0)->hub.cluster->mail.congestions, 0);
}

/* A dispatch is no full step, and no answer of another node causes one here. */
static void congestion_is_published_at_once(void **state)
{
    struct fake_cluster *c = *state;
    fc_split(c, 1);
    fc_run(c, LATE_MS); /* until the early heartbeats are over */
    flood(c, 120);
    assert_string_equal(congested(c), "n2");
}

/* They are sent many in a frame, and each one counts. */
static void messages_count_like_events(void **state)
{
    struct fake_cluster *c = *state;
    fc_start(c, 0, "a");
    assert_int_equal(fc_wait(c, fc_pin(c, 0, "a", "n2"), 10 * (uint64_t)LATE_MS), 0);
    for (unsigned i = 0; i < 120; i++)
        fc_send(c, 0, "a", "text");
    fc_run(c, 10);
    assert_string_equal(congested(c), "n2");
    fc_run(c, LATE_MS);
    assert_string_equal(congested(c), "");
    assert_int_equal(fc_heard(c, "a", "text"), 120);
}

/* Otherwise each answer would publish the members twice. */
static void congestion_lasts_until_a_quarter_is_read(void **state)
{
    struct fake_cluster *c = *state;
    flood(c, 30);
    fc_run(c, LATE_MS / 2);
    flood(c, 90);
    fc_run(c, LATE_MS / 2);
    assert_int_equal(fake_count_records(fc_hub(c, 1), "flood"), 30);
    assert_string_equal(congested(c), "n2");
}

/* A member ignores frames until it has accepted the hello. */
static void lost_probes_are_repeated(void **state)
{
    struct fake_cluster *c = *state;
    c->drop[PH_FRAME_MAIL] = UINT32_MAX;
    flood(c, 120);
    fc_run(c, LATE_MS);
    c->drop[PH_FRAME_MAIL] = 0;
    assert_string_equal(congested(c), "n2");
    fc_run(c, 1000 + LATE_MS);
    assert_string_equal(congested(c), "");
}

/* Nothing of a lost session will be read any more. */
static void congestion_ends_with_its_session(void **state)
{
    struct fake_cluster *c = *state;
    flood(c, 120);
    fc_break(c, 0, 1);
    fc_run(c, 10);
    assert_string_equal(congested(c), "");
    fc_settle(c);
    flood(c, 80);
    assert_string_equal(congested(c), "");
}

#define CONGESTION_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CONGESTION_TEST(late_reader_is_congested),
        CONGESTION_TEST(prompt_reader_is_never_congested),
        CONGESTION_TEST(congestion_is_published_at_once),
        CONGESTION_TEST(messages_count_like_events),
        CONGESTION_TEST(congestion_lasts_until_a_quarter_is_read),
        CONGESTION_TEST(lost_probes_are_repeated),
        CONGESTION_TEST(congestion_ends_with_its_session),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
