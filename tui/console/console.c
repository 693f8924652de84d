/*
 * The console's loop on the UI thread. It combines the screen, the terminal, the source of data and
 * the runner of commands, and does the I/O for them.
 *
 * Each round of the loop has three steps:
 *
 *   1. Do what is due (run_due): adopt a new size, update what changes with time, and draw. The
 *      order matters: a frame should show all changes so far. Nothing is drawn while the terminal
 *      still reads the last frame.
 *   2. Wait until the next thing is due, or until there is a signal, a key, data, output on stderr,
 *      or room in the terminal.
 *   3. Handle what has arrived. That only changes the state, and sets the time of the next frame,
 *      so many changes become one frame.
 *
 * The loop ends when the operator quits, a signal asks for it, or the terminal is closed.
 */
#include "tui/console/console.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "engine/base/base.h"
#include "engine/base/fds.h"
#include "engine/base/thread.h"
#include "engine/base/waiter.h"
#include "ipc/language/home.h"
#include "tui/console/errands.h"
#include "tui/console/plain.h"
#include "tui/console/runner.h"
#include "tui/console/screen.h"
#include "tui/console/source.h"
#include "tui/terminal/term.h"

enum {
    FPS_DEFAULT = 2,
    FPS_MAX = 30,
    RESIZE_MS = 30, /* a quick series of new sizes becomes one frame */
    GATHER_MS = 50, /* rows that arrive together become one frame */
    TICK_MS = 1000,
    QUIT_TWICE_MS = 1000,
};

struct console {
    struct ph_screen screen;
    struct ph_term *term;
    ph_console_open open_client;
    void *arg;
    char hub[PH_NAME_MAX + 1]; /* that is shown, and that commands act on; "": not known yet */
    struct ph_source *source;
    struct ph_runner *runner;
    struct ph_grid grid;
    struct ph_cursor cursor;
    struct ph_errands errands;
    int event_fd, signal_fd;
    bool repaint, ended;
    bool draining; /* the terminal has not taken all of the last frame */
    int code;
    uint64_t draw_at_ms;   /* UINT64_MAX: nothing has changed */
    uint64_t resize_at_ms; /* UINT64_MAX: the size has not changed */
    uint64_t tick_at_ms;   /* when to look for what changes without a new status */
    uint64_t canceled_ms;  /* time of the last Ctrl-C */
};

static void draw_within(struct console *console, uint64_t ms)
{
    uint64_t at = console->screen.model.now_ms + ms;
    if (at < console->draw_at_ms)
        console->draw_at_ms = at;
}

/* ---- What is on the screen, and what for ---------------------------------------------------- */

/* `due`: the paces of the data that is requested again. */
static void update(struct console *console, unsigned due)
{
    ph_screen_update(&console->screen, console->grid.rows, console->grid.cols);
    ph_source_ask(console->source, &console->screen.wants, due);
}

/* The terminal may have moved its text even if the size is the old one again, so all is painted. */
static void resize(struct console *console)
{
    int rows, cols;
    ph_term_size(console->term, &rows, &cols);
    ph_grid_fini(&console->grid);
    ph_grid_init(&console->grid, rows, cols, ph_term_ascii(console->term));
    console->resize_at_ms = UINT64_MAX;
    console->repaint = true;
    update(console, 0);
    ph_screen_draw(&console->screen, &console->grid, &console->cursor);
}

/* A repaint shows the cells as they are. So it changes the screen only if that was wrong. */
static void draw(struct console *console)
{
    struct ph_cursor *cursor = &console->cursor;
    if (!console->repaint) {
        console->draw_at_ms = UINT64_MAX;
        ph_screen_draw(&console->screen, &console->grid, cursor);
    }
    ph_term_show(console->term, &console->grid, cursor->shown ? cursor->row : -1, cursor->col,
                 console->repaint);
    console->repaint = false;
}

/* All clients use one hub, so that a key acts on the row that it is pressed on. The source begins
 * anew, since what it is fetching belongs to the former one; also for the first hub, since a node
 * that has restarted may have another first one. */
static void follow_hub(struct console *console, const char *hub)
{
    bool first = !console->hub[0];
    if (!*hub || strcmp(hub, console->hub) == 0)
        return;
    snprintf(console->hub, sizeof console->hub, "%s", hub);
    ph_runner_use(console->runner, console->hub);
    ph_runner_use(console->errands.runner, console->hub);
    console->source = ph_source_switch(console->source, console->hub);
    if (!first || strcmp(hub, ph_model_hub(&console->screen.model)) != 0)
        ph_screen_forget_hub(&console->screen);
}

static void take_data(struct console *console)
{
    struct ph_model *model = &console->screen.model;
    uint32_t taken = ph_source_take(console->source, &console->screen.wants, model);
    bool news = taken & 1u << PH_SLOT_STATUS;
    if (!taken)
        return;
    if (news && model->link == PH_LINK_LIVE)
        follow_hub(console, ph_model_hub(model));
    if (news && model->link == PH_LINK_LOST) {
        ph_runner_reopen(console->runner);
        ph_runner_reopen(console->errands.runner);
    }
    update(console, news && model->link == PH_LINK_LIVE ? PH_ON_CHANGE : 0);
    draw_within(console, ph_source_busy(console->source) ? GATHER_MS : 0);
}

/* ---- Keys and signals ----------------------------------------------------------------------- */

/* Ctrl-C cancels the current command. Twice within a second, it leaves the console. */
static void on_cancel(struct console *console)
{
    uint64_t now = console->screen.model.now_ms;
    bool again = console->canceled_ms && now - console->canceled_ms < QUIT_TWICE_MS;
    console->canceled_ms = again ? 0 : now;
    if (again)
        console->ended |= ph_screen_quit(&console->screen) & PH_EFFECT_QUIT;
    else if (!console->screen.running)
        ph_screen_say(&console->screen, false, "Ctrl-C once more quits");
    if (again || !console->screen.running)
        return;
    ph_screen_drop_waiting(&console->screen);
    ph_runner_cancel(console->runner);
}

static void suspend(struct console *console)
{
    ph_term_suspend(console->term);
    console->resize_at_ms = 0;
    console->repaint = true;
}

static void carry_out(struct console *console, unsigned effect)
{
    if (effect & PH_EFFECT_PAUSE)
        ph_source_hold(console->source, console->screen.model.paused);
    if (effect & PH_EFFECT_CANCEL)
        on_cancel(console);
    if (effect & PH_EFFECT_FETCH)
        update(console, 0);
    if (effect & PH_EFFECT_PAUSE)
        take_data(console);
    if (effect & PH_EFFECT_RUN)
        ph_runner_start(console->runner, ph_text_str(&console->screen.command));
    if (effect & PH_EFFECT_ERRAND)
        ph_errands_do(&console->errands);
    if (effect & PH_EFFECT_SUSPEND)
        suspend(console);
    if (effect & PH_EFFECT_REDRAW)
        console->repaint = true;
    if (effect & PH_EFFECT_QUIT)
        console->ended = true;
    if (effect & PH_EFFECT_DRAW)
        draw_within(console, 0);
}

/* ---- What other threads have ---------------------------------------------------------------- */

static void take_output(struct console *console)
{
    struct ph_runner_result result;
    struct ph_screen *screen = &console->screen;
    if (!ph_runner_take(console->runner, &screen->output, &result))
        return;
    if (screen->output.length > PH_RUNNER_OUTPUT_MAX) {
        size_t surplus = screen->output.length - PH_RUNNER_OUTPUT_MAX;
        memmove(screen->output.data, screen->output.data + surplus, PH_RUNNER_OUTPUT_MAX + 1);
        screen->output.length = PH_RUNNER_OUTPUT_MAX;
    }
    if (result.done && result.exited) {
        console->ended = true;
        console->code = result.code;
    } else if (result.done) {
        bool recorded = ph_errands_record(&console->errands, result.code);
        follow_hub(console, result.hub);
        carry_out(console, ph_screen_done(screen, result.code, result.took_ms));
        if (!recorded)
            ph_screen_say(screen, true, "record: the file could not be written, and ends here");
    } else {
        /* The page of the moves shows the progress of a drain better than its output does. */
        screen->output_open |= strncmp(ph_text_str(&screen->command), "drain ", 6) != 0;
    }
    update(console, result.done && !screen->model.paused ? PH_ON_CHANGE : 0);
    draw_within(console, result.done ? 0 : GATHER_MS);
}

static void on_event(struct console *console)
{
    uint64_t count;
    if (read(console->event_fd, &count, sizeof count) < 0)
        return;
    take_data(console);
    take_output(console);
    if (ph_errands_finish(&console->errands))
        draw_within(console, 0);
}

static void on_keys(struct console *console, short revents)
{
    int key;
    bool any = false;
    while (!console->ended && (key = ph_term_key(console->term)) != PH_KEY_NONE) {
        any = true;
        carry_out(console, ph_screen_key(&console->screen, key));
    }
    /* The terminal was closed. */
    if (!any && (revents & (POLLHUP | POLLERR))) {
        console->ended = true;
        console->code = 128 + SIGHUP;
    }
}

static void on_signal(struct console *console)
{
    struct signalfd_siginfo info;
    if (read(console->signal_fd, &info, sizeof info) != (ssize_t)sizeof info)
        return;
    switch (info.ssi_signo) {
    case SIGWINCH:
        if (console->resize_at_ms == UINT64_MAX)
            console->resize_at_ms = console->screen.model.now_ms + RESIZE_MS;
        return;
    case SIGTSTP:
        suspend(console);
        return;
    case SIGCONT:
        ph_term_reclaim(console->term);
        console->repaint = true;
        draw_within(console, 0);
        return;
    default:
        console->ended = true;
        console->code = 128 + (int)info.ssi_signo;
    }
}

/* ---- The loop ------------------------------------------------------------------------------- */

static void on_tick(struct console *console)
{
    struct ph_model *model = &console->screen.model;
    console->tick_at_ms = model->now_ms + TICK_MS;
    model->zero_ms = ph_wall_of(0);
    (void)ph_source_start(console->source);
    bool asks = console->screen.overlay == PH_OVERLAY_CONFIRM;
    if ((model->paused && !asks) || model->link != PH_LINK_LIVE)
        return;
    update(console, model->paused ? PH_UNPAUSED : PH_POLLED | PH_FOLLOWED);
    draw_within(console, GATHER_MS);
}

static void note_lag(struct console *console)
{
    enum ph_lag lag = ph_source_lag(console->source);
    if (lag != console->screen.model.lag)
        draw_within(console, GATHER_MS);
    console->screen.model.lag = lag;
}

/* Does what is due, and returns the time of the next thing to do. */
static uint64_t run_due(struct console *console)
{
    uint64_t now = ph_now_ms();
    console->screen.model.now_ms = now;
    if (console->resize_at_ms <= now)
        resize(console);
    if (console->tick_at_ms <= now)
        on_tick(console);
    note_lag(console);
    while (!(console->draining = ph_term_drain(console->term)) &&
           (console->repaint || console->draw_at_ms <= now))
        draw(console);
    uint64_t next = console->resize_at_ms;
    next = console->tick_at_ms < next ? console->tick_at_ms : next;
    /* A frame that is due, but waits for the terminal, needs no timer: the loop wakes up when the
     * terminal can take more. */
    if (console->draw_at_ms > now && console->draw_at_ms < next)
        next = console->draw_at_ms;
    return next;
}

static int timeout_until(uint64_t deadline_ms)
{
    uint64_t now = ph_now_ms();
    if (deadline_ms == UINT64_MAX)
        return -1;
    return deadline_ms > now ? (int)(deadline_ms - now) : 0;
}

static void loop(struct console *console)
{
    while (!console->ended) {
        uint64_t next = run_due(console);
        struct pollfd fds[] = {
            {.fd = console->signal_fd, .events = POLLIN},
            {.fd = STDIN_FILENO, .events = POLLIN},
            {.fd = console->event_fd, .events = POLLIN},
            {.fd = ph_term_stderr(console->term), .events = POLLIN},
            {.fd = console->draining ? ph_term_output(console->term) : -1, .events = POLLOUT},
        };
        if (poll(fds, PH_COUNT_OF(fds), timeout_until(next)) < 0)
            continue;
        console->screen.model.now_ms = ph_now_ms();
        if (fds[0].revents)
            on_signal(console);
        if (fds[1].revents)
            on_keys(console, fds[1].revents);
        if (fds[2].revents)
            on_event(console);
        if (fds[3].revents)
            ph_term_keep_stderr(console->term);
    }
}

/* ---- Opening and closing -------------------------------------------------------------------- */

static FILE *open_settings(void)
{
    struct ph_text path = PH_TEXT_INIT;
    const char *directory = getenv("XDG_CONFIG_HOME");
    if (directory && *directory == '/')
        ph_text_printf(&path, "%s/prochub/console", directory);
    else if (ph_home_directory(&path))
        ph_text_put(&path, "/.config/prochub/console");
    FILE *file = fopen(ph_text_str(&path), "re");
    ph_text_fini(&path);
    return file;
}

/* Runs the operator's own lines, such as `bind`, until the first one that fails. Commands for the
 * node are refused, because opening a console must not change anything. */
static void read_settings(struct console *console)
{
    struct ph_screen *screen = &console->screen;
    char line[PH_LINE_MAX];
    const char *argument;
    FILE *file = open_settings();
    for (int number = 1;
         file && screen->message_kind != PH_MESSAGE_BAD && fgets(line, sizeof line, file);
         number++) {
        line[strcspn(line, "\r\n")] = '\0';
        const struct ph_binding *binding = ph_keys_command(line, screen->page, &argument);
        if (binding && binding->group != PH_GROUP_ACT)
            carry_out(console, ph_screen_line(screen, line, false));
        else if (*line && *line != '#')
            ph_screen_say(screen, true, "no command of this view");
        if (screen->message_kind == PH_MESSAGE_BAD)
            ph_text_printf(&screen->message, " (line %d of prochub/console)", number);
    }
    if (file)
        fclose(file);
}

static bool wants_plain(const struct ph_console_options *options)
{
    const char *accessible = getenv("ACCESSIBLE");
    bool yes = false;
    return options->plain || (accessible && ph_parse_yes(accessible, &yes) && yes);
}

/* For signals, events, the terminal, and a duplicate and a connection for each thread. */
enum { FDS_NEEDED = 16 };

static int open_signals(sigset_t *before)
{
    static const int numbers[] = {SIGWINCH, SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGTSTP, SIGCONT};
    sigset_t set;
    sigemptyset(&set);
    for (size_t i = 0; i < PH_COUNT_OF(numbers); i++) {
        if (numbers[i] != SIGHUP || !ph_signal_is_ignored(SIGHUP))
            sigaddset(&set, numbers[i]);
    }
    pthread_sigmask(SIG_BLOCK, &set, before);
    return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

static unsigned period_of(const struct ph_console_options *options)
{
    unsigned fps = options->fps ? options->fps : FPS_DEFAULT;
    return 1000 / (fps > FPS_MAX ? FPS_MAX : fps);
}

static void run_screen(struct console *console, const struct ph_console_options *options)
{
    ph_screen_init(&console->screen);
    console->screen.model.ascii = ph_term_ascii(console->term);
    console->screen.model.zero_ms = ph_wall_of(0);
    console->screen.model.now_ms = ph_now_ms();
    console->screen.yes = options->yes;
    console->screen.own_children = options->own_children;
    console->screen.own_arg = console->arg;
    console->errands = (struct ph_errands){
        .screen = &console->screen,
        .term = console->term,
        .runner = ph_runner_create(console->open_client, console->arg, console->event_fd)};
    ph_runner_use(console->errands.runner, console->hub);
    resize(console);
    read_settings(console);
    loop(console);
    ph_term_close(console->term);
    if (!ph_runner_destroy(console->errands.runner))
        console->errands.export = NULL; /* stays open, so that no other file gets its number */
    ph_errands_fini(&console->errands);
    ph_grid_fini(&console->grid);
    ph_screen_fini(&console->screen);
}

static int complain(int code, const struct ph_error *error)
{
    const char *said = error->text[0] ? error->text : ph_error_text(code);
    struct ph_text text = PH_TEXT_INIT;
    ph_text_printable(&text, said, strlen(said));
    fprintf(stderr, "prochub: %s: %s\n", ph_class_name(ph_error_class(code)), ph_text_str(&text));
    ph_text_fini(&text);
    return (int)ph_error_class(code);
}

int ph_console_run(ph_console_open open_client, void *arg, const struct ph_console_options *options)
{
    struct console console = {.open_client = open_client, .arg = arg};
    struct ph_error error = {0};
    struct ph_term_options look = {.monochrome = options->monochrome, .ascii = options->ascii};
    sigset_t before;
    if (!ph_fds_are_free(PH_FDS_ALL, FDS_NEEDED)) {
        ph_error_set(&error, -EMFILE, "too few descriptors for a console: raise `ulimit -n`");
        return complain(-EMFILE, &error);
    }
    snprintf(console.hub, sizeof console.hub, "%s", options->hub ? options->hub : "");
    console.signal_fd = open_signals(&before);
    console.event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    console.runner = ph_runner_create(open_client, arg, console.event_fd);
    ph_runner_use(console.runner, console.hub);
    console.source =
        ph_source_create(open_client, arg, console.hub, console.event_fd, period_of(options));
    int rc = wants_plain(options) ? PH_EUNSUPPORTED : ph_term_open(&look, &console.term, &error);
    if (rc == 0)
        run_screen(&console, options);
    else if (rc == PH_EUNSUPPORTED)
        console.code = ph_plain_run(console.runner, &console.source, console.event_fd,
                                    console.signal_fd, options, arg);
    else
        console.code = complain(rc, &error);
    ph_source_destroy(console.source);
    ph_runner_destroy(console.runner);
    close(console.event_fd);
    close(console.signal_fd);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return console.code;
}
