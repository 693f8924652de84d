#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "engine/base/base.h"
#include "engine/base/limits.h"
#include "tests/lib/eventually.h"
#include "tests/lib/fd_victim.h"
#include "tests/lib/place.h"

/* What the node keeps for an OS process across restarts: its listening socket, its stored
 * descriptors and a state. */

#define LISTEN "listen=tcp://127.0.0.1:*"

/* ---- The listening socket -------------------------------------------------------------------- */

static bool is_listening(void *arg)
{
    return strcmp(place_snapshot(arg).note_type, "listening") == 0;
}

static struct sockaddr_in await_address(struct place *place)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    assert_true(eventually(is_listening, place, SOON_MS));
    struct place now = place_snapshot(place);
    address.sin_port = htons((uint16_t)atoi(strrchr(now.note_text, ':') + 1));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    return address;
}

/* Connects as a client and reads the answer. Returns its length or -errno. */
static ssize_t ask(const void *address, socklen_t length, char *answer, size_t size)
{
    const struct sockaddr *name = address;
    int fd = socket(name->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ssize_t got = connect(fd, name, length) < 0 ? -errno : 0;
    while (got == 0) {
        got = read(fd, answer, size - 1);
        if (got < 0 && errno == EINTR)
            got = 0;
        else
            break;
    }
    answer[got > 0 ? got : 0] = '\0';
    close(fd);
    return got;
}

/* A program gets its listening socket by the LISTEN_FDS convention, and no other descriptor. */
static void listening_socket_is_handed_over(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, LISTEN, "--", fixture->self, "list");
    place_await_down(&place);
    assert_string_equal(place_output(&place).text, "1 mine listen\n0: \nnext free\n");
    place_destroy(&place);
}

enum { RESTARTS = 100 };

struct clients {
    struct sockaddr_in address;
    pthread_t thread;
    unsigned served, refused;
};

/* Connects one client after the other. Each one is served by the next instance. */
static void *run_clients(void *arg)
{
    struct clients *clients = arg;
    char answer[16];
    for (int i = 0; i < RESTARTS; i++) {
        ssize_t got = ask(&clients->address, sizeof clients->address, answer, sizeof answer);
        if (got > 0)
            clients->served++;
        else
            clients->refused++;
    }
    return NULL;
}

/* During 100 restarts no client is refused, and no descriptor leaks. */
static void no_client_is_refused_over_100_restarts(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    struct clients clients = {0};
    place_init(&place, fixture);
    LAUNCH(&place, LISTEN, "--", fixture->self, "serve");
    clients.address = await_address(&place);
    place_await_up(&place);
    size_t fds = count_fds();
    assert_int_equal(pthread_create(&clients.thread, NULL, run_clients, &clients), 0);
    for (int i = 1; i < RESTARTS; i++) {
        place_await_down(&place);
        LAUNCH(&place, LISTEN, "--", fixture->self, "serve");
    }
    pthread_join(clients.thread, NULL);
    place_await_down(&place);
    assert_int_equal(clients.served, RESTARTS);
    assert_int_equal(clients.refused, 0);
    assert_true(count_fds() <= fds);
    place_destroy(&place);
}

static bool is_refused(void *arg)
{
    const struct sockaddr_in *address = arg;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool refused =
        connect(fd, (const struct sockaddr *)address, sizeof *address) < 0 && errno == ECONNREFUSED;
    close(fd);
    return refused;
}

/* The listening socket is closed when the child is removed, or when its spec has no `listen=`. */
static void listening_socket_goes_with_its_child(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, LISTEN, "--", fixture->self, "list");
    struct sockaddr_in address = await_address(&place);
    place_await_down(&place);
    assert_false(is_refused(&address)); /* the socket waits for the next instance */
    LAUNCH(&place, "--", fixture->self, "list");
    place_await_down(&place);
    assert_true(is_refused(&address));
    assert_string_equal(place_output(&place).text,
                        "1 mine listen\n0: \nnext free\n0 not mine -\nnext free\n");
    LAUNCH(&place, LISTEN, "--", "true");
    place_await_down(&place);
    address = await_address(&place);
    place_destroy(&place);
    assert_true(eventually(is_refused, &address, SOON_MS));
}

/* If the address is in use, the start fails with this reason. */
static void taken_address_fails_the_start(void **state)
{
    struct fixture *fixture = *state;
    struct place first, second;
    char key[64], why[128];
    place_init(&first, fixture);
    place_init(&second, fixture);
    LAUNCH(&first, LISTEN, "--", "true");
    struct sockaddr_in address = await_address(&first);
    place_await_down(&first);
    snprintf(key, sizeof key, "listen=tcp://127.0.0.1:%u", ntohs(address.sin_port));
    snprintf(why, sizeof why, "cannot listen on '%s': Address already in use", key + 7);
    LAUNCH(&second, key, "--", "true");
    struct place now = place_await_down(&second);
    assert_int_equal(now.exit.how, PH_EXIT_EXEC);
    assert_string_equal(now.exit.text, why);
    place_destroy(&first);
    assert_true(eventually(is_refused, &address, SOON_MS));
    LAUNCH(&second, key, "--", "true");
    assert_int_equal(place_await_down(&second).exit.how, PH_EXIT_CODE);
    place_destroy(&second);
}

static bool is_no_file(void *arg)
{
    struct stat status;
    return lstat(arg, &status) < 0;
}

/* A socket path is created and removed. It replaces an unused socket, but no other file. */
static void paths_are_made_and_removed(void **state)
{
    struct fixture *fixture = *state;
    struct place place, other;
    struct sockaddr_un name = {.sun_family = AF_UNIX};
    char key[160], answer[16];
    snprintf(name.sun_path, sizeof name.sun_path, "%s/socket", fixture->dir);
    snprintf(key, sizeof key, "listen=ipc://%s", name.sun_path);
    int stale = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(stale, (struct sockaddr *)&name, sizeof name), 0);
    close(stale);
    place_init(&place, fixture);
    place_init(&other, fixture);
    LAUNCH(&place, key, "--", fixture->self, "serve");
    place_await_up(&place);
    assert_true(ask(&name, sizeof name, answer, sizeof answer) > 0);
    place_await_down(&place);
    LAUNCH(&other, key, "--", "true");
    assert_int_equal(place_await_down(&other).exit.value, EADDRINUSE);
    place_destroy(&place);
    assert_true(eventually(is_no_file, name.sun_path, SOON_MS));
    FILE *file = fopen(name.sun_path, "we");
    fclose(file);
    LAUNCH(&other, key, "--", "true");
    assert_int_equal(place_await_down(&other).exit.value, EADDRINUSE);
    assert_int_equal(unlink(name.sun_path), 0);
    place_destroy(&other);
}

/* Programs of other users may connect to a socket path, whatever the umask of the node. */
static void paths_are_open_to_all_users(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    struct stat status;
    char path[96], key[160];
    snprintf(path, sizeof path, "%s/socket", fixture->dir);
    snprintf(key, sizeof key, "listen=ipc://%s", path);
    mode_t before = umask(077);
    place_init(&place, fixture);
    LAUNCH(&place, key, "--", fixture->self, "serve");
    place_await_up(&place);
    umask(before);
    assert_int_equal(lstat(path, &status), 0);
    assert_int_equal(status.st_mode, S_IFSOCK | 0666);
    place_end(&place);
    assert_true(eventually(is_no_file, path, SOON_MS));
}

/* ---- Stored descriptors ---------------------------------------------------------------------- */

/* The next instance gets the stored descriptors with their names, in their order, after the
 * listening socket. Removed ones are gone, and a second copy is not stored. */
static void stored_descriptors_survive_a_restart(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, LISTEN, "fdstore=4", "ready=notify", "--", fixture->self, "keep",
           "FDSTORE=1\nFDNAME=one", "1", "first", "FDSTORE=1", "2", "second",
           "FDSTORE=1\nFDNAME=gone", "1", "third", "FDSTOREREMOVE=1\nFDNAME=gone", "0", "",
           "FDSTORE=1\nFDNAME=two", "1", "fourth");
    place_await_up(&place);
    place_order(&place, PH_ORDER_KILL);
    place_await_down(&place);
    LAUNCH(&place, LISTEN, "fdstore=4", "--", fixture->self, "list");
    place_await_down(&place);
    const char wanted[] =
        "4 mine listen:one:stored:two\n0: \n1: first\n2: second\n3: fourth\nnext free\n";
    assert_string_equal(place_output(&place).text, wanted);
    place_destroy(&place);
}

static bool is_noted(void *arg)
{
    return strcmp(place_snapshot(arg).note_type, "fd_refused") == 0;
}

/* No more descriptors are stored than the spec allows. Refused ones are closed and reported. */
static void store_is_bounded(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "fdstore=1", "ready=notify", "--", fixture->self, "keep", "FDSTORE=1", "1", "a");
    place_await_up(&place);
    size_t fds = count_fds();
    place_order(&place, PH_ORDER_KILL);
    place_await_down(&place);
    LAUNCH(&place, "fdstore=1", "ready=notify", "--", fixture->self, "keep", "FDSTORE=1", "1", "b",
           "FDSTORE=1\nFDNAME=c", "9", "c");
    place_await_up(&place);
    assert_true(eventually(is_noted, &place, SOON_MS));
    struct place now = place_snapshot(&place);
    assert_string_equal(now.note_text, "9 descriptors 'c' refused: the store is full");
    assert_int_equal(count_fds(), fds);
    place_order(&place, PH_ORDER_KILL);
    place_await_down(&place);
    LAUNCH(&place, "ready=notify", "--", fixture->self, "keep", "FDSTORE=1\nFDNAME=d", "1", "d");
    place_await_up(&place);
    now = place_snapshot(&place);
    assert_string_equal(now.note_text, "1 descriptor 'd' refused: its spec has no fdstore=N");
    assert_int_equal(count_fds(), fds - 1); /* the new spec has no room for the stored one */
    place_end(&place);
}

/* Descriptors without FDSTORE=1 are closed. An invalid name is ignored. */
static void other_descriptors_are_closed(void **state)
{
    struct fixture *fixture = *state;
    struct ph_monitor_stats stats;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "fdstore=9", "ready=notify", "--", fixture->self, "keep", "READY=1", "0", "");
    place_await_up(&place);
    size_t fds = count_fds();
    place_order(&place, PH_ORDER_KILL);
    place_await_down(&place);
    LAUNCH(&place, "fdstore=9", "ready=notify", "--", fixture->self, "keep", "BARRIER=1", "9", "a",
           "FDSTORE=1\nFDNAME=a:b", "9", "b", "FDSTORE=1\nFDNAME=", "9", "c", "FDSTORE=2", "9", "d",
           "FDSTOREREMOVE=1", "9", "e");
    place_await_up(&place);
    assert_int_equal(count_fds(), fds + 2); /* b and c, as `stored` */
    ph_monitor_stats_any(fixture->monitor, &stats);
    assert_int_equal(stats.notify_invalid, 3);
    place_end(&place);
}

/* A descriptor whose peer is gone is dropped before the next instance, except after FDPOLL=0. */
static void dead_descriptors_are_dropped(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "fdstore=9", "--", fixture->self, "pipes");
    place_await_down(&place);
    LAUNCH(&place, "fdstore=9", "--", fixture->self, "list");
    place_await_down(&place);
    assert_string_equal(place_output(&place).text, "1 mine kept\n0: \nnext free\n");
    place_destroy(&place);
}

static bool is_saved(void *arg)
{
    return place_snapshot(arg).saves == 1;
}

/* The process was reported as down for the third time. */
static bool is_down_again(void *arg)
{
    return place_snapshot(arg).downs == 3;
}

/* ---- The state ------------------------------------------------------------------------------- */

static void load(struct place *place, const char *text)
{
    struct ph_text state = PH_TEXT_INIT;
    ph_text_put(&state, text);
    place_load(place, &state);
}

/* A save returns the newest memfd named `state`, and closes all stored descriptors. */
static void stored_state_is_saved(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, LISTEN, "fdstore=2", "ready=notify", "--", fixture->self, "keep",
           "FDSTORE=1\nFDNAME=state", "1", "old", "FDSTORE=1\nFDNAME=other", "1", "x",
           "FDSTORE=1\nFDNAME=state", "1", "new");
    struct sockaddr_in address = await_address(&place);
    place_await_up(&place);
    place_order(&place, PH_ORDER_SAVE);
    struct place now = place_await_down(&place);
    assert_int_equal(now.saves, 1);
    assert_string_equal(ph_text_str(&now.saved), "new");
    assert_true(is_refused(&address));
    LAUNCH(&place, "fdstore=2", "--", fixture->self, "list");
    now = place_await_down(&place);
    assert_int_equal(now.saves, 1);
    assert_string_equal(place_output(&place).text, "0 not mine -\nnext free\n");
    place_destroy(&place);
}

/* A loaded state is passed on as a stored descriptor, once. Of several the last one counts. */
static void loaded_state_is_handed_over(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    load(&place, "wrong");
    load(&place, "right");
    LAUNCH(&place, "fdstore=1", "--", fixture->self, "list");
    place_await_down(&place);
    load(&place, "nobody wants it");
    LAUNCH(&place, "--", fixture->self, "list");
    place_await_down(&place);
    LAUNCH(&place, "fdstore=1", "--", fixture->self, "list");
    place_await_down(&place);
    assert_string_equal(place_output(&place).text,
                        "1 mine state\n0: right\nnext free\n0 not mine -\nnext free\n"
                        "0 not mine -\nnext free\n");
    load(&place, "never used");
    place_destroy(&place);
}

/* If a program cannot be started, its state is returned, unless it is already stored. */
static void state_comes_back_from_what_cannot_begin(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    load(&place, "41");
    LAUNCH(&place, "socket=yes", "--", "/no/such/program");
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.how, PH_EXIT_EXEC);
    assert_string_equal(ph_text_str(&now.unused), "41");
    load(&place, "42");
    LAUNCH(&place, "fdstore=1", "--", "/no/such/program");
    assert_null(place_await_down(&place).unused.data);
    LAUNCH(&place, "fdstore=1", "--", fixture->self, "list");
    place_await_down(&place);
    assert_string_equal(place_output(&place).text, "1 mine state\n0: 42\nnext free\n");
    place_destroy(&place);
}

/* An UNLOAD without an instance returns the stored state, once. */
static void stored_state_is_unloaded(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "fdstore=2", "ready=notify", "--", fixture->self, "keep",
           "FDSTORE=1\nFDNAME=state", "1", "kept", "FDSTORE=1\nFDNAME=other", "1", "x");
    place_await_up(&place);
    place_order(&place, PH_ORDER_KILL);
    place_await_down(&place);
    place_order(&place, PH_ORDER_UNLOAD);
    assert_true(eventually(is_saved, &place, SOON_MS));
    assert_string_equal(ph_text_str(&place.saved), "kept");
    place_order(&place, PH_ORDER_UNLOAD);
    assert_true(eventually(is_down_again, &place, SOON_MS));
    assert_int_equal(place_snapshot(&place).saves, 1);
    place_destroy(&place);
}

/* It comes while the start is being prepared. */
static void signal_waits_for_the_program(void **state)
{
    for (int round = 0; round < 10; round++) {
        struct place place;
        place_init(&place, *state);
        LAUNCH(&place, "--", "sleep", "1000");
        place_signal(&place, SIGKILL);
        assert_int_equal(place_await_down(&place).exit.value, SIGKILL);
        place_destroy(&place);
    }
}

/* With socket=yes a stored memfd is not the state of the program. */
static void speaking_program_has_no_stored_state(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "fdstore=1", "ready=notify", "--", fixture->self, "keep",
           "FDSTORE=1\nFDNAME=state", "1", "kept");
    place_await_up(&place);
    place_order(&place, PH_ORDER_KILL);
    place_await_down(&place);
    LAUNCH(&place, "fdstore=1", "socket=yes", "--", "/no/such/program");
    place_await_down(&place);
    place_order(&place, PH_ORDER_UNLOAD);
    assert_true(eventually(is_down_again, &place, SOON_MS));
    assert_int_equal(place_snapshot(&place).saves, 0);
    place_destroy(&place);
}

/* A large state is copied in pieces, and is saved and loaded unchanged. */
static void large_states_are_carried(void **state)
{
    enum { BYTES = 9 * 1024 * 1024 + 7 };
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "fdstore=1", "ready=notify", "--", fixture->self, "grow", "9437191");
    place_await_up(&place);
    place_order(&place, PH_ORDER_SAVE);
    struct place now = place_await_down(&place);
    assert_int_equal(now.saves, 1);
    assert_int_equal(now.saved.length, BYTES);
    assert_memory_equal(now.saved.data, "first", 5);
    assert_memory_equal(now.saved.data + BYTES - 4, "last", 4);
    place_load(&place, &place.saved);
    LAUNCH(&place, "fdstore=1", "ready=notify", "--", fixture->self, "keep", "READY=1", "0", "");
    place_await_up(&place);
    place_order(&place, PH_ORDER_SAVE);
    now = place_await_down(&place);
    assert_int_equal(now.saves, 2);
    assert_int_equal(now.saved.length, BYTES);
    assert_memory_equal(now.saved.data + BYTES - 4, "last", 4);
    place_destroy(&place);
}

/* If the state cannot be read, the instance continues. Without a state a save is a normal stop. */
static void unreadable_state_is_not_saved(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "fdstore=1", "ready=notify", "--", fixture->self, "grow", "268435457");
    place_await_up(&place);
    place_order(&place, PH_ORDER_SAVE);
    place_signal(&place, SIGUSR1);
    struct place now = place_await_down(&place);
    assert_int_equal(now.exit.value, SIGUSR1); /* it was not told to end */
    assert_int_equal(now.not_saved, 1);
    assert_string_equal(now.why_not_saved, "the descriptor stored as 'state' cannot be read: it is "
                                           "larger than 256 MiB");
    LAUNCH(&place, "--", "sleep", "1000");
    place_await_up(&place);
    place_order(&place, PH_ORDER_SAVE);
    now = place_await_down(&place);
    assert_int_equal(now.saves, 0);
    assert_int_equal(now.exit.value, SIGTERM);
    place_destroy(&place);
}

/* STOP, KILL and SAVE while a state is copied cause one `down`, and no descriptor leaks. */
static void ends_may_cross_the_copying(void **state)
{
    static const enum ph_order_type ends[] = {PH_ORDER_STOP, PH_ORDER_KILL, PH_ORDER_SAVE};
    struct fixture *fixture = *state;
    struct ph_text large = PH_TEXT_INIT;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "--", "true");
    place_await_down(&place);
    size_t fds = count_fds();
    for (size_t i = 0; i < 12; i++) {
        for (size_t bytes = 0; bytes < 3 * 1024 * 1024; bytes += 1024)
            ph_text_append(&large, (char[1024]){0}, 1024);
        place_load(&place, &large);
        LAUNCH(&place, "fdstore=1", "--", "sleep", "1000");
        if (i & 1)
            place_await_up(&place);
        place_order(&place, ends[i % PH_COUNT_OF(ends)]);
        place_order(&place, ends[(i / 2) % PH_COUNT_OF(ends)]);
        place_await_down(&place);
        LAUNCH(&place, "--", "true");
        assert_int_equal(place_await_down(&place).exit.how, PH_EXIT_CODE);
    }
    assert_int_equal(count_fds(), fds);
    place_destroy(&place);
}

/* Orders `type` while the start is being prepared, or after `turns` of another program, when a
 * large state is being copied. */
static void interrupt_load(struct place *place, struct fixture *fixture, int turns,
                           enum ph_order_type type)
{
    struct ph_text large = PH_TEXT_INIT;
    struct place other;
    ph_text_put(&large, "41");
    while (large.length < (size_t)64 * 1024 * 1024)
        ph_text_append(&large, (char[4096]){0}, 4096);
    place_init(&other, fixture);
    place_load(place, &large);
    LAUNCH(place, "fdstore=1", "--", "sleep", "1000");
    for (int i = 0; i < turns; i++) {
        LAUNCH(&other, "--", "true");
        place_await_down(&other);
    }
    place_order(place, type);
    place_await_down(place);
    place_destroy(&other);
}

/* An instance that is stopped before it runs leaves its state to the next one. */
static void state_outlasts_a_restart_while_it_is_loaded(void **state)
{
    struct fixture *fixture = *state;
    for (int turns = 0; turns < 2; turns++) {
        struct place place;
        place_init(&place, fixture);
        interrupt_load(&place, fixture, turns, PH_ORDER_STOP);
        LAUNCH(&place, "fdstore=1", "--", fixture->self, "list");
        place_await_down(&place);
        assert_string_equal(place_output(&place).text, "1 mine state\n0: 41\nnext free\n");
        place_destroy(&place);
    }
}

/* If the next instance that runs has no store, the loss of that state is reported. */
static void state_that_finds_no_store_is_reported(void **state)
{
    for (int stops = 0; stops < 2; stops++) {
        struct place place;
        place_init(&place, *state);
        interrupt_load(&place, *state, 0, PH_ORDER_STOP);
        if (stops) {
            LAUNCH(&place, "--", "sleep", "1000");
            place_order(&place, PH_ORDER_STOP);
            place_await_down(&place);
        }
        LAUNCH(&place, "--", "true");
        assert_string_equal(place_await_down(&place).note_type, "state_lost");
        place_destroy(&place);
    }
}

static bool is_unloaded(void *arg)
{
    return place_snapshot(arg).downs == 2;
}

/* A move gets that state, whether it ends the instance or comes after its stop. */
static void state_moves_while_it_is_loaded(void **state)
{
    for (int i = 0; i < 4; i++) {
        struct place place;
        place_init(&place, *state);
        interrupt_load(&place, *state, i & 1, i & 2 ? PH_ORDER_STOP : PH_ORDER_SAVE);
        if (i & 2 || (!place.unused.data && !place.saved.data)) {
            place_order(&place, PH_ORDER_UNLOAD);
            assert_true(eventually(is_unloaded, &place, SOON_MS));
        }
        assert_string_equal(ph_text_str(place.saves ? &place.saved : &place.unused), "41");
        place_destroy(&place);
    }
}

int main(int argc, char **argv)
{
    fd_victim_main(argc, argv);
    const struct CMUnitTest tests[] = {
        TEST(listening_socket_is_handed_over),
        TEST(no_client_is_refused_over_100_restarts),
        TEST(listening_socket_goes_with_its_child),
        TEST(taken_address_fails_the_start),
        TEST(paths_are_made_and_removed),
        TEST(paths_are_open_to_all_users),
        TEST(stored_descriptors_survive_a_restart),
        TEST(store_is_bounded),
        TEST(other_descriptors_are_closed),
        TEST(dead_descriptors_are_dropped),
        TEST(stored_state_is_saved),
        TEST(loaded_state_is_handed_over),
        TEST(state_comes_back_from_what_cannot_begin),
        TEST(stored_state_is_unloaded),
        TEST(signal_waits_for_the_program),
        TEST(speaking_program_has_no_stored_state),
        TEST(large_states_are_carried),
        TEST(unreadable_state_is_not_saved),
        TEST(ends_may_cross_the_copying),
        TEST(state_outlasts_a_restart_while_it_is_loaded),
        TEST(state_that_finds_no_store_is_reported),
        TEST(state_moves_while_it_is_loaded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
