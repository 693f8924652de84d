/* Hubs that begin, on a real node: whoever is told of one may ask it, also when nothing may run. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/error.h"
#include "engine/base/waiter.h"
#include "engine/node/link_port.h"
#include "engine/prochub.h"

static void link_nothing(void *context, uint64_t peer, const char *hub, enum ph_link_class class,
                         struct ph_text *frame)
{
    (void)context, (void)peer, (void)hub, (void)class;
    ph_text_fini(frame);
}

static uint64_t no_room(void *context, uint64_t peer)
{
    (void)context, (void)peer;
    return 0;
}

static void reset_nothing(void *context, uint64_t peer)
{
    (void)context, (void)peer;
}

/* Whoever is told of a hub may ask it. */
static void ask_status(void *arg, const struct ph_hub *hub, const struct ph_record *record)
{
    struct ph_status status;
    ph_status(hub, &status);
    if (strcmp(record->type, "partitioned") == 0)
        atomic_store((_Atomic bool *)arg, true);
}

/* A hub that has no quorum at its birth is fenced by its first step, when others can be told. */
static void node_is_born_without_a_quorum(void **state)
{
    (void)state;
    static const struct ph_links_port port = {
        .send = link_nothing, .room = no_room, .reset = reset_nothing, .queue = link_nothing};
    static const char *const options[] = {"partition=majority", "majority.initial_size=3"};
    _Atomic bool told = false;
    const struct ph_node_config config = {.name = "n1", .trace = ask_status, .trace_arg = &told};
    struct ph_error error = {0};
    struct ph_node *node;
    struct ph_hub *hub;
    struct ph_status status = {0};
    assert_int_equal(ph_node_create(&config, &node, &error), 0);
    ph_node_bind_links(node, (struct ph_links_port_binding){.port = &port}, "tcp://n1:1", 1);
    assert_int_equal(ph_hub_create(node, "default", options, 2, &hub, &error), 0);
    struct ph_waiter waiter;
    ph_waiter_init(&waiter);
    for (ph_status(hub, &status); !status.partitioned; ph_status(hub, &status))
        assert_int_equal(ph_wait_change(hub, status.version, 60000, &waiter), 0);
    assert_true(told);
    ph_hub_put(hub);
    ph_node_destroy(node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(node_is_born_without_a_quorum)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
