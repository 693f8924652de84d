#include "tui/program/program.h"

#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/text.h"
#include "engine/base/thread.h"
#include "engine/base/waiter.h"
#include "ipc/api/frontend.h"
#include "ipc/command/configuration.h"
#include "ipc/command/include.h"
#include "ipc/command/unwaited.h"
#include "ipc/control/control_find.h"
#include "tui/console/console.h"
#include "tui/program/config_run.h"
#include "tui/program/demo.h"
#include "tui/program/predecessor.h"
#include "tui/program/service.h"
#include "tui/program/setup.h"

/* ---- Signals -------------------------------------------------------------------------------- */

static int code_of(int signal_number)
{
    return 128 + signal_number;
}

/* In the form of the log, but not under its lock, which a thread that hangs may hold. */
static void say_impatience(struct ph_program *program)
{
    struct ph_text line = PH_TEXT_INIT;
    pthread_mutex_lock(&program->lock);
    if (program->log)
        ph_node_log_line(program->log, PH_LOG_WARNING,
                         "a second signal: the node ends at once, and its processes are killed",
                         &line);
    pthread_mutex_unlock(&program->lock);
    (void)ph_output_now(STDERR_FILENO, ph_text_str(&line), line.length);
    ph_text_fini(&line);
}

static void on_signal(void *arg, int signal_number)
{
    struct ph_program *program = arg;
    if (signal_number == SIGHUP && program->options->mode == PH_MODE_NODE) {
        atomic_store_explicit(&program->reload, true, memory_order_release);
        ph_waiter_wake(program->waiter);
        return;
    }
    if (signal_number == SIGHUP && ph_signal_is_ignored(SIGHUP))
        return;
    pthread_mutex_lock(&program->lock);
    bool reading = program->reading;
    pthread_mutex_unlock(&program->lock);
    int none = 0;
    bool first = atomic_compare_exchange_strong_explicit(
        &program->signal, &none, signal_number, memory_order_acq_rel, memory_order_acquire);
    if (!first && program->options->mode == PH_MODE_NODE)
        say_impatience(program);
    /* Nothing has begun, or somebody is tired of waiting for a graceful end. The keeper kills the
     * processes of a node that ends like this. */
    if (reading || !first)
        _exit(code_of(signal_number));
    if (program->options->mode != PH_MODE_NODE) /* a signal is the normal end of a node */
        atomic_store_explicit(&program->output.signal_code, code_of(signal_number),
                              memory_order_relaxed);
    ph_program_cancel(program);
}

/* ---- What is said, read and run -------------------------------------------------------------- */

static int run_script(struct ph_program *program, struct ph_run *run,
                      const struct ph_script *script)
{
    ph_program_set_running(program, run);
    int code = ph_run_script(run, script);
    ph_program_set_running(program, NULL);
    return code;
}

static int read_commands(struct ph_program *program)
{
    const struct ph_options *options = program->options;
    bool checks_values = program->run.checks_values;
    for (size_t i = 0; i < options->command_count; i++) {
        const char *text = options->commands[i];
        char name[32] = "-e"; /* "-e2" is the second of several */
        if (options->command_count > 1)
            snprintf(name, sizeof name, "-e%zu", i + 1);
        int code = ph_run_parse(&program->run, name, text, strlen(text),
                                &program->scripts[program->script_count]);
        if (code)
            return code;
        const struct ph_script *script = program->scripts[program->script_count++];
        if (ph_script_before_exit(script) < ph_script_count(script))
            program->run.checks_values = false; /* the next ones may never run */
    }
    program->run.checks_values = checks_values; /* for the files that they source */
    return 0;
}

/* Everything that will be run. A configuration's errors come first, then the script's. */
static int read_all(struct ph_program *program)
{
    const struct ph_options *options = program->options;
    program->run.checks_values = options->check; /* a wrong line must not keep a node down */
    int code = options->config ? ph_program_read(program, options->config, &program->config) : 0;
    program->run.checks_values = options->check || !options->keep_going;
    if (code == 0)
        code = read_commands(program);
    if (code || program->console || options->command_count || options->mode == PH_MODE_NODE)
        return code;
    code = ph_program_read(program, options->script, &program->scripts[0]);
    program->script_count = code == 0;
    return code;
}

static int read_scripts(struct ph_program *program)
{
    pthread_mutex_lock(&program->lock);
    program->reading = true;
    pthread_mutex_unlock(&program->lock);
    int code = read_all(program);
    pthread_mutex_lock(&program->lock);
    program->reading = false;
    pthread_mutex_unlock(&program->lock);
    return code;
}

/* ---- Attaching ------------------------------------------------------------------------------- */

/* An attached session uses the hub that --hub names. */
static int use_hub(struct ph_program *program, struct ph_client *client)
{
    const struct ph_options *options = program->options;
    if (options->mode != PH_MODE_ATTACH || options->hub_count == 0)
        return 0;
    struct ph_word words[] = {
        {.text = "use", .length = 3, .line = 1, .column = 1},
        {.text = options->hubs[0],
         .length = strlen(options->hubs[0]),
         .line = 1,
         .column = 5,
         .quoted = true,
         .literal_end = (uint32_t)strlen(options->hubs[0])},
    };
    struct ph_statement statement = {.words = words, .count = 2, .argv = 2};
    return client->run(client, "--hub", &statement, PH_FORM_TSV, &program->output.sink);
}

static int find_endpoint(struct ph_program *program)
{
    const struct ph_options *options = program->options;
    const char *control = ph_settings_get(&options->settings, PH_SETTING_CONTROL);
    struct ph_error error = {0};
    if (options->endpoint || control) {
        ph_text_put(&program->endpoint, options->endpoint ? options->endpoint : control);
        return 0;
    }
    int rc = ph_control_find(ph_settings_get(&options->settings, PH_SETTING_NAME),
                             &program->endpoint, &error);
    return rc < 0 ? ph_program_fail(program, &error) : 0;
}

/* ---- The node -------------------------------------------------------------------------------- */

/* Connections and children need descriptors; the keeper gives its children the usual limit. */
static void raise_descriptors(void)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
        limit.rlim_cur = limit.rlim_max;
        setrlimit(RLIMIT_NOFILE, &limit);
    }
}

/* Would the node be of no use if the configuration created no hub? */
static bool needs_hub_of_file(const struct ph_program *program)
{
    const struct ph_options *options = program->options;
    return options->mode == PH_MODE_NODE && program->config_creates_hubs && !options->hub_count &&
           !options->command_count && !options->keep_going;
}

/* --check wants all hubs right. A start goes on with those that are, as after other lines that
 * fail. */
static int check_hubs(struct ph_program *program, struct ph_text *file,
                      struct ph_script_error *error)
{
    if (!program->options->check)
        return needs_hub_of_file(program) ? ph_setup_check_some_hub(program->config, error) : 0;
    int rc = ph_setup_check_hubs(program->config, error);
    return rc ? rc : ph_includes_check(program->config, ph_setup_check_hubs, file, error);
}

static int read_setup(struct ph_program *program)
{
    struct ph_script_error error = {0};
    struct ph_text included = PH_TEXT_INIT;
    if (!program->config)
        return 0;
    int rc = ph_setup_read(program->config, &program->options->settings,
                           &program->config_creates_hubs, &error);
    if (rc == 0)
        rc = check_hubs(program, &included, &error);
    if (rc == 0 && program->options->check)
        ph_setup_warn(program->config, &program->options->settings);
    if (rc == 0 && program->options->check && !program->options->hub_count)
        ph_configure_warn_of_order(program->config, &program->output.sink);
    const char *file = included.length ? included.data : ph_script_name(program->config);
    if (rc < 0)
        ph_say_error(&program->output.sink, program->run.form,
                     (struct ph_position){file, error.line, error.column}, rc, error.error.text);
    ph_text_fini(&included);
    return ph_run_exit_code(rc);
}

/* The notes of a configuration, where standard error is read by a program. */
static int log_note(struct ph_sink *sink, enum ph_note_kind kind, const char *bytes, size_t length)
{
    static const enum ph_log_level levels[] = {
        [PH_NOTE_REMARK] = PH_LOG_NOTICE,
        [PH_NOTE_WARNING] = PH_LOG_WARNING,
        [PH_NOTE_ERROR] = PH_LOG_ERROR,
    };
    struct ph_program *program = ph_container_of(sink, struct ph_program, output.sink);
    size_t end = length && bytes[length - 1] == '\n' ? length - 1 : length;
    char *text = ph_copy_text(bytes, end);
    ph_program_note(program, levels[kind], text);
    ph_free(text);
    return 0;
}

/* Under the lock, because the thread of signals reads the form of the log. */
static void replace_log(struct ph_program *program, struct ph_node_log *log)
{
    pthread_mutex_lock(&program->lock);
    ph_node_log_destroy(program->log);
    program->log = log;
    pthread_mutex_unlock(&program->lock);
}

/* A node opens it twice: for the errors of its configuration, and with the settings from there. */
static void open_log(struct ph_program *program)
{
    bool full = program->options->mode == PH_MODE_NODE;
    if (program->console)
        return;
    replace_log(program, ph_node_log_create(&program->options->settings, full, program->waiter));
    if (full && ph_node_log_is_strict(program->log))
        program->output.sink.note = log_note;
}

/* In the log of `prochub node`, since a program may read that. */
static void warn_of_options(struct ph_program *program)
{
    const struct ph_text *all = &program->options->warnings;
    for (size_t at = 0; at < all->length; at += strlen(all->data + at) + 1) {
        struct ph_text shown = PH_TEXT_INIT;
        ph_text_printable(&shown, all->data + at, strlen(all->data + at));
        if (program->log)
            ph_node_log_say(program->log, PH_LOG_WARNING, "%s", all->data + at);
        else
            fprintf(stderr, "prochub: warning: %s\n", shown.data);
        ph_text_fini(&shown);
    }
}

static int create_node(struct ph_program *program, struct ph_error *error)
{
    const struct ph_settings *settings = &program->options->settings;
    const char *workers = ph_settings_get(settings, PH_SETTING_WORKERS);
    uint64_t count = 0;
    if (workers && !ph_parse_uint(workers, 64, &count))
        count = 0;
    struct ph_node_config config = {
        .name = ph_settings_get(settings, PH_SETTING_NAME),
        .sole_parent = !program->options->demo && !program->signals.adopts,
        .keeper_path = ph_settings_get(settings, PH_SETTING_KEEPER),
        .modules_dir = ph_settings_get(settings, PH_SETTING_MODULES),
        .state_dir = ph_settings_get(settings, PH_SETTING_STATE),
        .state_copy = ph_settings_get(settings, PH_SETTING_STATE_COPY),
        .workers = (unsigned)count,
        .heartbeat_ms = ph_settings_ms(settings, PH_SETTING_HEARTBEAT),
        .dead_after_ms = ph_settings_ms(settings, PH_SETTING_DEAD_AFTER),
        .lease_ms = ph_settings_ms(settings, PH_SETTING_LEASE),
        .labels = ph_settings_get(settings, PH_SETTING_LABEL),
        .weight = ph_settings_ms(settings, PH_SETTING_WEIGHT),
        .trace = program->log ? ph_node_log_record : NULL,
        .trace_arg = program->log,
    };
    int rc = ph_settings_check(settings, error);
    if (rc < 0)
        return rc;
    return ph_node_create(&config, &program->node, error);
}

/* The hubs that no configuration creates, as --hub describes them; NULL after the last one. */
static const char *first_hub(const struct ph_program *program, size_t index)
{
    const struct ph_options *options = program->options;
    if (index < options->hub_count)
        return options->hubs[index];
    return index == 0 && !program->config_creates_hubs ? "default" : NULL;
}

/* The runtime directory of a login session goes with its last process. */
static void on_move(void *arg, const char *endpoint)
{
    struct ph_program *program = arg;
    ph_node_log_say(program->log, PH_LOG_WARNING,
                    "the directory of the control socket is gone: it is now %s", endpoint);
}

/* Gives all sessions the commands that need a configuration: `config`, `reload`, `diff`. */
static void share_configuration(struct ph_program *program)
{
    struct ph_options *options = program->options;
    struct ph_session_place *place = ph_frontend_place(program->node);
    program->lines = ph_configuration_create(ph_settings_get(&options->settings, PH_SETTING_STATE));
    if (program->config)
        ph_configuration_set_file(program->lines, options->config);
    place->settings = &options->settings;
    place->lines = program->lines;
    place->reload = options->mode == PH_MODE_NODE ? ph_config_on_reload : NULL;
    place->shutdown = ph_program_on_shutdown;
    place->reload_arg = place->arg = program;
}

static int start_links(struct ph_program *program, struct ph_error *error)
{
    const struct ph_settings *settings = &program->options->settings;
    const struct ph_listen_options options = {
        .listen = ph_settings_get(settings, PH_SETTING_LISTEN),
        .join = ph_settings_get(settings, PH_SETTING_JOIN),
        .keys = ph_settings_get(settings, PH_SETTING_KEYS),
        .advertise = ph_settings_get(settings, PH_SETTING_ADVERTISE),
        .cluster = ph_settings_get(settings, PH_SETTING_CLUSTER),
        .beacon = ph_settings_get(settings, PH_SETTING_BEACON),
    };
    return options.listen ? ph_node_listen(program->node, &options, error) : 0;
}

static int open_control(struct ph_program *program, struct ph_error *error)
{
    const struct ph_settings *settings = &program->options->settings;
    const struct ph_control_options options = {
        .endpoint = ph_settings_get(settings, PH_SETTING_CONTROL),
        .group = ph_settings_get(settings, PH_SETTING_CONTROL_GROUP),
        .readers = ph_settings_get(settings, PH_SETTING_READERS),
        .shutdown = ph_program_on_shutdown,
        .moved = on_move,
        .arg = program,
    };
    bool wanted = options.endpoint ? strcmp(options.endpoint, "none") != 0
                                   : program->options->mode == PH_MODE_NODE;
    if (wanted)
        return ph_frontend_open_control(program->node, &options, error);
    return ph_settings_set(&program->options->settings, "control", "none", "default", error);
}

/* The port of the metrics comes first: if it is taken, no other node has seen this one yet. */
static int open_ports(struct ph_program *program, struct ph_error *error)
{
    const char *metrics = ph_settings_get(&program->options->settings, PH_SETTING_METRICS);
    share_configuration(program);
    int rc = metrics ? ph_node_metrics(program->node, metrics, error) : 0;
    return rc ? rc : start_links(program, error);
}

/* The control socket is there before the children of a journal, which may call it. It is served
 * last, so that its clients find the hubs. Returns an exit code. */
static int open_hubs(void *arg)
{
    struct ph_program *program = arg;
    struct ph_error error = {0};
    const char *hub;
    int rc = open_control(program, &error);
    for (size_t i = 0; rc == 0 && (hub = first_hub(program, i)); i++)
        rc = ph_setup_hub(program->node, program->lines, hub, &error);
    if (rc == 0 && program->options->demo)
        rc = ph_demo_start(program, &error);
    if (rc == 0) {
        ph_setup_defaults(&program->options->settings, program->node);
        rc = ph_frontend_serve_control(program->node, &error);
    }
    return rc < 0 ? ph_program_fail(program, &error) : 0;
}

static int open_configured(struct ph_program *program)
{
    struct ph_first_hubs hubs = {.create = open_hubs, .arg = program};
    const char *hub;
    for (size_t i = 0; (hub = first_hub(program, i)); i++)
        (void)!ph_ids_add(&hubs.names, hub, strcspn(hub, ":")); /* open_hubs refuses a bad name */
    int code = ph_config_first(program, &hubs);
    ph_ids_fini(&hubs.names);
    return code;
}

static int start_node(struct ph_program *program)
{
    struct ph_error error = {0};
    open_log(program);
    if (program->options->mode == PH_MODE_NODE)
        warn_of_options(program);
    if (!ph_predecessor_await(program))
        return code_of(ph_program_signal(program));
    int rc = create_node(program, &error);
    raise_descriptors(); /* not before: children of a configuration get the limit of before */
    if (rc == 0)
        rc = open_ports(program, &error);
    if (rc < 0)
        return ph_program_fail(program, &error);
    return program->config ? open_configured(program) : open_hubs(program);
}

static void end_node(struct ph_program *program)
{
    struct ph_error uncopied = {0};
    struct ph_text losses = PH_TEXT_INIT;
    if (program->node)
        ph_frontend_await_logs(program->node, &losses);
    ph_node_end(program->node, &uncopied);
    program->node = NULL;
    if (!program->log && (uncopied.code || losses.length)) /* the console had the terminal */
        program->log = ph_node_log_create(&program->options->settings, false, program->waiter);
    for (size_t at = 0; at < losses.length; at += strlen(losses.data + at) + 1)
        ph_node_log_say(program->log, PH_LOG_WARNING, "%s", losses.data + at);
    ph_text_fini(&losses);
    if (uncopied.code)
        ph_node_log_say(program->log, PH_LOG_ERROR,
                        "the copy of a journal may lack the last changes: %s", uncopied.text);
}

static void stop_node(struct ph_program *program)
{
    if (program->node)
        ph_frontend_note_end(program->node);
    ph_reloads_end(&program->reloads);
    ph_demo_stop(program);
    int rc = program->node && program->lines
                 ? ph_configuration_save_ended(program->lines, program->node)
                 : 0;
    if (rc < 0 && program->log)
        ph_node_log_say(program->log, PH_LOG_WARNING,
                        "the list of stopped children cannot be saved: %s", ph_error_text(rc));
    end_node(program);
}

static void close_log(struct ph_program *program)
{
    if (program->log)
        ph_node_log_flush(program->log);
    const char *name = ph_settings_get(&program->options->settings, PH_SETTING_NAME);
    if (program->said_end && name) /* the default is known once the hubs are open */
        ph_node_log_say(program->log, PH_LOG_NOTICE, "node %s has ended", name);
    replace_log(program, NULL);
}

static void say_ready(struct ph_program *program)
{
    struct ph_text line = PH_TEXT_INIT;
    const char *links = ph_node_endpoint(program->node, PH_PORT_LINKS);
    const char *control = ph_node_endpoint(program->node, PH_PORT_CONTROL);
    const char *metrics = ph_node_endpoint(program->node, PH_PORT_METRICS);
    ph_text_printf(&line, "node %s is ready, ", ph_node_name(program->node));
    if (links)
        ph_text_printf(&line, "listen %s, ", links);
    if (metrics)
        ph_text_printf(&line, "metrics %s, ", metrics);
    ph_text_printf(&line, "control %s, pid %d", control ? control : "none", (int)getpid());
    ph_program_note(program, PH_LOG_NOTICE, line.data);
    ph_text_fini(&line);
    const char *config = program->options->config;
    ph_node_log_say(program->log, PH_LOG_NOTICE, "node %s has started%s%s",
                    ph_node_name(program->node), config ? " with the configuration " : "",
                    config ? config : "");
}

/* A hub that a command has created does not return by itself, although its journal is there. The
 * line that brings it back may end the default hub, unless that gets a line, too. */
static void say_missing_hubs(struct ph_program *program)
{
    bool implied = !program->options->hub_count && !program->config_creates_hubs;
    const char *state = ph_settings_get(&program->options->settings, PH_SETTING_STATE);
    DIR *directory = state ? opendir(state) : NULL;
    for (struct dirent *file; directory && (file = readdir(directory));) {
        const char *ending = strrchr(file->d_name, '.'), *name = file->d_name + strlen("hub-");
        if (strncmp(file->d_name, "hub-", strlen("hub-")) != 0 || !ending ||
            strcmp(ending, ".journal") != 0)
            continue;
        char *missing = ph_copy_text(name, (size_t)(ending - name));
        struct ph_hub *hub = ph_hub_get(program->node, missing);
        if (!hub && ph_configuration_creates_hub(program->lines, missing))
            ph_node_log_say(
                program->log, PH_LOG_WARNING,
                "hub %s does not run here: mend its `hub create` in the configuration, and reload",
                missing);
        else if (!hub)
            ph_node_log_say(
                program->log, PH_LOG_WARNING,
                "hub %s does not run here: add `hub create %s` at the end of the configuration%s, "
                "or remove %s/%s",
                missing, missing, implied ? " and `hub create default` at its top" : "", state,
                file->d_name);
        ph_hub_put(hub);
        ph_free(missing);
    }
    if (directory)
        closedir(directory);
}

/* The descendants of a child are found there. */
static void check_proc(struct ph_program *program)
{
    char pid[16] = "";
    if (readlink("/proc/self", pid, sizeof pid - 1) < 0 || strtol(pid, NULL, 10) != getpid())
        ph_node_log_say(
            program->log, PH_LOG_WARNING,
            "/proc is missing, or that of another pid namespace: mount it, or processes "
            "that a child has started may outlive it");
}

/* Acquire: pairs with whoever set the flag and woke main. */
static bool is_told_to_end(struct ph_program *program)
{
    return ph_program_signal(program) ||
           atomic_load_explicit(&program->shutdown, memory_order_acquire);
}

static void say_end(struct ph_program *program)
{
    int signal_number = ph_program_signal(program);
    program->said_end = true;
    ph_node_log_say(program->log, PH_LOG_NOTICE, "node %s ends: %s", ph_node_name(program->node),
                    signal_number ? strsignal(signal_number) : "it was asked to");
}

static void serve(struct ph_program *program)
{
    check_proc(program);
    say_missing_hubs(program);
    say_ready(program);
    program->service = ph_service_start(program->node);
    while (!is_told_to_end(program)) {
        if (ph_config_serve(program))
            continue;
        uint64_t retry_ms = ph_config_tick(program), log_ms = ph_node_log_tick(program->log);
        int rc = ph_waiter_sleep(program->waiter, retry_ms < log_ms ? retry_ms : log_ms);
        (void)rc; /* whatever woke us, the flags say why */
    }
    ph_service_stop(program->service);
    program->service = NULL;
    say_end(program);
}

/* Its children need their time to stop as much as those of a node that was ready. */
static void end_unready(struct ph_program *program)
{
    ph_service_stop_unready(program->node);
    say_end(program);
}

/* ---- The two ways to be used ----------------------------------------------------------------- */

static int run_scripts(struct ph_program *program)
{
    struct ph_error error = {0};
    struct ph_client *client;
    int rc = ph_program_open_client(program, &client, &error);
    if (rc < 0)
        return ph_program_fail(program, &error);
    int first = ph_run_exit_code(use_hub(program, client));
    size_t count = first ? 0 : program->script_count; /* also with -k: they are for that hub */
    program->run.client = client;
    for (size_t i = 0; i < count && !program->run.exited; i++) {
        if (first && !program->options->keep_going)
            break;
        int code = run_script(program, &program->run, program->scripts[i]);
        first = first ? first : code;
    }
    client->close(client);
    if (program->run.exited)
        first = program->run.exit_code;
    return ph_program_signal(program) ? code_of(ph_program_signal(program)) : first;
}

static int open_for_console(void *arg, struct ph_client **client, struct ph_error *error)
{
    return ph_program_open_client(arg, client, error);
}

static bool add_children(void *arg, struct ph_hub *hub)
{
    uint64_t *children = arg;
    struct ph_status status;
    ph_status(hub, &status);
    *children += status.local;
    return true;
}

/* What ends when the operator leaves the console: the children of all hubs of this process. */
static uint64_t own_children(void *arg)
{
    struct ph_program *program = arg;
    uint64_t children = 0;
    ph_node_each_hub(program->node, add_children, &children);
    return children;
}

/* Before the console takes the terminal and the signals: an error stays on the screen, and Ctrl-C
 * ends the wait for a node that does not answer. */
static int try_client(struct ph_program *program, const char *hub)
{
    struct ph_error error = {0};
    struct ph_client *client;
    if (ph_program_open_client(program, &client, &error) < 0)
        return ph_program_fail(program, &error);
    int code = hub && *hub ? ph_run_exit_code(use_hub(program, client)) : 0;
    client->close(client);
    return code;
}

static int run_console(struct ph_program *program)
{
    struct ph_console_options options = program->options->console;
    if (program->options->mode == PH_MODE_EMBEDDED && !program->demo)
        options.own_children = own_children;
    if (program->options->mode == PH_MODE_ATTACH && program->options->hub_count)
        options.hub = program->options->hubs[0];
    int code = try_client(program, options.hub);
    ph_signals_stop(&program->signals); /* they are the console's now */
    if (ph_program_signal(program))
        code = code_of(ph_program_signal(program));
    else if (code == 0)
        code = ph_console_run(open_for_console, program, &options);
    ph_signals_start(&program->signals, on_signal, program);
    return code;
}

static int run_node(struct ph_program *program)
{
    program->output.serves = true;
    int code = start_node(program);
    if (code) /* a node ends in order also while a line of its configuration waits */
        return is_told_to_end(program) ? 0 : code;
    program->output.scripted = true;
    code = program->script_count ? run_scripts(program) : 0;
    program->output.scripted = false;
    if (code == 0 || (program->options->keep_going && !program->run.exited))
        serve(program);
    bool cut_short = is_told_to_end(program) && code == ph_run_exit_code(PH_ECANCELED);
    return ph_program_signal(program) || cut_short ? 0 : code;
}

/* Not after `shutdown`, which has done so, or a signal, which the console tells by its code. */
static void await_unwaited(struct ph_program *program, int code)
{
    if (program->node && !is_told_to_end(program) && !(program->console && code > code_of(0)))
        ph_unwaited_await_node(program->node, program->patience);
}

static int act(struct ph_program *program)
{
    enum ph_mode mode = program->options->mode;
    if (mode == PH_MODE_NODE) {
        int code = run_node(program);
        if (program->node && !program->said_end && is_told_to_end(program))
            end_unready(program);
        return code;
    }
    int code = mode == PH_MODE_ATTACH ? find_endpoint(program) : start_node(program);
    if (!program->console)
        return code ? code : run_scripts(program);
    code = code ? code : run_console(program);
    /* Acquire: pairs with the release in ph_program_on_shutdown. */
    return atomic_load_explicit(&program->shutdown, memory_order_acquire) ? 0 : code;
}

static void init(struct ph_program *program, struct ph_options *options)
{
    bool terminal = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO);
    bool has_script = options->script || options->command_count || options->check;
    enum ph_form form = options->form_given     ? options->form
                        : isatty(STDOUT_FILENO) ? PH_FORM_TABLE
                                                : PH_FORM_TSV;
    *program = (struct ph_program){
        .options = options,
        .scripts = ph_alloc((options->command_count + 1) * sizeof *program->scripts),
        .console = terminal && !has_script && options->mode != PH_MODE_NODE,
        .waiter = ph_waiter_create(),
        .patience = ph_waiter_create(),
        .thread = pthread_self(),
    };
    pthread_mutex_init(&program->lock, NULL);
    if (program->console)
        ph_signals_block_for_console();
    else if (options->mode != PH_MODE_ATTACH && isatty(STDIN_FILENO) && isatty(STDOUT_FILENO))
        ph_signals_block_suspend();
    ph_signals_init(&program->signals, options->mode == PH_MODE_ATTACH);
    ph_reloads_init(&program->reloads);
    ph_output_init(&program->output);
    program->write_note = program->output.sink.note;
    ph_run_init(&program->run, NULL, &program->output.sink, form, options->keep_going);
    program->run.caret = isatty(STDERR_FILENO);
}

static void fini(struct ph_program *program)
{
    for (size_t i = 0; i < program->script_count; i++)
        ph_script_destroy(program->scripts[i]);
    ph_script_destroy(program->config);
    ph_configuration_destroy(program->lines);
    ph_free(program->scripts);
    ph_run_fini(&program->run);
    ph_text_fini(&program->endpoint);
    ph_waiter_destroy(program->waiter);
    ph_waiter_destroy(program->patience);
    ph_reloads_fini(&program->reloads);
    pthread_mutex_destroy(&program->lock);
}

/* A node has to end in order. A client goes on without the thread, since it may be about to stop
 * the child that has used the threads up. */
static int start_signals(struct ph_program *program)
{
    struct ph_error error;
    int rc = ph_signals_start(&program->signals, on_signal, program);
    if (rc == 0 || program->options->mode == PH_MODE_ATTACH || program->options->check)
        return 0;
    ph_error_set(&error, rc, "cannot start a thread: %s%s", ph_error_text(rc), ph_limit_cure(rc));
    return ph_program_fail(program, &error);
}

int ph_program_main(struct ph_options *options)
{
    struct ph_program program;
    init(&program, options);
    if (options->mode == PH_MODE_NODE && !options->check)
        open_log(&program);
    else
        warn_of_options(&program);
    int code = start_signals(&program);
    if (code == 0)
        code = read_scripts(&program);
    if (code == 0 && options->mode != PH_MODE_ATTACH)
        code = read_setup(&program);
    if (code == 0 && !options->check)
        code = act(&program);
    else if (code == 0 && options->verb) /* -n may have been meant for the command */
        fputs("prochub: checked only: -n is --check, which runs nothing\n", stderr);
    await_unwaited(&program, code);
    stop_node(&program);
    close_log(&program);
    ph_signals_stop(&program.signals);
    fini(&program);
    return code;
}
