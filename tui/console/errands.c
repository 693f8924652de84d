#include "tui/console/errands.h"

#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "engine/base/proctree.h"
#include "engine/base/thread.h"
#include "ipc/language/home.h"

static void say(struct ph_errands *errands, bool bad, const char *what, const char *how)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_printf(&text, "%s: %s", what, how);
    ph_screen_say(errands->screen, bad, text.data);
    ph_text_fini(&text);
}

/* ---- Files ---------------------------------------------------------------------------------- */

/* `path` becomes that of the file. */
static FILE *create(struct ph_errands *errands, const char *name, struct ph_text *path)
{
    ph_text_clear(path);
    ph_text_put(path, strncmp(name, "~/", 2) == 0 && ph_home_directory(path) ? name + 1 : name);
    FILE *file = fopen(ph_text_str(path), "wxe");
    if (!file)
        say(errands, true, name, strerrordesc_np(errno));
    return file;
}

/* Returns false if the file is incomplete. */
static bool close_file(struct ph_errands *errands, FILE *file, const char *what)
{
    bool failed = ferror(file);
    failed |= fclose(file) != 0;
    say(errands, failed, what, failed ? "the file could not be written" : "written");
    return !failed;
}

static void put_screen(struct ph_screen *screen, FILE *file)
{
    struct ph_text text = PH_TEXT_INIT;
    struct ph_cursor cursor;
    struct ph_grid grid;
    ph_grid_init(&grid, screen->rows, screen->cols, screen->model.ascii);
    ph_screen_draw(screen, &grid, &cursor);
    ph_grid_dump(&grid, &text);
    fputs(ph_text_str(&text), file);
    ph_grid_fini(&grid);
    ph_text_fini(&text);
}

/* A file that has failed is removed, since the next try would not replace it. */
static void save_screen(struct ph_errands *errands, const char *name)
{
    struct ph_text path = PH_TEXT_INIT;
    FILE *file = create(errands, name, &path);
    if (file)
        put_screen(errands->screen, file);
    if (file && !close_file(errands, file, name))
        unlink(path.data);
    ph_text_fini(&path);
}

static void record(struct ph_errands *errands, const char *name)
{
    struct ph_text path = PH_TEXT_INIT;
    bool off = strcmp(name, "off") == 0;
    if (off != (errands->record != NULL)) {
        say(errands, true, "record",
            off ? "nothing is recorded" : "end the last one with record off");
    } else if (off) {
        (void)close_file(errands, errands->record, "record");
        errands->record = NULL;
    } else if ((errands->record = create(errands, name, &path))) {
        say(errands, false, name, "commands are recorded until record off");
    }
    ph_text_fini(&path);
}

/* ---- All rows of a page --------------------------------------------------------------------- */

/* A typed filter is part of the command, and must not bring a second one along. */
static bool is_one_command(const struct ph_text *text)
{
    struct ph_script *script;
    struct ph_script_error ignored = {0};
    if (ph_script_parse("export", ph_text_str(text), text->length, &script, &ignored) < 0)
        return false;
    bool one = ph_script_count(script) == 1;
    ph_script_destroy(script);
    return one;
}

static FILE *create_in_memory(struct ph_errands *errands)
{
    int fd = memfd_create("prochub-pager", MFD_CLOEXEC);
    if (fd < 0)
        say(errands, true, "pager", strerrordesc_np(errno));
    return fd < 0 ? NULL : fdopen(fd, "w");
}

static void export_rows(struct ph_errands *errands, const char *name)
{
    const struct ph_text *command = &errands->screen->wants.whole;
    const char *dot = strrchr(name, '.');
    enum ph_form form;
    if (errands->export || !is_one_command(command)) {
        say(errands, true, "export",
            errands->export ? "the last one is not done yet" : "the filter has an error");
        return;
    }
    errands->for_pager = errands->screen->errand == PH_ACTION_PAGER;
    errands->export = errands->for_pager ? create_in_memory(errands)
                                         : create(errands, name, &errands->export_path);
    if (!errands->export)
        return;
    say(errands, false, "export", "the rows are being fetched");
    ph_runner_start_into(errands->runner, command->data, fileno(errands->export),
                         dot && ph_form_parse(dot + 1, &form) ? form : PH_FORM_TABLE);
}

static int spawn_pager(int input, pid_t *pid)
{
    char shell[] = "/bin/sh", option[] = "-c",
         line[] = "trap : INT QUIT TERM; eval \"${PAGER:-$(command -v less || echo more)}\"";
    char *argv[] = {shell, option, line, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t signals;
    posix_spawn_file_actions_init(&files);
    posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&files, STDOUT_FILENO, STDERR_FILENO);
    posix_spawnattr_init(&attributes);
    sigemptyset(&signals);
    posix_spawnattr_setsigmask(&attributes, &signals);
    sigaddset(&signals, SIGPIPE);
    posix_spawnattr_setsigdefault(&attributes, &signals);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
    int rc = posix_spawn(pid, shell, &files, &attributes, argv, environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    return rc;
}

/* Ctrl-C and the like were meant for the pager, and must not end the console and its node. */
static void drop_signals_of_keys(void)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGQUIT);
    sigaddset(&signals, SIGTSTP);
    while (sigtimedwait(&signals, NULL, &(struct timespec){0}) > 0)
        continue;
}

static void end_pager(pid_t shell)
{
    struct ph_pids below = {0};
    ph_proctree_descendants(shell, &below);
    for (size_t i = 0; i < below.count; i++)
        kill(below.pid[i], SIGTERM);
    kill(shell, SIGTERM); /* it may have become the pager */
    ph_pids_fini(&below);
}

/* Returns its status. SIGTERM and SIGHUP end the pager, and are left pending for the console. */
static int await_pager(pid_t shell)
{
    sigset_t signals;
    int ending = 0, status = 0;
    pid_t changed;
    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, SIGTERM);
    if (!ph_signal_is_ignored(SIGHUP))
        sigaddset(&signals, SIGHUP);
    while ((changed = waitpid(shell, &status, WNOHANG | WUNTRACED)) == 0 ||
           (changed == shell && WIFSTOPPED(status))) {
        if (changed) /* Ctrl-Z stops only the pager, which would leave the console waiting */
            kill(0, SIGCONT);
        if (ending) /* repeated, since the shell may not have started it yet */
            end_pager(shell);
        int number = sigtimedwait(&signals, NULL, &(struct timespec){.tv_sec = 1});
        if (number == SIGTERM || number == SIGHUP)
            ending = number;
    }
    if (ending)
        raise(ending);
    return status;
}

static void page(struct ph_errands *errands, int input)
{
    pid_t pid;
    lseek(input, 0, SEEK_SET);
    ph_term_lend(errands->term);
    int rc = spawn_pager(input, &pid);
    int status = rc == 0 ? await_pager(pid) : 0;
    ph_term_take_back(errands->term);
    drop_signals_of_keys();
    bool failed =
        rc || (WIFEXITED(status) && (WEXITSTATUS(status) == 126 || WEXITSTATUS(status) == 127));
    say(errands, failed, "pager", failed ? "it cannot be run; see $PAGER" : "closed");
}

/* ---- The terminal --------------------------------------------------------------------------- */

/* The text is escaped, because it may be pasted into a shell. */
static void copy(struct ph_errands *errands, const char *argument)
{
    const struct ph_json *row = errands->screen->wants.row;
    const char *key = *ph_json_str(row, "text") ? "text" : ph_json_text(row, "id") ? "id" : "name";
    struct ph_text text = PH_TEXT_INIT;
    (void)argument;
    ph_text_printable(&text, ph_json_str(row, key), strlen(ph_json_str(row, key)));
    if (text.length)
        ph_term_copy(errands->term, text.data, text.length);
    say(errands, !text.length, "copy", text.length ? text.data : "no row under the cursor");
    ph_text_fini(&text);
}

static void switch_mode(struct ph_errands *errands, const char *argument)
{
    bool mouse = errands->screen->errand == PH_ACTION_MOUSE, on = !errands->mouse;
    if (*argument && !ph_parse_yes(argument, &on)) {
        say(errands, true, argument, "write on or off");
        return;
    }
    errands->mouse = mouse ? on : errands->mouse;
    (mouse ? ph_term_set_mouse : ph_term_set_sync)(errands->term, on);
    say(errands, false, mouse ? "mouse" : "sync", on ? "on" : "off");
}

void ph_errands_fini(struct ph_errands *errands)
{
    if (errands->record)
        fclose(errands->record);
    if (errands->export)
        fclose(errands->export);
    ph_text_fini(&errands->notes);
    ph_text_fini(&errands->export_path);
}

void ph_errands_do(struct ph_errands *errands)
{
    static void (*const table[PH_ACTIONS])(struct ph_errands *, const char *) = {
        [PH_ACTION_SAVE] = save_screen,   [PH_ACTION_RECORD] = record,
        [PH_ACTION_EXPORT] = export_rows, [PH_ACTION_PAGER] = export_rows,
        [PH_ACTION_COPY] = copy,          [PH_ACTION_MOUSE] = switch_mode,
        [PH_ACTION_SYNC] = switch_mode,
    };
    table[errands->screen->errand](errands, ph_text_str(&errands->screen->errand_argument));
}

bool ph_errands_finish(struct ph_errands *errands)
{
    struct ph_runner_result result;
    if (!ph_runner_take(errands->runner, &errands->notes, &result) || !result.done)
        return false;
    if (errands->for_pager && !result.code) {
        page(errands, fileno(errands->export));
        fclose(errands->export);
    } else if ((!close_file(errands, errands->export, "export") || result.code) &&
               !errands->for_pager) {
        unlink(errands->export_path.data);
    }
    if (result.code || errands->notes.length)
        say(errands, true, "export", errands->notes.length ? errands->notes.data : "it has failed");
    errands->export = NULL;
    ph_text_clear(&errands->notes);
    return true;
}

/* A command that has failed becomes a comment, so that the script runs to its end. */
bool ph_errands_record(struct ph_errands *errands, int code)
{
    if (!errands->record)
        return true;
    for (const char *line = ph_text_str(&errands->screen->command); *line; line += *line == '\n') {
        int length = (int)strcspn(line, "\n");
        fprintf(errands->record, "%s%.*s\n", code ? "# failed: " : "", length, line);
        line += length;
    }
    if (fflush(errands->record) == 0 && !ferror(errands->record))
        return true;
    fclose(errands->record);
    errands->record = NULL;
    return false;
}
