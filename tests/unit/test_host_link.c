/* When the frames of a hub reach the links, and how often these are woken. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "engine/node/node.h"

/* Notes the first byte of each frame, and a '!' for each waking. */
static void queue(void *context, uint64_t peer, const char *hub, enum ph_link_class class,
                  struct ph_text *frame)
{
    (void)peer, (void)hub, (void)class;
    ph_text_append(context, frame->data, 1);
    ph_text_fini(frame);
}

static void queue_and_wake(void *context, uint64_t peer, const char *hub, enum ph_link_class class,
                           struct ph_text *frame)
{
    queue(context, peer, hub, class, frame);
    ph_text_put(context, "!");
}

/* 'a' to 'c': small frames, 'L': a large one, 'H': a heartbeat. '.' ends a run, '+' one after which
 * a child will report. */
static void expect(const char *script, const char *expected)
{
    static const struct ph_links_port port = {.send = queue_and_wake, .queue = queue};
    struct ph_text seen = PH_TEXT_INIT, frame = PH_TEXT_INIT;
    struct ph_node node = {.links = {.port = &port, .context = &seen}};
    struct ph_host host = {.node = &node};
    for (; *script; script++) {
        if (*script == '.' || *script == '+') {
            ph_host_end_frames(&host, *script == '+');
            ph_text_put(&seen, ".");
            continue;
        }
        ph_text_append(&frame, script, 1);
        ph_text_resize(&frame, *script == 'L' ? PH_LINGER_BYTES + 1 : 1);
        ph_host_link_port.send(&host, 1, *script == 'H' ? PH_LINK_HEARTBEAT : PH_LINK_STREAM,
                               &frame);
    }
    assert_string_equal(ph_text_str(&seen), expected);
    ph_text_fini(&seen);
}

/* The frames of a run wake the links once; a heartbeat does not wait for its end. */
static void a_run_wakes_once(void **state)
{
    (void)state;
    expect("abc..", "abc!..");
    expect("aHb.", "aH!b!.");
}

/* After a start small frames wait for one more run, however many runs start children. */
static void frames_wait_for_one_report(void **state)
{
    (void)state;
    expect("a+b.", ".ab!.");
    expect("a+b+c+.", ".ab!..c!.");
    expect("aL+", "aL!.");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_run_wakes_once),
        cmocka_unit_test(frames_wait_for_one_report),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
