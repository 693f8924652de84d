/* Finds the files of `source`, reads them, and checks them before the script runs (include.h). */
#include "ipc/command/include.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "ipc/command/matched_files.h"
#include "ipc/language/encoding.h"

enum { READ_BYTES = 65536, CANCEL_MS = 100 };

/* ---- Finding -------------------------------------------------------------------------------- */

static int add(struct ph_includes *includes, const char *path)
{
    if (includes->count == PH_INCLUDES_MAX)
        return PH_ELIMIT;
    includes->paths = ph_realloc(includes->paths, (includes->count + 1) * sizeof *includes->paths);
    includes->paths[includes->count++] = ph_copy_text(path, strlen(path));
    return 0;
}

/* The length up to the first glob character that does not come from quotes or a variable. */
static size_t plain_length(const struct ph_word *path)
{
    for (size_t i = 0; i < path->length && !path->quoted; i++) {
        bool literal = path->literal_end && i >= path->literal && i < path->literal_end;
        if (!literal && strchr("*?[", path->text[i]))
            return i;
    }
    return path->length;
}

/* Appends text to a pattern for glob(3), and escapes literal text. */
static void put_pattern(struct ph_text *out, const char *text, size_t length, bool literal)
{
    for (size_t i = 0; i < length; i++) {
        if (literal && strchr("*?[\\", text[i]))
            ph_text_put(out, "\\");
        ph_text_append(out, text + i, 1);
    }
}

/* For glob(3): does the error end the search? It may meet directories of other users. */
static int is_fault(const char *directory, int error)
{
    (void)directory;
    return error != EACCES && error != ENOENT && error != ENOTDIR;
}

/* The directory that the glob names in full may have matches, so it has to be readable. */
static int check_top(struct ph_text directory, const struct ph_word *path)
{
    struct ph_text top = PH_TEXT_INIT;
    const char *slash = memrchr(path->text, '/', plain_length(path));
    ph_text_printf(&top, "%s%.*s.", ph_text_str(&directory),
                   slash ? (int)(slash - path->text) + 1 : 0, path->text);
    int rc = faccessat(AT_FDCWD, top.data, R_OK, AT_EACCESS) < 0 && errno == EACCES ? -EACCES : 0;
    ph_text_fini(&top);
    return rc;
}

/* Adds the matching files in `directory` in the order of their names. `directory` is "" or ends
 * with a slash. `missed` as in ph_matched_files_update. */
static int match(struct ph_includes *includes, struct ph_text directory, const struct ph_word *path,
                 struct ph_text *missed)
{
    struct ph_text pattern = PH_TEXT_INIT;
    size_t from = path->literal_end ? path->literal : path->length;
    size_t to = path->literal_end ? path->literal_end : path->length;
    size_t before = includes->count;
    glob_t found = {0};
    int rc = 0;
    put_pattern(&pattern, ph_text_str(&directory), directory.length, true);
    put_pattern(&pattern, path->text, from, false);
    put_pattern(&pattern, path->text + from, to - from, true);
    put_pattern(&pattern, path->text + to, path->length - to, false);
    int result = glob(ph_text_str(&pattern), GLOB_MARK, is_fault, &found);
    if (result != 0 && result != GLOB_NOMATCH)
        rc = errno ? -errno : -EIO;
    for (size_t i = 0; result == 0 && i < found.gl_pathc && rc == 0; i++) {
        const char *name = found.gl_pathv[i];
        bool directory_too = name[strlen(name) - 1] == '/';
        rc = directory_too ? 0 : add(includes, name);
    }
    size_t count = includes->count - before;
    if (rc == 0 && includes->matched)
        rc = ph_matched_files_update(includes->matched, pattern.data,
                                     count ? includes->paths + before : NULL, count, missed);
    globfree(&found);
    ph_text_fini(&pattern);
    return rc;
}

static int match_beside_or_here(struct ph_includes *includes, struct ph_text beside,
                                const struct ph_word *path, struct ph_text *missed)
{
    size_t before = includes->count;
    int rc = check_top(beside, path);
    if (rc == 0)
        rc = match(includes, beside, path, missed);
    if (rc == 0 && beside.length && includes->count == before)
        rc = match(includes, PH_TEXT_INIT, path, missed);
    return rc;
}

int ph_includes_find(struct ph_includes *includes, const char *script, const struct ph_word *path,
                     struct ph_script_error *error)
{
    const char *slash = strrchr(script, '/');
    struct ph_text beside = PH_TEXT_INIT, missed = PH_TEXT_INIT;
    int rc = 0;
    if (slash && path->text[0] != '/')
        ph_text_append(&beside, script, (size_t)(slash - script) + 1);
    if (plain_length(path) < path->length) {
        rc = match_beside_or_here(includes, beside, path, &missed);
    } else {
        ph_text_put(&beside, path->text);
        bool absent = access(beside.data, F_OK) < 0 && (errno == ENOENT || errno == ENOTDIR);
        rc = add(includes, absent ? path->text : beside.data);
    }
    struct ph_shown name =
        missed.length ? ph_shown(missed.data, missed.length) : ph_word_shown(path);
    const char *cure =
        missed.length ? "; it was matched before: let the node search its directory" : "";
    ph_text_fini(&beside);
    ph_text_fini(&missed);
    if (rc == PH_ELIMIT)
        return ph_word_refuse(path, error, rc, "%s: more than %d files", name.text,
                              PH_INCLUDES_MAX);
    return rc ? ph_word_refuse(path, error, rc, "%s: %s%s", name.text, ph_error_text(rc), cure) : 0;
}

void ph_includes_fini(struct ph_includes *includes)
{
    for (size_t i = 0; i < includes->count; i++)
        ph_free(includes->paths[i]);
    ph_free(includes->paths);
    *includes = (struct ph_includes){0};
}

/* ---- Reading -------------------------------------------------------------------------------- */

/* Polls first, because a named pipe that has had no writer yet reads as empty. */
static int read_all(int fd, const atomic_bool *canceled, struct ph_text *text)
{
    char bytes[READ_BYTES];
    for (;;) {
        if (canceled && atomic_load_explicit(canceled, memory_order_relaxed))
            return PH_ECANCELED;
        if (poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, CANCEL_MS) < 1)
            continue;
        ssize_t got = read(fd, bytes, sizeof bytes);
        if (got == 0)
            return 0;
        if (got < 0 && (errno == EINTR || errno == EAGAIN))
            continue;
        if (got < 0)
            return -errno;
        if (text->length + (size_t)got > PH_SCRIPT_BYTES_MAX)
            return -EFBIG;
        ph_text_append(text, bytes, (size_t)got);
    }
}

bool ph_include_is_stream(const char *path)
{
    struct stat file, null;
    if (stat(path, &file) < 0)
        return false;
    if (S_ISCHR(file.st_mode))
        return stat("/dev/null", &null) < 0 || file.st_rdev != null.st_rdev;
    return S_ISFIFO(file.st_mode) || S_ISSOCK(file.st_mode);
}

int ph_include_read(const char *path, const atomic_bool *canceled, struct ph_text *text)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | (ph_include_is_stream(path) ? O_NONBLOCK : 0));
    if (fd < 0)
        return -errno;
    int rc = read_all(fd, canceled, text);
    close(fd);
    return rc;
}

/* ---- Checking ------------------------------------------------------------------------------- */

/* Adds the files of all `source` statements in the script. */
static int collect(struct ph_includes *includes, const struct ph_script *script,
                   struct ph_script_error *error)
{
    int rc = 0;
    for (size_t i = 0; i < ph_script_count(script) && rc == 0; i++) {
        const struct ph_statement *line = ph_script_at(script, i);
        if (line->tolerated || line->count != 2 || line->words[1].variable ||
            !ph_word_is(&line->words[0], "source"))
            continue;
        rc = ph_includes_find(includes, ph_script_name(script), &line->words[1], error);
        if (rc != PH_ELIMIT)
            rc = 0; /* as a file that cannot be read, it fails when its statement runs */
    }
    return rc;
}

/* Reads and parses a file. NULL without an error: it does not exist, or can only be read once, like
 * a pipe. */
static int parse(const char *path, struct ph_script **script, struct ph_script_error *error)
{
    struct stat file;
    struct ph_text bytes = PH_TEXT_INIT, memory = PH_TEXT_INIT;
    struct ph_encoded text;
    *script = NULL;
    if (stat(path, &file) < 0 || !S_ISREG(file.st_mode) ||
        ph_include_read(path, NULL, &bytes) < 0) {
        ph_text_fini(&bytes);
        return 0;
    }
    int rc = ph_script_decode((struct ph_encoded){ph_text_str(&bytes), bytes.length}, &memory,
                              &text, error);
    if (rc == 0)
        rc = ph_script_parse(path, text.text, text.length, script, error);
    ph_text_fini(&bytes);
    ph_text_fini(&memory);
    return rc;
}

static bool is_among(const struct ph_includes *includes, size_t count, const char *path)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(includes->paths[i], path) == 0)
            return true;
    }
    return false;
}

int ph_includes_check(const struct ph_script *script, ph_script_check_fn check,
                      struct ph_text *file, struct ph_script_error *error)
{
    struct ph_includes includes = {0};
    int rc = collect(&includes, script, error);
    /* The list grows in this loop: each file adds the ones that it sources. */
    for (size_t i = 0; i < includes.count && rc == 0; i++) {
        struct ph_script *sourced;
        if (is_among(&includes, i, includes.paths[i]))
            continue;
        rc = parse(includes.paths[i], &sourced, error);
        if (rc == 0 && sourced)
            rc = check(sourced, error);
        if (rc == 0 && sourced)
            rc = collect(&includes, sourced, error);
        ph_script_destroy(sourced);
        if (rc)
            ph_text_put(file, includes.paths[i]);
    }
    ph_includes_fini(&includes);
    return rc;
}

/* ---- Exits ---------------------------------------------------------------------------------- */

/* Looks at the statement alone. The files that it sources are added, for the caller to look at. */
static bool may_exit_itself(const struct ph_script *script, const struct ph_statement *line,
                            struct ph_includes *includes)
{
    struct ph_script_error error;
    size_t first = includes->count;
    if (line->count != 2 || !ph_word_is(&line->words[0], "source"))
        return ph_word_is(&line->words[0], "exit");
    if (line->words[1].variable ||
        ph_includes_find(includes, ph_script_name(script), &line->words[1], &error) < 0)
        return true;
    for (size_t i = first; i < includes->count; i++) {
        /* A missing file may be written by an earlier line. After `try` it is just optional. */
        if (access(includes->paths[i], F_OK) < 0 ? !line->tolerated
                                                 : ph_include_is_stream(includes->paths[i]))
            return true;
    }
    return false;
}

/* `includes` has the files that were found to have no `exit`, so that each is read once. */
static bool may_exit(const struct ph_script *script, const struct ph_statement *line,
                     struct ph_includes *includes)
{
    size_t first = includes->count;
    bool may = may_exit_itself(script, line, includes);
    for (size_t i = first; i < includes->count && !may; i++) {
        struct ph_script *sourced = NULL;
        struct ph_script_error error;
        if (is_among(includes, i, includes->paths[i]) ||
            parse(includes->paths[i], &sourced, &error))
            continue;
        for (size_t at = 0; sourced && at < ph_script_count(sourced) && !may; at++)
            may = may_exit_itself(sourced, ph_script_at(sourced, at), includes);
        ph_script_destroy(sourced);
    }
    return may;
}

size_t ph_script_before_exit(const struct ph_script *script)
{
    struct ph_includes includes = {0};
    size_t count = 0;
    while (count < ph_script_count(script) &&
           !may_exit(script, ph_script_at(script, count), &includes))
        count++;
    ph_includes_fini(&includes);
    return count;
}
