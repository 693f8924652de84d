#include "tests/lib/canned.h"

#include <fnmatch.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

#include "ipc/control/frame.h"

static const char *source_path(const char *folder, const char *name, char path[512])
{
    const char *root = getenv("PH_SOURCE_DIR");
    snprintf(path, 512, "%s/tests/%s/%s.txt", root ? root : ".", folder, name);
    return path;
}

static void put_frame(struct ph_text *out, enum ph_frame_type type, const void *bytes,
                      size_t length)
{
    size_t start = ph_frame_begin(out, type);
    ph_text_append(out, bytes, length);
    ph_frame_end(out, start);
}

/* The status is always the same one, which the console takes for no news. */
static int answer(int fd, const struct ph_statement *statement)
{
    struct ph_text command = PH_TEXT_INIT, rows = PH_TEXT_INIT, frames = PH_TEXT_INIT;
    for (size_t i = 0; i < statement->count; i++)
        ph_text_printf(&command, "%s%s", i ? " " : "", statement->words[i].text);
    canned_answer(command.data, &rows);
    put_frame(&frames, PH_FRAME_OUTPUT, ph_text_str(&rows), rows.length);
    put_frame(&frames, PH_FRAME_EXIT, (char[PH_FRAME_EXIT_BYTES]){0}, PH_FRAME_EXIT_BYTES);
    int rc = ph_frame_write(fd, frames.data, frames.length);
    ph_text_fini(&command);
    ph_text_fini(&rows);
    ph_text_fini(&frames);
    return rc;
}

static _Noreturn void serve_connection(int fd)
{
    char head[PH_FRAME_HEADER], body[PH_FRAME_DATA_MAX];
    struct ph_frame_run run;
    while (recv(fd, head, sizeof head, MSG_WAITALL) == sizeof head) {
        size_t length = ph_frame_length(head, sizeof head) - sizeof head;
        if (length > sizeof body || head[4] != PH_FRAME_RUN ||
            recv(fd, body, length, MSG_WAITALL) != (ssize_t)length ||
            ph_frame_read_run(body, length, &run) || answer(fd, &run.statement))
            break;
        ph_frame_run_fini(&run);
    }
    _exit(0);
}

void canned_answer(const char *command, struct ph_text *rows)
{
    char path[512];
    struct ph_text file = PH_TEXT_INIT, bare = PH_TEXT_INIT;
    bool found = false;
    assert_true(read_whole(source_path("data", "console", path), &file));
    for (; *command; command++)
        ph_text_append(&bare, command, *command != '\'');
    for (char *rest = file.data, *line; (line = strsep(&rest, "\n")) && !(found && *line != '{');) {
        if (found)
            ph_text_printf(rows, "%s\n", line);
        else
            found = *line == '>' && fnmatch(line + 2, ph_text_str(&bare), 0) == 0;
    }
    ph_text_fini(&file);
    ph_text_fini(&bare);
}

pid_t canned_serve(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int listener = socket(AF_UNIX, SOCK_STREAM, 0);
    snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
    assert_int_equal(bind(listener, (const struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(listener, 16), 0);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid) {
        close(listener);
        return pid;
    }
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    signal(SIGCHLD, SIG_IGN);
    for (int fd; (fd = accept(listener, NULL, NULL)) >= 0; close(fd))
        if (fork() == 0)
            serve_connection(fd);
    _exit(1);
}

bool read_whole(const char *path, struct ph_text *out)
{
    char bytes[4096];
    FILE *file = fopen(path, "r");
    if (!file)
        return false;
    for (size_t count; (count = fread(bytes, 1, sizeof bytes, file));)
        ph_text_append(out, bytes, count);
    fclose(file);
    return true;
}

bool golden_matches(const char *name, const char *screen)
{
    char path[512];
    struct ph_text golden = PH_TEXT_INIT;
    bool same = read_whole(source_path("golden", name, path), &golden) &&
                strcmp(ph_text_str(&golden), screen) == 0;
    ph_text_fini(&golden);
    return same;
}

void golden_assert(const char *name, const char *screen)
{
    char path[512];
    FILE *file = getenv("GENERATE") ? fopen(source_path("golden", name, path), "w") : NULL;
    if (file) {
        fputs(screen, file);
        fclose(file);
    }
    if (golden_matches(name, screen))
        return;
    fputs(screen, stderr);
    fail_msg("this screen is not tests/golden/%s.txt", name);
}
