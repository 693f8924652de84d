#include <arpa/inet.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include "engine/base/base.h"
#include "engine/base/fds.h"
#include "engine/child/process/foreign_fd.h"
#include "engine/child/process/memcopy.h"
#include "tests/lib/eventually.h"
#include "tests/lib/fd_victim.h"
#include "tests/lib/place.h"

/* What programs send to the notify socket at awkward moments, and what the store lets go of. */

/* In a program: it is ready, and waits for SIGUSR1. */
static void await_cue(void)
{
    sigset_t cue;
    sigemptyset(&cue);
    sigaddset(&cue, SIGUSR1);
    sigprocmask(SIG_BLOCK, &cue, NULL);
    victim_text("READY=1");
    while (sigwaitinfo(&cue, NULL) < 0)
        continue;
}

/* In a program: the note of STOPPING=1 holds the monitor, see act_unheard. */
static void hold_monitor(void)
{
    await_cue();
    victim_text("STOPPING=1");
}

/* The monitor reads what the program sends after hold_monitor only when that has halted itself. */
static void act_unheard(struct place *place)
{
    place_await_up(place);
    int pid = place_pid(place);
    pthread_mutex_lock(&place->lock);
    kill(pid, SIGUSR1);
    bool halted = eventually(is_stopped, &pid, SOON_MS);
    pthread_mutex_unlock(&place->lock);
    assert_true(halted);
}

static struct sockaddr_in loopback(int port)
{
    return (struct sockaddr_in){.sin_family = AF_INET,
                                .sin_port = htons((uint16_t)port),
                                .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

/* lingers PORT DATAGRAM: gives away a connection whose last close waits for its peer to read. */
static void lingers(char **argv)
{
    static const char bytes[64 * 1024];
    const struct linger linger = {.l_onoff = 1, .l_linger = SOON_MS / 1000 + 5};
    struct sockaddr_in address = loopback(atoi(argv[2]));
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (connect(fd, (struct sockaddr *)&address, sizeof address) < 0 ||
        setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof linger) < 0)
        _exit(92);
    while (send(fd, bytes, sizeof bytes, MSG_DONTWAIT) > 0)
        continue;
    hold_monitor();
    fd_victim_store(argv[3], fd, 1);
    close(fd);
    raise(SIGSTOP);
    victim_wait();
}

/* Other children start while a socket lingers that was stored, refused, or not meant to be kept. */
static void lingering_socket_holds_nobody_up(void **state)
{
    static const char *const cases[][2] = {
        {"fdstore=1", "FDSTORE=1"}, {"fdstore=0", "FDSTORE=1"}, {"fdstore=1", "BARRIER=1"}};
    struct fixture *fixture = *state;
    struct sockaddr_in address = loopback(0);
    char port[8];
    int deaf = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(deaf, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(deaf, 8), 0);
    getsockname(deaf, (struct sockaddr *)&address, &(socklen_t){sizeof address});
    snprintf(port, sizeof port, "%u", ntohs(address.sin_port));
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        struct place place, other;
        place_init(&place, fixture);
        place_init(&other, fixture);
        LAUNCH(&place, cases[i][0], "ready=notify", "--", fixture->self, "lingers", port,
               cases[i][1]);
        act_unheard(&place);
        place_end(&place);
        LAUNCH(&other, "--", "true");
        place_await_down(&other);
        place_destroy(&other);
    }
    close(deaf);
}

/* A lock is free once its descriptor is closed, so the next program can take it. */
static void lock_ends_with_the_close(void **state)
{
    struct fixture *fixture = *state;
    struct ph_loop loop;
    struct ph_blocking *closers;
    int busy = 0, other = open(fixture->file, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(ph_loop_init(&loop), 0);
    assert_int_equal(ph_blocking_create(&loop, &closers), 0);
    for (int i = 0; i < 100; i++) {
        int fd = open(fixture->file, O_RDWR | O_CLOEXEC);
        assert_int_equal(flock(fd, LOCK_EX), 0);
        ph_foreign_fd_close(closers, fd);
        busy += flock(other, LOCK_EX | LOCK_NB) < 0;
        flock(other, LOCK_UN);
    }
    ph_blocking_finish(closers, SOON_MS);
    ph_blocking_close(closers);
    ph_loop_fini(&loop);
    close(other);
    unlink(fixture->file);
    assert_int_equal(busy, 0);
}

/* stores DATAGRAM: stores a memfd on its cue, and ends. */
static void stores(char **argv)
{
    await_cue();
    fd_victim_store(argv[2], fd_victim_memfd("last"), 1);
    _exit(0);
}

/* A place whose program ends while the monitor reports that it is unhealthy. */
struct hasty {
    void (*report)(struct ph_child *, struct ph_child_report *);
    atomic_int pid;
    struct place place;
};

static bool is_reaped(void *arg)
{
    return kill(*(int *)arg, 0) < 0;
}

static void report_late(struct ph_child *child, struct ph_child_report *report)
{
    struct hasty *hasty = ph_container_of(child->host, struct hasty, place.host);
    int pid = atomic_load(&hasty->pid);
    bool unhealthy = report->type == PH_REPORT_NOTE && strcmp(report->note, "child_unhealthy") == 0;
    if (unhealthy && pid > 0 && kill(pid, SIGUSR1) == 0)
        eventually(is_reaped, &pid, SOON_MS);
    hasty->report(child, report);
}

/* What a program stores after failed checks is kept, even if its end is heard of first. */
static void last_state_of_an_unhealthy_program_is_kept(void **state)
{
    struct fixture *fixture = *state;
    char check[160];
    snprintf(check, sizeof check, "check=exec:test ! -e %s", fixture->file);
    for (int round = 0; round < 5; round++) {
        struct hasty hasty = {0};
        struct place *place = &hasty.place;
        place_init(place, fixture);
        hasty.report = place->host.report;
        place->host.report = report_late;
        LAUNCH(place, "fdstore=1", "ready=notify", check, "check.every=100ms", "check.failures=1",
               "--", fixture->self, "stores", "FDSTORE=1\nFDNAME=state");
        place_await_up(place);
        atomic_store(&hasty.pid, place_pid(place));
        close(open(fixture->file, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
        assert_int_equal(place_await_down(place).exit.how, PH_EXIT_FAILED);
        assert_int_equal(unlink(fixture->file), 0);
        LAUNCH(place, "fdstore=1", "--", fixture->self, "list");
        place_await_down(place);
        assert_string_equal(place_output(place).text, "1 mine state\n0: last\nnext free\n");
        place_destroy(place);
    }
}

/* A lower `fdstore=` drops the newest descriptors, the state last, and reports each loss. */
static void smaller_store_drops_the_state_last(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "fdstore=4", "ready=notify", "--", fixture->self, "keep", "FDSTORE=1\nFDNAME=a",
           "1", "x", "FDSTORE=1\nFDNAME=b", "1", "y", "FDSTORE=1\nFDNAME=c", "1", "z",
           "FDSTORE=1\nFDNAME=state", "1", "41");
    place_await_up(&place);
    place_order(&place, PH_ORDER_KILL);
    place_await_down(&place);
    LAUNCH(&place, "fdstore=2", "--", fixture->self, "list");
    struct place now = place_await_down(&place);
    assert_string_equal(place_output(&place).text, "2 mine a:state\n0: x\n1: 41\nnext free\n");
    assert_string_equal(now.note_type, "fd_dropped");
    assert_string_equal(now.note_text, "fdstore=2 has no room for 2 stored descriptors: c:b");
    LAUNCH(&place, "--", "true");
    assert_string_equal(place_await_down(&place).note_type, "state_lost");
    place_destroy(&place);
}

/* listens: stores a TCP socket and another descriptor, and only on its cue listens and ends. */
static void listens(void)
{
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in address = loopback(0);
    if (bind(fd, (struct sockaddr *)&address, sizeof address) < 0)
        _exit(92);
    fd_victim_store("FDSTORE=1\nFDNAME=early", fd, 1);
    fd_victim_store("FDSTORE=1", fd_victim_memfd("x"), 1);
    await_cue();
    _exit(listen(fd, 1) < 0);
}

/* While there is room, a descriptor outlasts a POLLHUP that passes. */
static void passing_hangup_drops_nothing(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    place_init(&place, fixture);
    LAUNCH(&place, "fdstore=9", "ready=notify", "--", fixture->self, "listens");
    place_await_up(&place);
    place_signal(&place, SIGUSR1);
    place_await_down(&place);
    LAUNCH(&place, "fdstore=9", "--", "printenv", "LISTEN_FDNAMES");
    place_await_down(&place);
    assert_string_equal(place_output(&place).text, "early:stored\n");
    place_destroy(&place);
}

/* forsakes: stores a pipe. On its cue it closes the other end, stores a memfd, and ends. */
static void forsakes(void)
{
    int ends[2];
    if (pipe(ends) < 0)
        _exit(93);
    fd_victim_store("FDSTORE=1", ends[0], 1);
    await_cue();
    close(ends[1]);
    fd_victim_store("FDSTORE=1\nFDNAME=new", fd_victim_memfd("x"), 1);
    _exit(0);
}

/* A descriptor whose peer is gone makes room when the node has none to spare. */
static void dead_descriptor_makes_room_on_the_node(void **state)
{
    enum { LIMIT = 256 };
    struct fixture *fixture = *state;
    struct place place;
    struct rlimit before;
    int fillers[LIMIT], count = 0;
    place_init(&place, fixture);
    LAUNCH(&place, "fdstore=9", "ready=notify", "--", fixture->self, "forsakes");
    place_await_up(&place);
    getrlimit(RLIMIT_NOFILE, &before);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){.rlim_cur = LIMIT, .rlim_max = before.rlim_max});
    while (ph_fds_have_room(PH_FDS_CHILDREN))
        fillers[count++] = ph_fds_spare();
    place_signal(&place, SIGUSR1);
    bool ended = eventually(place_is_down, &place, SOON_MS);
    setrlimit(RLIMIT_NOFILE, &before);
    while (count)
        close(fillers[--count]);
    assert_true(ended);
    LAUNCH(&place, "fdstore=9", "--", fixture->self, "list");
    place_await_down(&place);
    assert_string_equal(place_output(&place).text, "1 mine new\n0: x\nnext free\n");
    place_destroy(&place);
}

/* returns: stores the listening socket that it was given, and ends. */
static void returns(char **argv)
{
    (void)argv;
    fd_victim_store("FDSTORE=1\nFDNAME=http", 3, 1);
    _exit(0);
}

/* A stored copy of the socket of `listen=` comes back, until that key is changed or removed. */
static void stored_listener_goes_with_its_key(void **state)
{
    static const char *const cases[][2] = {{"listen=tcp://127.0.0.1:*", "listen:http\n"},
                                           {"listen=tcp://localhost:*", "listen\n"},
                                           {"shutdown=5s", ""}};
    struct fixture *fixture = *state;
    for (size_t i = 0; i < PH_COUNT_OF(cases); i++) {
        struct place place;
        place_init(&place, fixture);
        LAUNCH(&place, "fdstore=2", cases[0][0], "--", fixture->self, "returns");
        assert_int_equal(place_await_down(&place).exit.value, 0);
        LAUNCH(&place, "fdstore=2", cases[i][0], "--", "printenv", "LISTEN_FDNAMES");
        place_await_down(&place);
        assert_string_equal(place_output(&place).text, cases[i][1]);
        place_destroy(&place);
    }
}

/* A descriptor that the kernel cannot give to the node is reported as refused, too. */
static void descriptor_beyond_the_limit_is_reported(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    struct rlimit before;
    place_init(&place, fixture);
    LAUNCH(&place, "fdstore=1", "ready=notify", "--", fixture->self, "stores", "FDSTORE=1");
    place_await_up(&place);
    getrlimit(RLIMIT_NOFILE, &before);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){.rlim_cur = 0, .rlim_max = before.rlim_max});
    place_signal(&place, SIGUSR1);
    bool ended = eventually(place_is_down, &place, SOON_MS);
    setrlimit(RLIMIT_NOFILE, &before);
    assert_true(ended);
    assert_string_equal(place_snapshot(&place).note_type, "fd_refused");
    place_destroy(&place);
}

/* A state is read in full although the node has no descriptor left for the copy. */
static void state_is_read_without_a_free_descriptor(void **state)
{
    enum { BYTES = 2 * PH_MEMCOPY_PIECE + 1 };
    struct ph_memcopy copy;
    struct rlimit before;
    int fd = memfd_create("state", MFD_CLOEXEC);
    (void)state;
    assert_int_equal(pwrite(fd, "x", 1, BYTES - 1), 1);
    getrlimit(RLIMIT_NOFILE, &before);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){.rlim_cur = 0, .rlim_max = before.rlim_max});
    int rc = ph_memcopy_read_from(&copy, fd, BYTES);
    setrlimit(RLIMIT_NOFILE, &before);
    assert_int_equal(rc, 0);
    assert_int_equal(ph_memcopy_step(&copy), 0);
    assert_int_equal(copy.text.length, BYTES);
    assert_int_equal(copy.text.data[BYTES - 1], 'x');
    ph_memcopy_end(&copy);
    assert_int_equal(close(fd), 0);
}

/* delegates: changes its user. Then a process of it sends a status, and is gone at once. */
static void delegates(char **argv)
{
    (void)argv;
    if (setuid(65534) < 0)
        _exit(91);
    hold_monitor();
    pid_t sender = fork();
    if (sender == 0) {
        victim_text("STATUS=heard");
        _exit(0);
    }
    waitpid(sender, NULL, 0);
    raise(SIGSTOP);
    victim_wait();
}

static bool is_heard(void *arg)
{
    struct ph_process_info info;
    ph_process_inspect_any(((struct place *)arg)->process, &info);
    return strcmp(info.status, "heard") == 0;
}

/* A sender that has ended counts if it had the user that the program has changed to. */
static void ended_sender_may_have_the_present_user(void **state)
{
    struct fixture *fixture = *state;
    struct place place;
    if (geteuid() != 0)
        return; /* only root can change its user */
    place_init(&place, fixture);
    LAUNCH(&place, "ready=notify", "--", fixture->self, "delegates");
    act_unheard(&place);
    bool heard = eventually(is_heard, &place, SOON_MS);
    place_end(&place);
    assert_true(heard);
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "lingers") == 0)
        lingers(argv);
    if (argc > 1 && strcmp(argv[1], "stores") == 0)
        stores(argv);
    if (argc > 1 && strcmp(argv[1], "forsakes") == 0)
        forsakes();
    if (argc > 1 && strcmp(argv[1], "listens") == 0)
        listens();
    if (argc > 1 && strcmp(argv[1], "returns") == 0)
        returns(argv);
    if (argc > 1 && strcmp(argv[1], "delegates") == 0)
        delegates(argv);
    fd_victim_main(argc, argv);
    const struct CMUnitTest tests[] = {
        TEST(lingering_socket_holds_nobody_up),
        TEST(lock_ends_with_the_close),
        TEST(last_state_of_an_unhealthy_program_is_kept),
        TEST(smaller_store_drops_the_state_last),
        TEST(passing_hangup_drops_nothing),
        TEST(dead_descriptor_makes_room_on_the_node),
        TEST(stored_listener_goes_with_its_key),
        TEST(descriptor_beyond_the_limit_is_reported),
        TEST(state_is_read_without_a_free_descriptor),
        TEST(ended_sender_may_have_the_present_user),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
