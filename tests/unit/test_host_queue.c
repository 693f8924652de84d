/* In which order a hub gets its events when those from other nodes are put off. */
#include <ctype.h>
#include <limits.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "engine/node/host.h"

/* 'U' and 'D': a session begins and ends, 'F': a frame, 'r': a report, 'q': a request. */
static const struct {
    char letter;
    enum ph_event_type type;
} kinds[] = {
    {'U', PH_EVENT_PEER_UP}, {'D', PH_EVENT_PEER_DOWN}, {'F', PH_EVENT_FRAME},
    {'r', PH_EVENT_REPORTS}, {'q', PH_EVENT_DISPATCH},
};

static void post(struct ph_host *host, char letter)
{
    for (size_t i = 0; i < PH_COUNT_OF(kinds); i++)
        if (kinds[i].letter == letter)
            ph_queue_push(&host->queue, &ph_event_create(kinds[i].type)->link);
}

/* Takes `most` events. Each frame gives half of the orders that a run has room for. */
static void run(struct ph_host *host, int most, struct ph_text *seen)
{
    host->peers_orders = 0;
    for (struct ph_event *event; most-- && (event = ph_host_next_event(host));) {
        for (size_t i = 0; i < PH_COUNT_OF(kinds); i++)
            if (kinds[i].type == event->type)
                ph_text_append(seen, &kinds[i].letter, 1);
        host->peers_orders += event->type == PH_EVENT_FRAME ? PH_PEERS_ORDERS / 2 : 0;
        ph_event_destroy(event);
    }
    ph_text_put(seen, ph_host_has_events(host) ? "+" : ".");
}

/* A '.' in the script is a run, a digit one that ends after so many events. In the result it ends
 * with '+' if events are left. */
static void expect(const char *script, const char *expected)
{
    struct ph_text seen = PH_TEXT_INIT;
    struct ph_host host = {0};
    ph_queue_init(&host.queue);
    ph_queue_init(&host.taken);
    ph_queue_init(&host.put_off);
    for (; *script; script++)
        if (*script == '.')
            run(&host, INT_MAX, &seen);
        else if (isdigit((unsigned char)*script))
            run(&host, *script - '0', &seen);
        else
            post(&host, *script);
    assert_string_equal(ph_text_str(&seen), expected);
    ph_text_fini(&seen);
}

/* Without a backlog nothing is overtaken. */
static void few_frames_keep_their_place(void **state)
{
    (void)state;
    expect("UrFrD.", "UrFrD.");
}

/* Reports pass the frames that wait. A later frame does not, nor does the end of a session. */
static void peers_keep_their_order(void **state)
{
    (void)state;
    expect("FFFDrUFr..F.", "FFrr+FDUF.F.");
    expect("FFD.rFU.", "FF+DrFU.");
}

/* A request waits for all frames before it, and no report passes it. */
static void requests_keep_their_place(void **state)
{
    (void)state;
    expect("FFFrFqrFr..", "FFrFFqrr+F.");
    expect("FFFFFF.qr.", "FF+FFFFqr.");
}

/* A run may end between the last frame and the request that has waited for it. */
static void waiting_request_causes_another_run(void **state)
{
    (void)state;
    expect("FFFq3.", "FFF+q.");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(few_frames_keep_their_place),
        cmocka_unit_test(peers_keep_their_order),
        cmocka_unit_test(requests_keep_their_place),
        cmocka_unit_test(waiting_request_causes_another_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
