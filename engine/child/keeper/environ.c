#include "engine/child/keeper/environ.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/text.h"
#include "engine/child/keeper/program.h"

static const char *const environ_keys[] = {
    "PATH", "HOME", "USER", "LOGNAME", "SHELL", "LANG", "LANGUAGE", "TZ", "TMPDIR",
};

/* ---- The node's environment ------------------------------------------------------------------ */

static void add(struct ph_environ *all, const char *name, size_t length, const char *value)
{
    all->pairs = ph_realloc(all->pairs, (all->count + 1) * sizeof *all->pairs);
    all->pairs[all->count++] = (struct ph_pair){
        .key = ph_copy_text(name, length),
        .value = ph_copy_text(value, strlen(value)),
    };
}

static bool is_passed_on(const char *text, size_t key_length)
{
    if (strncmp(text, "LC_", 3) == 0)
        return true;
    for (size_t i = 0; i < PH_COUNT_OF(environ_keys); i++) {
        if (strlen(environ_keys[i]) == key_length && memcmp(environ_keys[i], text, key_length) == 0)
            return true;
    }
    return false;
}

void ph_environ_init(struct ph_environ *base)
{
    *base = (struct ph_environ){0};
    for (char **text = environ; text && *text; text++) {
        const char *equals = strchr(*text, '=');
        if (equals && is_passed_on(*text, (size_t)(equals - *text)))
            add(base, *text, (size_t)(equals - *text), equals + 1);
    }
}

struct ph_environ ph_environ_copy(const struct ph_environ *all)
{
    struct ph_environ copy = {0};
    for (size_t i = 0; i < all->count; i++)
        add(&copy, all->pairs[i].key, strlen(all->pairs[i].key), all->pairs[i].value);
    return copy;
}

void ph_environ_fini(struct ph_environ *all)
{
    for (size_t i = 0; i < all->count; i++) {
        ph_free(all->pairs[i].key);
        ph_free(all->pairs[i].value);
    }
    ph_free(all->pairs);
}

/* By name, and those of one name in the order of their list. */
static int compare_pairs(const void *a, const void *b)
{
    const struct ph_pair *left = *(struct ph_pair *const *)a, *right = *(struct ph_pair *const *)b;
    int order = strcmp(left->key, right->key);
    return order ? order : (left > right) - (left < right);
}

static void close_gaps(struct ph_environ *all)
{
    size_t kept = 0;
    for (size_t i = 0; i < all->count; i++)
        if (all->pairs[i].key)
            all->pairs[kept++] = all->pairs[i];
    all->count = kept;
    all->pairs = ph_realloc(all->pairs, kept * sizeof *all->pairs);
}

/* Each variable from `added` on gives its value to the first one of its name. They are sorted once,
 * because a search for each would take quadratic time. */
static void merge(struct ph_environ *all, size_t added)
{
    if (added == all->count)
        return;
    struct ph_pair **sorted = ph_alloc(all->count * sizeof *sorted);
    for (size_t i = 0; i < all->count; i++)
        sorted[i] = &all->pairs[i];
    qsort(sorted, all->count, sizeof *sorted, compare_pairs);
    struct ph_pair *first = sorted[0];
    for (size_t i = 1; i < all->count; i++) {
        struct ph_pair *pair = sorted[i];
        if (strcmp(pair->key, first->key) != 0) {
            first = pair;
        } else if (pair >= all->pairs + added) {
            ph_free(first->value);
            first->value = pair->value;
            ph_free(pair->key);
            pair->key = NULL;
        }
    }
    ph_free(sorted);
    close_gaps(all);
}

void ph_environ_set(struct ph_environ *all, const char *name, const char *value)
{
    add(all, name, strlen(name), value);
    merge(all, all->count - 1);
}

void ph_environ_set_all(struct ph_environ *all, const struct ph_pair *pairs, size_t count)
{
    for (size_t i = 0; i < count; i++)
        add(all, pairs[i].key, strlen(pairs[i].key), pairs[i].value);
    merge(all, all->count - count);
}

/* ---- An env_file= ---------------------------------------------------------------------------- */

static char *trim(char *text)
{
    static const char blanks[] = " \t\r";
    text += strspn(text, blanks);
    size_t length = strlen(text);
    while (length && strchr(blanks, text[length - 1]))
        length--;
    text[length] = '\0';
    return text;
}

/* Removes quotes and, in double quotes, the backslashes before \ " $ and `. Returns NULL if the
 * closing quote is missing or is not at the end. */
static char *unquote(char *value)
{
    char quote = *value, *to = value;
    if (quote != '"' && quote != '\'')
        return value;
    for (char *from = value + 1; *from; from++) {
        if (*from == quote) {
            *to = '\0';
            return from[1] ? NULL : value;
        }
        if (quote == '"' && *from == '\\' && from[1] && strchr("\\\"$`", from[1]))
            from++;
        *to++ = *from;
    }
    return NULL;
}

static bool is_name(const char *name)
{
    return *name && !(*name >= '0' && *name <= '9') && !strpbrk(name, " \t'\"");
}

/* Reads a line. Returns NULL, or what is wrong with it. */
static const char *take_line(struct ph_environ *all, char *line)
{
    line = trim(line + ph_utf8_marks(line));
    if (!*line || *line == '#' || *line == ';')
        return NULL;
    if (strncmp(line, "export ", 7) == 0)
        line = trim(line + 7);
    char *equals = strchr(line, '=');
    if (!equals)
        return "write NAME=VALUE";
    *equals = '\0';
    line = trim(line);
    if (!is_name(line))
        return "that is no name of a variable";
    char *value = unquote(trim(equals + 1));
    if (!value)
        return "a quote has no partner, or something follows it";
    add(all, line, strlen(line), value);
    return NULL;
}

/* Reads a regular file of at most PH_ENV_FILE_MAX bytes, never blocking on a pipe. 0 or -errno. */
static int read_text(const char *path, char *text, size_t *length)
{
    struct stat status;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    int rc = fd < 0 || fstat(fd, &status) < 0 ? -errno : 0;
    if (rc == 0 && !S_ISREG(status.st_mode))
        rc = S_ISDIR(status.st_mode) ? -EISDIR : -EINVAL;
    *length = 0;
    while (rc == 0) {
        ssize_t got = read(fd, text + *length, PH_ENV_FILE_MAX + 1 - *length);
        if (got < 0 && errno != EINTR)
            rc = -errno;
        if (got > 0)
            *length += (size_t)got;
        if (*length > PH_ENV_FILE_MAX)
            rc = -EFBIG;
        if (got == 0)
            break;
    }
    if (fd >= 0)
        close(fd);
    return rc;
}

static int take_lines(struct ph_environ *all, const char *path, char *text, struct ph_exit *failure)
{
    const char *end = ph_line_end_of(text);
    int number = 0;
    while (text) {
        const char *why = take_line(all, strsep(&text, end));
        number++;
        if (why)
            return ph_exec_failure(failure, PH_EUSAGE, "environment file '%.100s', line %d: %s",
                                   path, number, why);
    }
    return 0;
}

int ph_environ_read(struct ph_environ *all, const char *path, struct ph_exit *failure)
{
    size_t length, before = all->count;
    char *text = ph_alloc(PH_ENV_FILE_MAX + 2);
    int rc = read_text(path, text, &length);
    text[length] = '\0';
    if (rc == 0 && strlen(text) < length)
        rc = -EILSEQ; /* it contains a NUL, so it is not a text */
    if (rc < 0)
        rc = ph_exec_failure(failure, -rc, "cannot read environment file '%.100s': %s", path,
                             strerror(-rc));
    else
        rc = take_lines(all, path, text, failure);
    merge(all, before);
    ph_free(text);
    return rc;
}
