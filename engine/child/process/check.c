#include "engine/child/process/check.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/prng.h"
#include "engine/base/thread.h"
#include "engine/child/child.h"
#include "engine/child/process/monitor_inside.h"
#include "engine/spec/spec.h"

enum {
    FIRST_PAUSE_MS = 100,   /* before the first success; doubled … */
    DOUBLED_UNTIL_MS = 800, /* … up to this, … */
    GROWTH = 32,            /* … and then it grows by that part of itself */
    COMMAND_TASKS = 4,      /* a shell with a short pipeline */
};

static const char exec[] = "exec:";

/* A running command. It may end later than the instance that it checks. */
struct ph_check_command {
    struct ph_check *check; /* NULL: the result is not needed any more */
    struct ph_run *run;
};

static void ask_later(struct ph_check *check, uint64_t after_ms)
{
    ph_alarm_set(&check->monitor->loop, &check->next, ph_now_ms() + after_ms);
}

/* A part of `ms` that differs from child to child. Checks that fall due together share the
 * processors, and may all be late. */
static uint64_t some_of(const struct ph_check *check, uint64_t ms)
{
    return ph_mix((uintptr_t)check, ph_now_ms()) % (ms + 1);
}

/* ---- Answers --------------------------------------------------------------------------------- */

static void take_success(struct ph_check *check, const char *why)
{
    uint64_t every_ms = check->spec->check_every_ms;
    bool first = !check->well;
    (void)why;
    check->well = true;
    check->failures = 0;
    ask_later(check, every_ms - (first ? some_of(check, every_ms / 8 * 7) : 0));
    if (first)
        check->calls->well(check);
}

uint64_t ph_check_next_pause_ms(uint64_t pause_ms)
{
    if (!pause_ms)
        return FIRST_PAUSE_MS;
    return pause_ms + (pause_ms < DOUBLED_UNTIL_MS ? pause_ms : pause_ms / GROWTH);
}

/* Any other answer before the first success. The pause grows slowly, since a program that serves
 * counts as starting until the next check, and a move may call it back. One is reported each
 * `check.every`. */
static void wait_for_the_first(struct ph_check *check, const char *why)
{
    uint64_t every_ms = check->spec->check_every_ms;
    uint64_t pause_ms = check->pause_ms < every_ms ? check->pause_ms : every_ms;
    check->calls->yet(check, why);
    if (pause_ms == every_ms || ph_now_ms() - check->noted_ms >= every_ms) {
        check->noted_ms = ph_now_ms();
        check->calls->note(check, why);
    }
    ask_later(check, pause_ms);
    check->pause_ms = ph_check_next_pause_ms(pause_ms);
}

static void take_failure(struct ph_check *check, const char *why)
{
    if (!check->well) {
        wait_for_the_first(check, why);
        return;
    }
    if (ph_now_ms() < check->spared_until_ms) {
        ask_later(check, check->spec->check_every_ms);
        return;
    }
    if (++check->failures < check->spec->check_failures) {
        uint64_t every_ms = check->spec->check_every_ms;
        check->calls->note(check, why);
        ask_later(check, every_ms + (check->late ? some_of(check, every_ms / 2) : 0));
        return;
    }
    char text[200];
    snprintf(text, sizeof text, "check: %u failure%s in a row, the last: %.140s", check->failures,
             check->failures == 1 ? "" : "s", why);
    ph_check_end(check);
    check->calls->unwell(check, text);
}

static void take_nothing(struct ph_check *check, const char *why)
{
    if (!check->well) {
        wait_for_the_first(check, why);
        return;
    }
    check->calls->note(check, why);
    ask_later(check, check->spec->check_every_ms);
}

static void (*const takers[])(struct ph_check *, const char *why) = {
    [PH_PROBE_WELL] = take_success,
    [PH_PROBE_BADLY] = take_failure,
    [PH_PROBE_NOT_ASKED] = take_nothing,
};

static void probed(struct ph_probe *probe, enum ph_probe_answer answer, const char *why)
{
    takers[answer](ph_container_of(probe, struct ph_check, probe), why);
}

/* ---- Commands -------------------------------------------------------------------------------- */

/* Describes how a command has ended, with the last line of its output. */
static void describe(const struct ph_run_result *result, struct ph_text *why)
{
    size_t end = result->output_length, begin;
    while (end && strchr(" \t\r\n", result->output[end - 1]))
        end--;
    for (begin = end; begin && result->output[begin - 1] != '\n';)
        begin--;
    if (result->timed_out)
        ph_text_put(why, "no answer in time");
    else
        ph_exit_describe(&result->exit, why);
    if (end > begin)
        ph_text_put(why, ": ");
    ph_text_printable(why, result->output + begin, end - begin);
}

/* May the command have failed for want of tasks? Neither its exit code nor its output tells that
 * surely. A limit of the child alone is no excuse: it may have used that up itself. */
static bool is_short_of_tasks(const struct ph_check *check, struct ph_text *why)
{
    if (!check->well || ph_threads_try(COMMAND_TASKS) == 0)
        return false;
    ph_text_put(why, "; not counted at the limit of tasks: " PH_THREADS_CURE);
    return true;
}

static void command_done(void *arg, const struct ph_run_result *result)
{
    struct ph_check_command *command = arg;
    struct ph_check *check = command->check;
    struct ph_text why = PH_TEXT_INIT;
    enum ph_probe_answer answer = PH_PROBE_BADLY;
    ph_free(command);
    if (!check)
        return;
    check->command = NULL;
    check->late = result->timed_out;
    describe(result, &why);
    if (!result->timed_out && result->exit.how == PH_EXIT_CODE && result->exit.value == 0)
        answer = PH_PROBE_WELL;
    else if (result->exit.how == PH_EXIT_EXEC || is_short_of_tasks(check, &why))
        answer = PH_PROBE_NOT_ASKED;
    takers[answer](check, ph_text_str(&why));
    ph_text_fini(&why);
}

static void run_command(struct ph_check *check, const char *text)
{
    struct ph_check_command *command = ph_alloc(sizeof *command);
    const struct ph_run_request request = {
        .path = text,
        .child = check->child,
        .spec = check->spec,
        .prepared = check->prepared,
        .passive = *check->passive,
        .input = "",
        .timeout_ms = check->spec->check_timeout_ms,
        .done = command_done,
        .arg = command,
    };
    command->check = check;
    command->run = ph_run_create(check->monitor, &request);
    check->command = command;
    ph_run_start(command->run);
}

static void call_off_command(struct ph_check *check)
{
    struct ph_check_command *command = check->command;
    check->command = NULL;
    if (!command)
        return;
    command->check = NULL;
    ph_run_kill(command->run);
}

/* ---- Life ------------------------------------------------------------------------------------ */

static void ask(struct ph_alarm *alarm)
{
    struct ph_check *check = ph_container_of(alarm, struct ph_check, next);
    const char *what = check->spec->check;
    if (strncmp(what, exec, sizeof exec - 1) == 0)
        run_command(check, what + sizeof exec - 1);
    else
        ph_probe_ask(&check->probe, what, check->spec->check_timeout_ms);
}

void ph_check_init(struct ph_check *check, struct ph_monitor *monitor, const struct ph_child *child,
                   const struct ph_prepared *prepared, const bool *passive,
                   const struct ph_check_calls *calls)
{
    *check = (struct ph_check){.monitor = monitor,
                               .child = child,
                               .prepared = prepared,
                               .passive = passive,
                               .calls = calls,
                               .next = {.ring = ask}};
    ph_probe_init(&check->probe, &monitor->loop, probed);
}

void ph_check_begin(struct ph_check *check, struct ph_spec *spec)
{
    if (check->spec || !spec->check)
        return;
    check->spec = spec;
    check->pause_ms = ph_check_next_pause_ms(0);
    check->noted_ms = ph_now_ms();
    check->failures = 0;
    check->well = check->late = false;
    ask_later(check, 0);
}

/* A check that is under way is made again, since it uses the old spec. */
void ph_check_update(struct ph_check *check, struct ph_spec *spec)
{
    bool same = check->spec && spec->check && strcmp(check->spec->check, spec->check) == 0;
    uint64_t due_ms = check->next.link ? check->next.deadline_ms : 0, now_ms = ph_now_ms();
    ph_check_end(check);
    if (!same)
        return;
    uint64_t left_ms = due_ms > now_ms ? due_ms - now_ms : 0;
    check->spec = spec;
    ask_later(check, left_ms < spec->check_every_ms ? left_ms : spec->check_every_ms);
}

void ph_check_spare(struct ph_check *check, uint64_t until_ms)
{
    check->spared_until_ms = until_ms;
}

void ph_check_end(struct ph_check *check)
{
    ph_alarm_cancel(&check->next);
    ph_probe_call_off(&check->probe);
    call_off_command(check);
    check->spec = NULL;
}
