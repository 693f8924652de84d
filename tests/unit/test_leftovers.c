/* What a dead keeper has left is killed, also if another thread reaps children meanwhile. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "engine/child/keeper/keeper_client.h"

static pid_t doomed;

/* Replaces that of the C library, to act as the other thread just before a process is looked at. */
pid_t getsid(pid_t pid)
{
    if (pid == doomed && kill(pid, SIGKILL) == 0)
        waitpid(pid, NULL, 0);
    return (pid_t)syscall(SYS_getsid, pid);
}

/* The worker tells its pid, and both wait. */
static void be_parent_of_worker(int fd)
{
    setsid();
    if (fork() == 0) {
        pid_t worker = getpid();
        (void)!write(fd, &worker, sizeof worker);
    }
    for (;;)
        pause();
}

/* A process that is reaped between the list and the look at it does not end the search. */
static void worker_of_a_reaped_process_is_killed(void **state)
{
    int ends[2];
    pid_t worker;
    (void)state;
    assert_int_equal(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
    assert_int_equal(pipe(ends), 0);
    doomed = fork();
    assert_true(doomed >= 0);
    if (doomed == 0)
        be_parent_of_worker(ends[1]);
    assert_int_equal(read(ends[0], &worker, sizeof worker), sizeof worker);
    close(ends[0]);
    close(ends[1]);
    const struct ph_leftovers leftovers = {.salt = 1, .sessions = &doomed, .session_count = 1};
    ph_leftovers_kill(&leftovers);
    assert_int_equal(kill(worker, SIGKILL), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(worker_of_a_reaped_process_is_killed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
