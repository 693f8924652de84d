/* Messages between module children that answer each other. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <string.h>

#include <cmocka.h>

#include "tests/lib/eventually.h"
#include "tests/lib/realnode.h"

enum { MESSAGES = 30000, BURST = 3 };

static _Atomic unsigned heard, misplaced;

static int begin(struct ph_context *context, const char *args, void **state)
{
    (void)context, (void)args, (void)state;
    return 0;
}

/* Gets the number to go on with, and sends a burst. */
static int speak(struct ph_context *context, void *state, const struct ph_message *message)
{
    unsigned number;
    int rc = 0;
    (void)state;
    memcpy(&number, message->data, sizeof number);
    for (unsigned end = number + BURST; rc == 0 && number < end && number < MESSAGES; number++)
        rc = ph_cast(context, "listener", &number, sizeof number);
    return rc;
}

/* Asks for the next burst before this one is read, so that bursts meet an idle child and a busy
 * one. */
static int hear(struct ph_context *context, void *state, const struct ph_message *message)
{
    unsigned number;
    (void)state;
    memcpy(&number, message->data, sizeof number);
    misplaced += number != heard++;
    number += BURST;
    return number % BURST ? 0 : ph_cast(context, "speaker", &number, sizeof number);
}

static bool has_heard_all(void *arg)
{
    (void)arg;
    return heard >= MESSAGES;
}

/* None is lost, doubled or overtaken, on one worker and on several. */
static void conversation_keeps_its_order(void **state)
{
    (void)state;
    static const struct ph_module modules[] = {
        {.abi = PH_MODULE_ABI,
         .size = sizeof *modules,
         .name = "speak",
         .init = begin,
         .handle = speak},
        {.abi = PH_MODULE_ABI,
         .size = sizeof *modules,
         .name = "listen",
         .init = begin,
         .handle = hear},
    };
    for (unsigned workers = 1; workers <= 3; workers += 2) {
        struct ph_node *node = real_node(workers);
        const unsigned first = 0;
        assert_int_equal(ph_module_add(node, &modules[0], NULL), 0);
        assert_int_equal(ph_module_add(node, &modules[1], NULL), 0);
        struct ph_hub *hub = real_hub(node, "h", "");
        real_start(hub, "speaker", real_spec("module=speak"));
        real_start(hub, "listener", real_spec("module=listen"));
        heard = 0;
        assert_int_equal(ph_send(hub, "speaker", &first, sizeof first), 0);
        assert_true(eventually(has_heard_all, NULL, REAL_SOON_MS));
        real_end(hub, node);
        assert_int_equal(heard, MESSAGES);
        assert_int_equal(misplaced, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(conversation_keeps_its_order)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
