/* Health checks of running programs (`check=…`), with the real keeper. The test is the server. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/child/process/check.h"
#include "tests/lib/eventually.h"
#include "tests/lib/place.h"

enum { BACKLOG = 1024 };

/* Binds a free port, without listening. `key` becomes the `check=` of a spec for this port. */
static int bind_port(const char *form, char key[96])
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t length = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&address, length), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&address, &length), 0);
    snprintf(key, 96, form, (unsigned)ntohs(address.sin_port));
    return fd;
}

/* Takes the next connection and reads its request. */
static int take_request(int listener, char request[512])
{
    struct pollfd ready = {.fd = listener, .events = POLLIN};
    assert_int_equal(poll(&ready, 1, SOON_MS), 1);
    int fd = accept(listener, NULL, NULL);
    assert_true(fd >= 0);
    ssize_t got = read(fd, request, 511);
    assert_true(got > 0);
    request[got] = '\0';
    return fd;
}

static void answer(int listener, const char *text)
{
    char request[512];
    int fd = take_request(listener, request);
    assert_non_null(strstr(request, "GET /health?full HTTP/1.1\r\nHost: 127.0.0.1:"));
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    close(fd);
}

struct heard {
    struct place *place;
    const char *text;
};

static bool has_heard(void *arg)
{
    const struct heard *heard = arg;
    struct place now = place_snapshot(heard->place);
    return strcmp(now.note_type, "check_failed") == 0 && strstr(now.note_text, heard->text);
}

static void await_note(struct place *place, const char *text)
{
    struct heard heard = {.place = place, .text = text};
    assert_true(eventually(has_heard, &heard, SOON_MS));
}

/* A program that serves is seen within about a second, with less than one check a second. */
static void first_success_is_seen_soon(void **state)
{
    uint64_t pause_ms = 0;
    unsigned checks = 0;
    (void)state;
    for (uint64_t at_ms = 0; at_ms < 60000; at_ms += pause_ms, checks++) {
        pause_ms = ph_check_next_pause_ms(pause_ms);
        assert_in_range(pause_ms, 100, at_ms / 32 + 850);
    }
    assert_in_range(checks, 1, 45);
}

static bool has_spoken(void *arg)
{
    return place_output(arg).count > 0;
}

static bool has_spoken_twice(void *arg)
{
    return place_output(arg).count > 1;
}

/* A program is up when its port accepts connections, however late. When the port is closed, the
 * program gets the stop signal, and its exit has the reason. */
static void port_that_is_closed_ends_the_program(void **state)
{
    struct place place;
    char key[96];
    int listener = bind_port("check=tcp://127.0.0.1:%u", key);
    place_init(&place, *state);
    LAUNCH(&place, key, "check.every=10ms", "check.failures=2", "--", "sh", "-c",
           "sleep 1000 & trap 'echo bye; exit 0' TERM; echo armed; wait");
    assert_true(eventually(has_spoken, &place, SOON_MS));
    await_note(&place, "Connection refused");
    assert_int_equal(place_snapshot(&place).ups, 0);
    assert_int_equal(listen(listener, BACKLOG), 0);
    place_await_up(&place);
    close(listener);
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_FAILED);
    assert_string_equal(now.exit.text, "check: 2 failures in a row, the last: Connection refused");
    assert_string_equal(place_output(&place).text, "armed\nbye\n");
    ph_process_destroy_any(place.process);
}

/* The server sees the end of the connection, and no reset. An interim answer is skipped. */
static void http_answer_is_read_to_its_end(void **state)
{
    static const char text[10000] =
        "HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 200 OK\r\n\r\n";
    struct place place;
    char key[96], request[512];
    int listener = bind_port("check=http://127.0.0.1:%u/", key);
    assert_int_equal(listen(listener, BACKLOG), 0);
    place_init(&place, *state);
    LAUNCH(&place, key, "check.every=1h", "check.timeout=20s", "--", "sleep", "1000");
    int fd = take_request(listener, request);
    assert_int_equal(send(fd, text, sizeof text, MSG_MORE), sizeof text);
    assert_int_equal(shutdown(fd, SHUT_WR), 0);
    place_await_up(&place);
    assert_int_equal(read(fd, request, sizeof request), 0);
    close(fd);
    close(listener);
    place_end(&place);
}

/* Each write arrives, so none raises SIGPIPE: on loopback a reset comes back within the call. */
static void assert_writes(int fd, const char *text)
{
    for (; *text; text++)
        assert_int_equal(send(fd, text, 1, MSG_NOSIGNAL), 1);
}

static void await_end_of_file(int fd)
{
    char byte;
    assert_int_equal(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, SOON_MS), 1);
    assert_int_equal(read(fd, &byte, 1), 0);
}

/* A server that waits for the client's close sees it long before the time-out, and one that is slow
 * may still write, also when the next check has begun. The same holds for what is not HTTP. */
static void http_answer_without_an_end_is_half_closed(void **state)
{
    static const char *const heads[] = {"HTTP/1.1 200 OK\r\n", "nonsense, and a lot of it"};
    for (size_t i = 0; i < PH_COUNT_OF(heads); i++) {
        struct place place;
        char key[96], request[512];
        int listener = bind_port("check=http://127.0.0.1:%u/", key);
        assert_int_equal(listen(listener, BACKLOG), 0);
        place_init(&place, *state);
        LAUNCH(&place, key, "check.every=1ms", "check.timeout=10m", "--", "sleep", "1000");
        int fd = take_request(listener, request);
        assert_writes(fd, heads[i]);
        int next = take_request(listener, request);
        await_end_of_file(fd);
        close(next);
        next = take_request(listener, request); /* so the node is done with its half-close */
        assert_writes(fd, "\r\nthe rest");
        place_end(&place);
        close(next);
        close(fd);
        close(listener);
    }
}

/* The time-out is the only verdict. The server gets no end of file before it has answered. */
static void http_answer_may_come_after_the_time_out(void **state)
{
    struct place place;
    char key[96], request[512];
    int listener = bind_port("check=http://127.0.0.1:%u/", key);
    assert_int_equal(listen(listener, BACKLOG), 0);
    place_init(&place, *state);
    LAUNCH(&place, key, "check.every=1h", "check.timeout=3s", "--", "sleep", "1000");
    int first = take_request(listener, request);
    int second = take_request(listener, request); /* so the first is overdue */
    assert_int_equal(recv(first, request, 1, MSG_DONTWAIT), -1);
    assert_int_equal(errno, EAGAIN);
    assert_writes(first, "HTTP/1.1 200 OK\r\n\r\nlate");
    await_end_of_file(first);
    assert_int_equal(place_snapshot(&place).ups, 0);
    place_end(&place);
    close(second);
    close(first);
    close(listener);
}

/* A program that is answering when it is told to stop may finish that, and then save its data. */
static void http_answer_may_come_after_a_stop(void **state)
{
    struct place place;
    char key[96], request[512];
    int listener = bind_port("check=http://127.0.0.1:%u/", key);
    assert_int_equal(listen(listener, BACKLOG), 0);
    place_init(&place, *state);
    LAUNCH(&place, key, "check.timeout=1h", "--", "sh", "-c",
           "trap 'echo told' TERM; echo armed; while :; do sleep 1000 & wait; done");
    int asked = take_request(listener, request);
    assert_true(eventually(has_spoken, &place, SOON_MS));
    place_order(&place, PH_ORDER_STOP);
    assert_true(eventually(has_spoken_twice, &place, SOON_MS));
    assert_writes(asked, "HTTP/1.1 200 OK\r\n\r\nlate");
    await_end_of_file(asked);
    assert_int_equal(place_snapshot(&place).ups, 0);
    place_end(&place);
    close(asked);
    close(listener);
}

/* A third check takes the socket of the first, and so that a write raises no SIGPIPE. */
static void http_silence_is_cut_by_a_reset(void **state)
{
    struct place place;
    char key[96], request[512];
    int listener = bind_port("check=http://127.0.0.1:%u/", key);
    assert_int_equal(listen(listener, BACKLOG), 0);
    place_init(&place, *state);
    LAUNCH(&place, key, "check.every=1ms", "check.timeout=200ms", "--", "sleep", "1000");
    struct pollfd end = {.fd = take_request(listener, request), .events = POLLIN};
    assert_int_equal(poll(&end, 1, SOON_MS), 1);
    assert_int_equal(send(end.fd, "late", 4, MSG_NOSIGNAL), -1);
    assert_int_equal(errno, ECONNRESET);
    place_end(&place);
    close(end.fd);
    close(listener);
}

struct stream {
    int fd;
    size_t piece_bytes;
};

static bool is_cut(void *arg)
{
    static const char piece[65536];
    const struct stream *stream = arg;
    return send(stream->fd, piece, stream->piece_bytes, MSG_NOSIGNAL | MSG_DONTWAIT) < 0 &&
           errno != EAGAIN;
}

/* A slow one after the time-out, a fast one after 1 MiB. */
static void http_stream_is_cut(void **state)
{
    for (int fast = 0; fast < 2; fast++) {
        struct place place;
        char key[96], request[512];
        int listener = bind_port("check=http://127.0.0.1:%u/", key);
        assert_int_equal(listen(listener, BACKLOG), 0);
        place_init(&place, *state);
        LAUNCH(&place, key, "check.every=1h", fast ? "check.timeout=10m" : "check.timeout=3s", "--",
               "sleep", "1000");
        struct stream stream = {take_request(listener, request), fast ? 65536 : 1};
        assert_writes(stream.fd, "HTTP/1.1 200 OK\r\n\r\n");
        assert_true(eventually(is_cut, &stream, SOON_MS));
        place_end(&place);
        close(stream.fd);
        close(listener);
    }
}

/* HTTP status 2xx and 3xx succeed, any other answer fails. Only failures in a row count. */
static void http_status_decides(void **state)
{
    static const char *const before[] = {"HTTP/1.1 503 Not yet\r\n\r\n",
                                         "nonsense, and a lot of it"};
    static const char *const fine[] = {"HTTP/1.1 200 OK\r\n\r\n", "HTTP/1.0 302 Found\r\n\r\n"};
    struct place place;
    char key[96];
    int listener = bind_port("check=http://127.0.0.1:%u/health?full#top", key);
    assert_int_equal(listen(listener, BACKLOG), 0);
    place_init(&place, *state);
    LAUNCH(&place, key, "check.every=1ms", "check.timeout=20s", "--", "sleep", "1000");
    answer(listener, before[0]);
    await_note(&place, "HTTP status 503");
    answer(listener, before[1]);
    await_note(&place, "not HTTP/1.1");
    assert_int_equal(place_snapshot(&place).ups, 0);
    for (int i = 0; i < 4; i++) {
        answer(listener, fine[i % 2]);
        place_await_up(&place);
        answer(listener, "HTTP/1.1 500 Oops\r\n\r\n");
        answer(listener, "HTTP/1.1 404 Gone\r\n\r\n");
    }
    assert_int_equal(place_snapshot(&place).downs, 0);
    answer(listener, "HTTP/1.1 500 Oops\r\n\r\n");
    assert_string_equal(place_await_down(&place).exit.text,
                        "check: 3 failures in a row, the last: HTTP status 500");
    close(listener);
    ph_process_destroy_any(place.process);
}

/* A server that does not answer blocks no other process, and fails after `check.timeout`. */
static void silence_holds_up_nobody(void **state)
{
    struct place place, other;
    char key[96], request[512];
    int listener = bind_port("check=http://127.0.0.1:%u", key);
    assert_int_equal(listen(listener, BACKLOG), 0);
    place_init(&place, *state);
    place_init(&other, *state);
    LAUNCH(&place, key, "check.every=1ms", "check.timeout=1h", "--", "sleep", "1000");
    int fd = take_request(listener, request);
    assert_non_null(strstr(request, "GET / HTTP/1.1\r\n"));
    LAUNCH(&other, "--", "true");
    place_await_down(&other);
    place_order(&place, PH_ORDER_STOP);
    assert_int_equal(place_await_down(&place).exit.how, PH_EXIT_SIGNAL);
    close(fd);
    LAUNCH(&place, key, "check.every=1ms", "check.timeout=50ms", "--", "sleep", "1000");
    await_note(&place, "no answer within 50 ms");
    place_end(&place);
    close(listener);
    ph_process_destroy_any(other.process);
}

/* A command runs with the program's environment. The last line of its output is the reason. */
static void command_is_asked(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    char key[256];
    snprintf(key, sizeof key, "check=exec:echo no $NEED for $PROCHUB_ID >&2; test -e %s",
             fixture->file);
    place_init(&place, *state);
    LAUNCH(&place, key, "env.NEED=file", "check.every=1ms", "check.failures=1", "--", "sleep",
           "1000");
    await_note(&place, "exited with code 1: no file for it");
    assert_int_equal(place_snapshot(&place).ups, 0);
    fclose(fopen(fixture->file, "we"));
    place_await_up(&place);
    unlink(fixture->file);
    assert_string_equal(place_await_down(&place).exit.text,
                        "check: 1 failure in a row, the last: exited with code 1: no file for it");
    ph_process_destroy_any(place.process);
}

static bool misses_its_directory(void *arg)
{
    struct ph_process_info info;
    ph_process_inspect_any(((struct place *)arg)->process, &info);
    return strstr(info.unwell, strerror(ENOENT));
}

/* A first check that cannot be made says why, and is repeated soon all the same. */
static void first_check_is_repeated_soon_without_its_directory(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    char cwd[128], key[256];
    snprintf(cwd, sizeof cwd, "cwd=%s", fixture->file);
    snprintf(key, sizeof key, "check=exec:test -e well && rmdir well || { rmdir %s; false; }",
             fixture->file);
    assert_int_equal(mkdir(fixture->file, 0700), 0);
    place_init(&place, *state);
    LAUNCH(&place, cwd, key, "check.every=1h", "--", "sleep", "1000");
    assert_true(eventually(misses_its_directory, &place, SOON_MS));
    snprintf(key, sizeof key, "%s/back", fixture->dir);
    snprintf(cwd, sizeof cwd, "%s/back/well", fixture->dir);
    assert_int_equal(mkdir(key, 0700), 0);
    assert_int_equal(mkdir(cwd, 0700), 0);
    assert_int_equal(rename(key, fixture->file), 0);
    place_await_up(&place);
    place_end(&place);
    assert_int_equal(rmdir(fixture->file), 0);
}

/* The reason is the last line, however much output comes before it. */
static void last_line_of_a_long_output_is_the_reason(void **state)
{
    struct place place;
    place_init(&place, *state);
    LAUNCH(&place, "check=exec:seq 100000; echo real reason; false", "check.every=1ms", "--",
           "sleep", "1000");
    await_note(&place, "exited with code 1: real reason");
    place_end(&place);
}

/* It has the same variables as the program: those that the env_file= had at the start, too. */
static void command_has_the_variables_of_the_file(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    char key[256];
    FILE *file = fopen(fixture->file, "we");
    fputs("FROM_FILE=first\nBOTH=file\n", file);
    fclose(file);
    snprintf(key, sizeof key, "env_file=%s", fixture->file);
    place_init(&place, *state);
    LAUNCH(&place, key, "env.BOTH=spec", "check=exec:echo $FROM_FILE $BOTH; exit 1",
           "check.every=1ms", "--", "sleep", "1000");
    await_note(&place, "exited with code 1: first spec");
    place_end(&place);
}

/* A command that hangs is killed after `check.timeout`, or when the program ends. */
static void command_that_hangs_is_ended(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    char key[256];
    int pid;
    snprintf(key, sizeof key, "check=exec:echo $$ >%s; exec sleep 1000", fixture->file);
    place_init(&place, *state);
    LAUNCH(&place, key, "check.every=1ms", "check.timeout=50ms", "--", "sleep", "1000");
    await_note(&place, "no answer in time");
    place_order(&place, PH_ORDER_KILL);
    place_await_down(&place);
    unlink(fixture->file);
    LAUNCH(&place, key, "check.timeout=1h", "--", "sleep", "1000");
    fixture_await_pids(fixture, &pid, 1);
    place_end(&place);
    assert_true(eventually(pid_is_gone, &pid, SOON_MS));
}

struct asked {
    struct ph_probe probe;
    enum ph_probe_answer answer;
    bool done;
};

static void note_answer(struct ph_probe *probe, enum ph_probe_answer answer, const char *why)
{
    struct asked *asked = ph_container_of(probe, struct asked, probe);
    (void)why;
    asked->answer = answer;
    asked->done = true;
}

/* The reset arrives before the probe has seen that it is connected. */
static void connection_that_is_reset_was_taken(void **state)
{
    struct ph_loop loop;
    struct asked asked = {.done = false};
    const struct linger reset = {.l_onoff = 1};
    char target[96];
    (void)state;
    int listener = bind_port("tcp://127.0.0.1:%u", target);
    assert_int_equal(listen(listener, BACKLOG), 0);
    assert_int_equal(ph_loop_init(&loop), 0);
    ph_probe_init(&asked.probe, &loop, note_answer);
    ph_probe_ask(&asked.probe, target, SOON_MS);
    int fd = accept(listener, NULL, NULL);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset), 0);
    close(fd);
    while (!asked.done)
        ph_loop_turn(&loop, SOON_MS);
    assert_int_equal(asked.answer, PH_PROBE_WELL);
    ph_probe_close(&asked.probe);
    ph_loop_fini(&loop);
    close(listener);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_success_is_seen_soon),
        TEST(port_that_is_closed_ends_the_program),
        TEST(http_answer_is_read_to_its_end),
        TEST(http_answer_without_an_end_is_half_closed),
        TEST(http_answer_may_come_after_the_time_out),
        TEST(http_answer_may_come_after_a_stop),
        TEST(http_silence_is_cut_by_a_reset),
        TEST(http_stream_is_cut),
        TEST(http_status_decides),
        TEST(silence_holds_up_nobody),
        TEST(command_is_asked),
        TEST(first_check_is_repeated_soon_without_its_directory),
        TEST(last_line_of_a_long_output_is_the_reason),
        TEST(command_has_the_variables_of_the_file),
        TEST(command_that_hangs_is_ended),
        TEST(connection_that_is_reset_was_taken),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
