/* The thread that runs typed commands, and the output that it shares with the UI thread
 * (runner.h). */
#include "tui/console/runner.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/waiter.h"
#include "ipc/command/run.h"
#include "tui/console/connection.h"

struct ph_runner {
    /* Immutable after create. */
    int event_fd;
    struct ph_connection connection;

    /* Only for the thread. */
    struct ph_sink sink;
    bool strays; /* its client is in another hub than the one that is shown */

    pthread_mutex_t lock; /* guards the rest */
    pthread_cond_t changed;
    char *text; /* command to run; NULL: none */
    int fd;     /* where its rows go, or -1; like `form`, constant while it runs */
    enum ph_form form;
    bool stopping, stale;
    bool canceled;             /* since the command was handed over */
    char hub[PH_NAME_MAX + 1]; /* for the next client */
    struct ph_run *run;        /* the current run, or NULL */
    struct ph_text output;
    struct ph_runner_result result;
};

static void wake_ui(struct ph_runner *runner)
{
    uint64_t one = 1;
    ssize_t rc = write(runner->event_fd, &one, sizeof one);
    (void)rc; /* fails only if the counter is full, which also wakes the UI thread */
}

static int collect(struct ph_sink *sink, const char *bytes, size_t length)
{
    struct ph_runner *runner = ph_container_of(sink, struct ph_runner, sink);
    pthread_mutex_lock(&runner->lock);
    struct ph_text *output = &runner->output;
    bool first = !output->length;
    ph_text_append(output, bytes, length);
    if (output->length > PH_RUNNER_OUTPUT_MAX) {
        size_t surplus = output->length - PH_RUNNER_OUTPUT_MAX / 2;
        memmove(output->data, output->data + surplus, output->length - surplus + 1);
        output->length -= surplus;
    }
    pthread_mutex_unlock(&runner->lock);
    if (first)
        wake_ui(runner);
    return 0;
}

static int collect_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes,
                        size_t length)
{
    (void)kind;
    return collect(sink, bytes, length);
}

static int write_rows(struct ph_sink *sink, const char *bytes, size_t length)
{
    const struct ph_runner *runner = ph_container_of(sink, struct ph_runner, sink);
    if (runner->fd < 0)
        return collect(sink, bytes, length);
    for (ssize_t count; length; bytes += count, length -= (size_t)count) {
        if ((count = write(runner->fd, bytes, length)) >= 0)
            continue;
        const char *why = strerrordesc_np(errno);
        collect(sink, why, strlen(why));
        return PH_EFAILED;
    }
    return 0;
}

/* Could the line put another hub in use? A false alarm costs one question. */
static bool may_change_hub(const char *text)
{
    return strstr(text, "use ") || strstr(text, "hub ") || strstr(text, "source ") ||
           strchr(text, '$');
}

/* A client whose hub is not known is closed, so that the next one uses the hub that is shown. */
static void ask_for_hub(struct ph_runner *runner, char hub[PH_NAME_MAX + 1])
{
    if (runner->connection.client) {
        struct ph_data *data = ph_data_create(0);
        ph_connection_run(&runner->connection, "status", data);
        snprintf(hub, PH_NAME_MAX + 1, "%s", ph_json_str(ph_data_row(data, 0), "hub"));
        ph_data_destroy(data);
    }
    if (!hub[0] && runner->connection.hub[0])
        ph_connection_close(&runner->connection);
}

static bool begins_with(const char *text, const char *command)
{
    size_t length = strlen(command);
    return strncmp(text, command, length) == 0 && (!text[length] || text[length] == ' ');
}

/* Is it one command that can run although the hub that is shown has been stopped? */
static bool needs_no_hub(const char *text)
{
    static const char *const commands[] = {"use",  "hubs", "hub create", "hub stop",
                                           "help", "exit", "shutdown",   "reload"};
    bool found = false;
    for (size_t i = 0; i < PH_COUNT_OF(commands); i++)
        found |= begins_with(text, commands[i]);
    return found && !text[strcspn(text, ";\n")];
}

/* Opens the client and prepares the run, unless both exist. */
static int prepare(struct ph_runner *runner, struct ph_run *run, const char *text)
{
    struct ph_error error = {0};
    pthread_mutex_lock(&runner->lock);
    bool stale = runner->stale;
    runner->stale = false;
    memcpy(runner->connection.hub, runner->hub, sizeof runner->hub);
    pthread_mutex_unlock(&runner->lock);
    if (stale)
        ph_connection_close(&runner->connection);
    if (runner->connection.client)
        return 0;
    int rc = ph_connection_open(&runner->connection, &error);
    if (rc == PH_ENOTFOUND && needs_no_hub(text)) {
        runner->connection.hub[0] = '\0';
        runner->strays = true;
        rc = ph_connection_open(&runner->connection, &error);
    }
    if (rc < 0) {
        struct ph_text why = PH_TEXT_INIT;
        ph_text_printf(&why, "%s\n", error.text[0] ? error.text : ph_error_text(rc));
        collect(&runner->sink, why.data, why.length);
        ph_text_fini(&why);
        return rc;
    }
    run->client = runner->connection.client;
    return 0;
}

/* Returns the exit code. Ctrl-C may have come before the thread was ready for the command. */
static int run_unless_canceled(struct ph_runner *runner, struct ph_run *run, const char *text)
{
    run->exit_code = 0;
    run->form = runner->form;
    pthread_mutex_lock(&runner->lock);
    bool canceled = runner->canceled;
    runner->run = canceled ? NULL : run;
    pthread_mutex_unlock(&runner->lock);
    if (canceled)
        return ph_run_exit_code(PH_ECANCELED);
    int code = ph_run_text(run, "console", text, strlen(text));
    pthread_mutex_lock(&runner->lock);
    runner->run = NULL;
    pthread_mutex_unlock(&runner->lock);
    ph_run_reset(run); /* Ctrl-C cannot reach it any more */
    return code;
}

static void run_one(struct ph_runner *runner, struct ph_run *run, char *text)
{
    struct ph_runner_result result = {.done = true};
    uint64_t began = ph_now_ms();
    int rc = prepare(runner, run, text);
    result.code = rc < 0 ? ph_run_exit_code(rc) : run_unless_canceled(runner, run, text);
    if (result.code == PH_CLASS_NO_CONNECTION ||
        (runner->connection.client && runner->connection.client->lost))
        ph_connection_close(&runner->connection);
    result.took_ms = ph_now_ms() - began;
    result.exited = run->exited;
    bool chosen = result.code == 0 && begins_with(text, "use");
    if (runner->strays ? chosen : may_change_hub(text))
        ask_for_hub(runner, result.hub);
    if (runner->strays && !result.hub[0])
        ph_connection_close(&runner->connection);
    runner->strays = false;
    pthread_mutex_lock(&runner->lock);
    if (result.hub[0])
        memcpy(runner->hub, result.hub, sizeof runner->hub);
    runner->result = result;
    pthread_mutex_unlock(&runner->lock);
    wake_ui(runner);
}

static void *work(void *arg)
{
    struct ph_runner *runner = arg;
    struct ph_run run;
    ph_run_init(&run, NULL, &runner->sink, PH_FORM_TABLE, false);
    pthread_mutex_lock(&runner->lock);
    for (;;) {
        while (!runner->stopping && !runner->text)
            pthread_cond_wait(&runner->changed, &runner->lock);
        if (runner->stopping)
            break;
        char *text = runner->text;
        runner->text = NULL;
        if (runner->connection.client) /* a Ctrl-C may have come too late for the last command */
            runner->connection.client->reset(runner->connection.client);
        pthread_mutex_unlock(&runner->lock);
        run_one(runner, &run, text);
        ph_free(text);
        pthread_mutex_lock(&runner->lock);
    }
    pthread_mutex_unlock(&runner->lock);
    ph_run_fini(&run);
    ph_connection_close(&runner->connection);
    return NULL;
}

struct ph_runner *ph_runner_create(ph_console_open open_client, void *arg, int event_fd)
{
    struct ph_runner *runner = ph_alloc(sizeof *runner);
    runner->event_fd = fcntl(event_fd, F_DUPFD_CLOEXEC, 3);
    runner->sink = (struct ph_sink){.data = write_rows, .note = collect_note};
    ph_connection_init(&runner->connection, open_client, arg);
    pthread_mutex_init(&runner->lock, NULL);
    pthread_cond_init(&runner->changed, NULL);
    /* Now, because later the children of this process may have taken all threads. */
    (void)ph_connection_start(&runner->connection, work, runner);
    return runner;
}

void ph_runner_cancel(struct ph_runner *runner)
{
    pthread_mutex_lock(&runner->lock);
    runner->canceled = true;
    if (runner->run)
        ph_run_cancel(runner->run);
    else /* it may be choosing its hub, or asking for it */
        ph_connection_cancel(&runner->connection);
    pthread_mutex_unlock(&runner->lock);
}

void ph_runner_reopen(struct ph_runner *runner)
{
    pthread_mutex_lock(&runner->lock);
    runner->stale = true;
    pthread_mutex_unlock(&runner->lock);
}

void ph_runner_use(struct ph_runner *runner, const char *hub)
{
    pthread_mutex_lock(&runner->lock);
    runner->stale |= runner->hub[0] && strcmp(runner->hub, hub) != 0;
    snprintf(runner->hub, sizeof runner->hub, "%s", hub);
    pthread_mutex_unlock(&runner->lock);
}

bool ph_runner_destroy(struct ph_runner *runner)
{
    pthread_mutex_lock(&runner->lock);
    runner->stopping = true;
    pthread_cond_broadcast(&runner->changed);
    pthread_mutex_unlock(&runner->lock);
    ph_runner_cancel(runner);
    if (!ph_connection_join(&runner->connection))
        return false; /* the thread still hangs in its client and uses the memory */
    ph_connection_fini(&runner->connection);
    ph_free(runner->text);
    ph_text_fini(&runner->output);
    pthread_mutex_destroy(&runner->lock);
    pthread_cond_destroy(&runner->changed);
    close(runner->event_fd);
    ph_free(runner);
    return true;
}

static void refuse_locked(struct ph_runner *runner)
{
    ph_text_put(&runner->output, PH_CONSOLE_NO_THREAD "\n");
    runner->result = (struct ph_runner_result){.done = true, .code = PH_CLASS_FAILED};
    wake_ui(runner);
}

void ph_runner_start(struct ph_runner *runner, const char *text)
{
    ph_runner_start_into(runner, text, -1, PH_FORM_TABLE);
}

void ph_runner_start_into(struct ph_runner *runner, const char *text, int fd, enum ph_form form)
{
    bool has_thread = ph_connection_start(&runner->connection, work, runner);
    pthread_mutex_lock(&runner->lock);
    runner->fd = fd;
    runner->form = form;
    runner->canceled = false;
    ph_text_clear(&runner->output);
    runner->result = (struct ph_runner_result){0};
    if (has_thread)
        runner->text = ph_copy_text(text, strlen(text));
    else
        refuse_locked(runner);
    pthread_cond_broadcast(&runner->changed);
    pthread_mutex_unlock(&runner->lock);
}

bool ph_runner_take(struct ph_runner *runner, struct ph_text *output,
                    struct ph_runner_result *result)
{
    pthread_mutex_lock(&runner->lock);
    bool any = runner->output.length || runner->result.done;
    ph_text_append(output, ph_text_str(&runner->output), runner->output.length);
    ph_text_clear(&runner->output);
    *result = runner->result;
    runner->result.done = false;
    pthread_mutex_unlock(&runner->lock);
    return any;
}
