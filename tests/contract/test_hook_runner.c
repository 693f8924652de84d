/* C functions as hook handlers on a real node, with a backlog of calls. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/waiter.h"
#include "engine/hub/hub.h"
#include "engine/spec/spec.h"
#include "tests/lib/eventually.h"
#include "tests/lib/realnode.h"

enum { MANY = 1000, FAILS_EVERY = 7 };

static void add_handler(struct ph_hub *hub, const char *hook, ph_hook_fn function, void *arg)
{
    const struct ph_hook_options options = {
        .hook = hook, .function = function, .arg = arg, .timeout_ms = REAL_SOON_MS};
    struct ph_op *op;
    assert_int_equal(ph_hook_add(hub, &options, &op, NULL), 0);
    assert_int_equal(real_finish(op), 0);
}

static unsigned number_after(const struct ph_hook_call *call, const char *prefix)
{
    return (unsigned)strtoul(strstr(call->json, prefix) + strlen(prefix), NULL, 10);
}

static int note_number(void *arg, const struct ph_hook_call *call)
{
    char text[16];
    unsigned number = number_after(call, "\"id\":\"c-");
    (void)arg;
    snprintf(text, sizeof text, "%u", number);
    int rc = ph_spec_set(call->alter, "args", text, NULL);
    return number % FAILS_EVERY ? rc : PH_EFAILED;
}

/* Each child has what its own call has set, and nothing if that has failed. */
static void each_child_gets_its_own_alteration(void **state)
{
    (void)state;
    struct ph_node *node = real_node(2);
    struct ph_hub *hub = real_hub(node, "h", "");
    add_handler(hub, "child_data_alter", note_number, NULL);
    real_start(hub, "c-[1..1000]", real_spec("module=echo args=0"));
    ph_rcu_enter();
    for (unsigned i = 1; i <= MANY; i++) {
        char id[16];
        size_t length = (size_t)snprintf(id, sizeof id, "c-%u", i);
        const struct ph_child *child = ph_registry_find_rcu(hub->registry, id, length);
        assert_int_equal(strtoul(ph_child_spec_rcu(child)->args, NULL, 10),
                         i % FAILS_EVERY ? i : 0);
    }
    ph_rcu_exit();
    real_end(hub, node);
}

/* The first handler is slow: in each call it waits for the second one to have the previous event.
 */
struct pair {
    atomic_bool all_sent;
    atomic_uint heard; /* by the second one, in order */
    atomic_uint late;
};

static bool are_all_sent(void *pair)
{
    return ((struct pair *)pair)->all_sent;
}

struct turn {
    struct pair *pair;
    unsigned number;
};

static bool is_turn(void *arg)
{
    const struct turn *turn = arg;
    return turn->pair->heard >= turn->number;
}

static int call_slowly(void *arg, const struct ph_hook_call *call)
{
    struct pair *pair = arg;
    struct turn turn = {pair, number_after(call, "\"payload\":\"")};
    uint64_t until_ms = ph_now_ms() + 3;
    if (!pair->late && !(eventually(are_all_sent, pair, REAL_SOON_MS) &&
                         eventually(is_turn, &turn, REAL_SOON_MS / 6)))
        pair->late++;
    while (ph_now_ms() < until_ms)
        continue;
    return 0;
}

static int hear(void *arg, const struct ph_hook_call *call)
{
    struct pair *pair = arg;
    pair->heard += pair->heard == number_after(call, "\"payload\":\"");
    return 0;
}

/* A slow handler gets one call of each batch, so the next handler does not lag behind it. */
static void slow_call_ends_its_batch(void **state)
{
    (void)state;
    enum { NOTES = 40 };
    struct pair pair = {0};
    struct ph_node *node = real_node(2);
    struct ph_hub *hub = real_hub(node, "h", "");
    add_handler(hub, "note", call_slowly, &pair);
    add_handler(hub, "note", hear, &pair);
    for (unsigned i = 0; i < NOTES; i++) {
        char payload[16];
        struct ph_op *op;
        snprintf(payload, sizeof payload, "%u", i);
        assert_int_equal(ph_dispatch(hub, "note", payload, NULL, &op, NULL), 0);
        assert_int_equal(real_finish(op), 0);
    }
    pair.all_sent = true;
    assert_true(eventually(is_turn, &(struct turn){&pair, NOTES}, REAL_SOON_MS));
    assert_int_equal(pair.late, 0);
    real_end(hub, node);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_child_gets_its_own_alteration),
        cmocka_unit_test(slow_call_ends_its_batch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
