/* See line_file.h. */
#include "ipc/command/line_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "engine/base/text.h"

enum { KEY_AT = 17 }; /* behind the hash or this word, and a blank */
static const char ended_word[] = "ended-with-node:";
_Static_assert(sizeof ended_word == KEY_AT, "it stands in the place of a hash");

int ph_line_file_read(const char *path, const struct ph_line_file_calls *calls, void *arg)
{
    FILE *file = fopen(path, "re");
    char *text = NULL;
    size_t size = 0;
    ssize_t length;
    if (!file)
        return errno == ENOENT ? 0 : -errno;
    while ((length = getline(&text, &size, file)) > KEY_AT) {
        char *end, *hub = text + KEY_AT;
        uint64_t hash = strtoull(text, &end, 16);
        bool ended = strncmp(text, ended_word, strlen(ended_word)) == 0;
        text[length - 1] = '\0';
        char *slash = ended || (end == hub - 1 && *end == ' ') ? strchr(hub, '/') : NULL;
        if (!slash)
            break;
        *slash = '\0';
        if (ended)
            calls->ended(arg, hub, slash + 1);
        else
            calls->line(arg, hub, slash + 1, hash);
    }
    int rc = ferror(file) ? -errno : 0;
    free(text);
    fclose(file);
    return rc;
}

void ph_line_file_put(FILE *file, const char *key, uint64_t hash)
{
    fprintf(file, "%016llx %s\n", (unsigned long long)hash, key);
}

void ph_line_file_put_ended(FILE *file, const char *key)
{
    fprintf(file, "%s %s\n", ended_word, key);
}

int ph_line_file_write(const char *path, void (*fill)(void *arg, FILE *), void *arg)
{
    struct ph_text fresh = PH_TEXT_INIT;
    ph_text_printf(&fresh, "%s.new", path);
    int fd = open(fresh.data, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "w");
    int rc = file ? 0 : -errno;
    if (file) {
        fill(arg, file);
        bool written = fflush(file) == 0 && !ferror(file) && fsync(fileno(file)) == 0;
        rc = written ? 0 : -errno;
        if (fclose(file) != 0 && rc == 0)
            rc = -errno;
    }
    if (rc == 0 && rename(fresh.data, path) != 0)
        rc = -errno;
    ph_text_fini(&fresh);
    return rc;
}
