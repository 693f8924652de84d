/* The loop of the plain console (plain.h): it waits for a line, a signal or output. */
#include "tui/console/plain.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/waiter.h"
#include "tui/console/connection.h"
#include "tui/console/consent.h"
#include "tui/view/alerts.h"

enum { POLL_MS = 1000, LINE_MAX_BYTES = 8192 };

struct plain {
    struct ph_runner *runner;
    struct ph_source *source;
    struct ph_model model;
    uint64_t polled_ms;
    struct ph_wants wants;
    struct ph_alerts said; /* the alerts as they were announced */
    bool lost;             /* it was announced that no status comes … */
    const char *trouble;   /* … for this reason */
    const struct ph_console_options *options;
    void *arg; /* for options->own_children */
    struct ph_text line, output;
    struct ph_text question; /* the command that waits for `yes`; "": none */
    bool running, ended;
    int code;
};

static void prompt(void)
{
    fputs("prochub> ", stdout);
    fflush(stdout);
}

/* Only what needs an operator is announced, because every line interrupts a screen reader. */
static void put_new(const struct ph_alerts *alerts, const struct ph_alerts *known, bool ended,
                    struct ph_text *out)
{
    for (const struct ph_alert *alert = alerts->list; alert < alerts->list + alerts->count;
         alert++) {
        bool found = alert->style != PH_STYLE_BAD;
        for (const struct ph_alert *other = known->list; other < known->list + known->count;
             other++)
            found |= ended ? other->mark == alert->mark : strcmp(other->text, alert->text) == 0;
        if (found)
            continue;
        ph_text_put(out, ended ? "\nover: " : "\nalert: ");
        ph_text_printable(out, alert->text, strlen(alert->text));
    }
}

/* A replica changes without a new status. */
static bool polls(const struct plain *plain)
{
    return ph_model_flag(&plain->model, "replicated");
}

static const char *trouble_of(const struct ph_model *model)
{
    bool own = strcmp(ph_text_str(&model->problem), PH_CONSOLE_NO_THREAD) == 0;
    return own ? PH_CONSOLE_NO_THREAD : "the node does not answer";
}

static void announce(struct plain *plain)
{
    struct ph_alerts alerts;
    struct ph_text news = PH_TEXT_INIT;
    uint32_t taken = ph_source_take(plain->source, &plain->wants, &plain->model);
    bool lost = plain->model.link == PH_LINK_LOST;
    ph_wants_reset(&plain->wants, 0);
    ph_alerts_update(&alerts, &plain->model, &plain->wants);
    if (!ph_wanted(&plain->wants, &plain->model, PH_SLOT_UNWELL))
        ph_model_drop(&plain->model, PH_SLOT_UNWELL);
    if (!ph_wanted(&plain->wants, &plain->model, PH_SLOT_REPLICAS))
        ph_model_drop(&plain->model, PH_SLOT_REPLICAS);
    unsigned due = taken & 1u << PH_SLOT_STATUS ? PH_ON_CHANGE : 0;
    if (polls(plain) && ph_now_ms() >= plain->polled_ms + POLL_MS) {
        plain->polled_ms = ph_now_ms();
        due |= PH_POLLED;
    }
    ph_source_ask(plain->source, &plain->wants, lost ? 0 : due);
    if (plain->running || plain->ended || plain->question.length || ph_source_busy(plain->source))
        return;
    if (lost && !plain->lost)
        plain->trouble = trouble_of(&plain->model);
    if (lost != plain->lost)
        ph_text_printf(&news, "\n%s: %s", lost ? "alert" : "over", plain->trouble);
    put_new(&plain->said, &alerts, true, &news);
    put_new(&alerts, &plain->said, false, &news);
    plain->said = alerts;
    plain->lost = lost;
    if (news.length) {
        puts(news.data);
        prompt();
    }
    ph_text_fini(&news);
}

static void on_event(struct plain *plain, int event_fd)
{
    uint64_t count;
    struct ph_runner_result result;
    if (read(event_fd, &count, sizeof count) < 0 ||
        !ph_runner_take(plain->runner, &plain->output, &result))
        return;
    fwrite(ph_text_str(&plain->output), 1, plain->output.length, stdout);
    ph_text_clear(&plain->output);
    if (!result.done)
        return;
    if (result.hub[0] && strcmp(result.hub, ph_model_hub(&plain->model)) != 0) {
        plain->source = ph_source_switch(plain->source, result.hub);
        ph_model_fini(&plain->model);
        ph_model_init(&plain->model);
        plain->said.count = 0;
    }
    plain->running = false;
    plain->ended |= result.exited; /* a signal may have come in the same round */
    plain->code = result.exited ? result.code : plain->code;
    if (!plain->ended)
        prompt();
}

static void on_signal(struct plain *plain, int signal_fd)
{
    struct signalfd_siginfo info;
    if (read(signal_fd, &info, sizeof info) != (ssize_t)sizeof info || info.ssi_signo == SIGWINCH ||
        info.ssi_signo == SIGCONT)
        return;
    if (info.ssi_signo == SIGTSTP) {
        raise(SIGSTOP);
        return;
    }
    if (info.ssi_signo == SIGINT && plain->running) {
        ph_runner_cancel(plain->runner);
        return;
    }
    plain->ended = true;
    plain->code = 128 + (int)info.ssi_signo;
}

static void start(struct plain *plain, const char *text)
{
    plain->running = true;
    ph_runner_start(plain->runner, text);
}

/* Asks for consent if the command needs it. False: it does not. */
static bool ask(struct plain *plain, const char *text)
{
    struct ph_deed deed = {0};
    ph_deed_read(&deed, text);
    enum ph_harm harm = plain->options->yes ? PH_HARM_NONE : deed.harm;
    uint64_t children = 0;
    ph_deed_fini(&deed);
    if ((harm == PH_HARM_EXIT || harm == PH_HARM_NODE) && plain->options->own_children)
        children = plain->options->own_children(plain->arg);
    if (harm == PH_HARM_NONE || (harm == PH_HARM_EXIT && !children))
        return false;
    if (harm == PH_HARM_CHILDREN)
        fputs("This may work on many children.", stdout);
    else
        printf("This ends the node%s", children ? "" : ".");
    if (children)
        printf(" and its %llu %s.", (unsigned long long)children,
               children == 1 ? "child" : "children");
    fputs(" Type yes to run it: ", stdout);
    fflush(stdout);
    ph_text_put(&plain->question, text);
    return true;
}

static void run_line(struct plain *plain)
{
    const char *text = ph_text_str(&plain->line);
    bool blank = strspn(text, " \t\r") == plain->line.length;
    if (plain->question.length) {
        if (strncmp(text, "yes", 3) == 0 && strspn(text + 3, " \t\r") == plain->line.length - 3) {
            start(plain, plain->question.data);
        } else {
            fputs("canceled: nothing was done\n", stdout);
            prompt();
        }
        ph_text_clear(&plain->question);
    } else if (blank) {
        prompt();
    } else if (!ask(plain, text)) {
        start(plain, text);
    }
    ph_text_clear(&plain->line);
}

/* Reads one line from the terminal. Nothing is read while a command runs. */
static void on_input(struct plain *plain)
{
    char bytes[1024];
    ssize_t count = read(STDIN_FILENO, bytes, sizeof bytes);
    if (count < 0 && errno == EINTR)
        return;
    if (count <= 0) {
        /* Ctrl-D is the same as `exit`. The second time, or if the terminal is closed, it leaves
         * without a question. */
        plain->ended = count < 0 || plain->question.length || !ask(plain, "exit");
        return;
    }
    if (plain->line.length + (size_t)count <= LINE_MAX_BYTES)
        ph_text_append(&plain->line, bytes, (size_t)count);
    if (bytes[count - 1] != '\n')
        return;
    plain->line.data[--plain->line.length] = '\0';
    run_line(plain);
}

int ph_plain_run(struct ph_runner *runner, struct ph_source **source, int event_fd, int signal_fd,
                 const struct ph_console_options *options, void *arg)
{
    struct plain plain = {.runner = runner, .source = *source, .options = options, .arg = arg};
    prompt();
    while (!plain.ended) {
        struct pollfd fds[] = {
            {.fd = signal_fd, .events = POLLIN},
            {.fd = event_fd, .events = POLLIN},
            {.fd = plain.running ? -1 : STDIN_FILENO, .events = POLLIN},
        };
        bool has_threads = ph_source_start(plain.source);
        if (poll(fds, PH_COUNT_OF(fds), polls(&plain) || !has_threads ? POLL_MS : -1) < 0)
            continue;
        if (fds[0].revents)
            on_signal(&plain, signal_fd);
        if (fds[1].revents)
            on_event(&plain, event_fd);
        if (fds[2].revents && !plain.ended)
            on_input(&plain);
        announce(&plain);
    }
    *source = plain.source;
    ph_model_fini(&plain.model);
    ph_wants_fini(&plain.wants);
    ph_text_fini(&plain.line);
    ph_text_fini(&plain.output);
    ph_text_fini(&plain.question);
    return plain.code;
}
