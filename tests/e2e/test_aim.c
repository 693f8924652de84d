/* What the console does is what the operator has seen and meant: the hub, the row, the whole line.
 */
#include <fcntl.h>
#include <netinet/in.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "tests/lib/vt.h"
#include "tui/terminal/line.h"

static const char *const usual[] = {"TERM=xterm-256color", "LANG=C.UTF-8", "HOME=/nonexistent",
                                    NULL};

static int set_up(void **state)
{
    static const char *const embedded[] = {"--name", "n1", "--hub", "a", "--hub", "b", NULL};
    struct vt *vt = malloc(sizeof *vt);
    vt_start(vt, 24, 80, usual, embedded);
    vt_await(vt, "LIVE");
    vt_send(vt, ":start w-[1..3] module=counter\r2");
    vt_await(vt, "3 of 3");
    *state = vt;
    return 0;
}

static int tear_down(void **state)
{
    vt_stop(*state);
    free(*state);
    return 0;
}

/* Rows, questions and commands are all of the hub in use, and tags and the undo stay behind. */
static void views_follow_the_hub_in_use(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, " :stop w-3\r");
    vt_await(vt, "2 of 2");
    vt_send(vt, ":use b\r");
    vt_await(vt, "n1/b ");
    vt_await(vt, "0 of 0");
    vt_send(vt, "B");
    vt_await(vt, "nothing to take back");
    vt_send(vt, ":start x-[1..150] module=counter\r");
    vt_await(vt, "150 of 150");
    vt_send(vt, "K");
    vt_await(vt, "stop 'x-1'");
    vt_send(vt, "\r:stop all\r");
    vt_await(vt, "Type 150 and Enter");
    vt_send(vt, "n:use a ; stop all\r");
    vt_await(vt, "any number of children");
}

/* Ctrl-C ends a line after its `use`. What a key has chosen in the former hub does not run. */
static void interrupted_use_is_followed(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":use b ; let x re ; echo the$x ; sleep 1h\r");
    vt_await(vt, "there");
    vt_send(vt, "\x03");
    vt_await(vt, "n1/b ");
    vt_send(vt, ":start w-1 module=counter\r");
    vt_await(vt, "1 of 1");
    unlink("go");
    assert_int_equal(mkfifo("go", 0600), 0);
    vt_send(vt, ":use a ; start held wait=exit timeout=1h -- cat go\rK");
    vt_await(vt, "It works on 1 child");
    vt_send(vt, "\t\r");
    vt_await(vt, "next: stop 'w-1'");
    assert_int_equal(close(open("go", O_WRONLY | O_CLOEXEC)), 0);
    vt_await(vt, "n1/a ");
    assert_int_equal(unlink("go"), 0);
    vt_send(vt, ":start x module=counter\r");
    vt_await(vt, "4 of 4");
}

/* The menu stays with its child when rows move, and no key is for its neighbour. */
static void menu_keeps_its_child(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, "a:start a module=counter\r");
    vt_await(vt, "4 of 4");
    vt_await(vt, "stop and remove");
    vt_send(vt, "K");
    vt_await(vt, "stop 'w-1'");
    vt_send(vt, "\ra:stop w-1\r");
    vt_await(vt, "3 of 3");
    vt_await(vt, "stop and remove");
    vt_send(vt, "K");
    vt_await(vt, "no child under the cursor");
}

/* The beginning of a line that is too long is a valid command, which must not run. */
static void cut_line_does_not_run(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":\x1b[200~stop w-1");
    for (int i = 0; i < PH_LINE_MAX / 8; i++)
        vt_send(vt, "        ");
    vt_send(vt, "w-2\x1b[201~\r");
    vt_await(vt, "does not run");
    vt_send(vt, "\x03:start x module=counter\r");
    vt_await(vt, "4 of 4");
}

/* Ctrl-C also drops what was typed ahead. */
static void control_c_drops_the_queue(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":wait count = 9 timeout=1h\r:stop w-1\r");
    vt_await(vt, "next: stop w-1");
    vt_send(vt, "\x03");
    vt_await(vt, "failed (130)");
    vt_send(vt, "B");
    vt_await(vt, "nothing to take back");
    vt_send(vt, ":start x module=counter\r");
    vt_await(vt, "4 of 4");
}

/* A command that does nothing leaves the undo of the last one. */
static void failure_keeps_the_undo(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":stop w-2\r:stop nobody\r");
    vt_await(vt, "failed (3)");
    vt_send(vt, "B");
    vt_await(vt, "start 'w-2'");
    vt_send(vt, "n:stop w-3 ; stop nobody\r");
    vt_await(vt, "1 of 1");
    vt_await_gone(vt, "running  (");
    vt_send(vt, "B");
    vt_await(vt, "nothing to take back");
}

/* The undo of a stop that was done in part is for the children that it has stopped. The report
 * names w-2 to w-4 as a range, of which w-03 is no part. */
static void partial_stop_is_undone_in_part(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":start w-03 w-5 module=counter\r:stop w-2 w-3\r");
    vt_await(vt, ":stop w-2 w-3  ok");
    vt_send(vt, ":stop w-1 w-2 w-3 w-03 w-4 w-5 nobody\r");
    vt_await(vt, "failed (7)");
    vt_send(vt, "B");
    vt_await(vt, "start 'w-1' 'w-03' 'w-5'  ");
}

/* A `start` that replaces many children is asked about as a `restart` of them is. */
static void replacing_many_needs_consent(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":start w-[1..150] module=counter\r");
    vt_await(vt, "150 of 150");
    vt_send(vt, ":start w-[1..200] if_exists=replace module=echo\r");
    vt_await(vt, "Type 150 and Enter");
}

/* Tags that are still being fetched are taken back, too. */
static void untag_overtakes_tag_all(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, "*u:start x module=counter\r");
    vt_await(vt, "4 of 4");
    vt_send(vt, "K");
    vt_await(vt, "It works on 1 child");
}

/* A match that came after the order was held has no row, so it gets no tag. Another child goes
 * first, because a fetch that is still under way counts if it has more rows. */
static void tag_all_skips_hidden_matches(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, "=:stop w-3\r:start a module=counter\r");
    vt_await(vt, ":start a module=counter  ok");
    vt_send(vt, "*");
    vt_await(vt, "2 tagged  ORDER HELD");
}

/* Only a window of a long list is held, so the list is renewed to show all that get a tag. */
static void tag_all_renews_a_long_list(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, ":start w-[1..150] module=counter\r");
    vt_await(vt, "150 of 150");
    vt_send(vt, "=:start a module=counter\r");
    vt_await(vt, "ORDER HELD  150 of 151");
    vt_send(vt, "*");
    vt_await(vt, "151 tagged  ORDER HELD  151 of 151");
    vt_await(vt, "*a ");
}

/* The tags of a child outlive its row. */
static void restart_names_stopped_children(void **state)
{
    struct vt *vt = *state;
    vt_send(vt, " :stop w-1\r");
    vt_await(vt, "2 of 2");
    vt_send(vt, "R");
    vt_await(vt, "Stopped ones that match start, too.");
}

/* Types a line that replaces w-1 as soon as the test calls replace_now. */
static void replace_later(struct vt *vt)
{
    unlink("go");
    assert_int_equal(mkfifo("go", 0600), 0);
    vt_send(vt,
            ":start x wait=exit timeout=1h -- cat go ; start w-1 if_exists=replace module=echo\r");
    vt_await(vt, "4 of 4");
}

static void replace_now(void)
{
    assert_int_equal(close(open("go", O_WRONLY | O_CLOEXEC)), 0);
    assert_int_equal(unlink("go"), 0);
}

/* The choice was made by the key that filled the line, not by the Enter that ends it. */
static void replacement_behind_the_prompt_is_told(void **state)
{
    struct vt *vt = *state;
    replace_later(vt);
    vt_send(vt, "M");
    vt_await(vt, ":migrate 'w-1' to");
    replace_now();
    vt_await(vt, "module=echo");
    vt_send(vt, "n1\r");
    vt_await(vt, "1 of them restarted or moved");
}

/* A pause holds the rows, but not what the question knows. */
static void replacement_during_a_pause_is_told(void **state)
{
    struct vt *vt = *state;
    replace_later(vt);
    vt_send(vt, "ZK");
    vt_await(vt, "1 on n1");
    replace_now();
    vt_await(vt, "1 of them restarted or moved");
    assert_true(vt_shows(vt, "PAUSED"));
}

/* `stop all` selects after the meeting, so the count of a node that is still alone is none. The
 * seed is a port that takes connections, and never answers. */
static void question_waits_for_the_meeting(void **state)
{
    struct vt *vt = *state;
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof address;
    char seed[40];
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, length), 0);
    assert_int_equal(listen(fd, 1), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &length), 0);
    snprintf(seed, sizeof seed, "tcp://127.0.0.1:%u", ntohs(address.sin_port));
    vt_stop(vt);
    vt_start(vt, 24, 80, usual,
             (const char *const[]){"--name", "n1", "--listen", "tcp://127.0.0.1:*", "--join", seed,
                                   "--dead-after", "10m", NULL});
    vt_await(vt, "LIVE");
    vt_send(vt, ":stop all\r\t\r\t");
    vt_await(vt, "has not met the others yet)");
    close(fd);
}

#define IN_CONSOLE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        IN_CONSOLE(views_follow_the_hub_in_use),
        IN_CONSOLE(menu_keeps_its_child),
        IN_CONSOLE(interrupted_use_is_followed),
        IN_CONSOLE(cut_line_does_not_run),
        IN_CONSOLE(control_c_drops_the_queue),
        IN_CONSOLE(failure_keeps_the_undo),
        IN_CONSOLE(replacing_many_needs_consent),
        IN_CONSOLE(untag_overtakes_tag_all),
        IN_CONSOLE(restart_names_stopped_children),
        IN_CONSOLE(partial_stop_is_undone_in_part),
        IN_CONSOLE(tag_all_skips_hidden_matches),
        IN_CONSOLE(tag_all_renews_a_long_list),
        IN_CONSOLE(replacement_behind_the_prompt_is_told),
        IN_CONSOLE(replacement_during_a_pause_is_told),
        IN_CONSOLE(question_waits_for_the_meeting),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
