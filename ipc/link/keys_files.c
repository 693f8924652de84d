/* The directory with the keys of a node: keys.h has its files. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/spec/endpoint.h"
#include "engine/spec/spec.h"
#include "ipc/link/keys.h"
#include "ipc/link/keys_inside.h"

enum {
    FIRST_READ_BYTES = 4096,
    FILE_BYTES_MAX = 256 * PH_KEYS_MAX, /* one name may have all keys, each with a comment */
};

static const char revoked_word[] = "revoked";

/* ---- Files ----------------------------------------------------------------------------------- */

static struct ph_text path_of(const char *directory, const char *name)
{
    struct ph_text path = PH_TEXT_INIT;
    ph_text_printf(&path, "%s/%s", directory, name);
    return path;
}

/* Writes a file under another name first, so that a crash leaves the old or the new one. */
static int write_file(const char *path, const char *text, size_t length, mode_t mode,
                      struct ph_error *error)
{
    struct ph_text fresh = PH_TEXT_INIT;
    ph_text_printf(&fresh, "%s.new", path);
    int fd = open(fresh.data, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, mode);
    int rc = fd < 0 ? -errno : 0;
    ssize_t written = fd < 0 ? 0 : write(fd, text, length);
    if (rc == 0 && written != (ssize_t)length)
        rc = written < 0 ? -errno : -ENOSPC;
    if (rc == 0 && (fsync(fd) < 0 || rename(fresh.data, path) < 0))
        rc = -errno;
    if (fd >= 0)
        close(fd);
    if (rc)
        unlink(fresh.data);
    ph_text_fini(&fresh);
    return rc ? ph_error_set(error, rc, "%s: %s", path, strerror(-rc)) : 0;
}

/* The text grows only when it is full, so that no copy of a secret key stays in freed memory. */
static int read_file(const char *path, struct ph_text *text, struct ph_error *error)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = fd < 0 ? -1 : 1;
    size_t length = 0;
    while (got > 0 && length <= FILE_BYTES_MAX) {
        if (length == text->length)
            ph_text_resize(text, 2 * length + FIRST_READ_BYTES);
        got = read(fd, text->data + length, text->length - length);
        length += got > 0 ? (size_t)got : 0;
    }
    int rc = got < 0 ? -errno : 0;
    if (fd >= 0)
        close(fd);
    if (rc)
        return ph_error_set(error, rc, "%s: %s", path, strerror(-rc));
    if (length > FILE_BYTES_MAX)
        return ph_error_set(error, PH_ELIMIT, "%s: more than %d bytes", path, FILE_BYTES_MAX);
    ph_text_resize(text, length);
    return 0;
}

static int write_key(const char *directory, const char *name, const struct ph_key *key, mode_t mode,
                     struct ph_error *error)
{
    char line[PH_KEY_TEXT + 2];
    struct ph_text path = path_of(directory, name);
    ph_key_write(key, line);
    line[PH_KEY_TEXT] = '\n';
    int rc = write_file(path.data, line, PH_KEY_TEXT + 1, mode, error);
    sodium_memzero(line, sizeof line);
    ph_text_fini(&path);
    return rc;
}

/* ---- The list of allowed keys ---------------------------------------------------------------- */

static const char *first_word(const char *line)
{
    line += ph_utf8_marks(line);
    return line + strspn(line, "\r \t");
}

static size_t word_length(const char *word)
{
    return strcspn(word, "\n\r \t#");
}

/* Reads "KEY" or "revoked KEY". What follows is ignored. */
static bool read_entry(const char *line, struct ph_allowed *allowed)
{
    size_t length = word_length(line);
    if (length == strlen(revoked_word) && strncmp(line, revoked_word, length) == 0) {
        allowed->revoked = true;
        line += length + strspn(line + length, " \t");
    }
    return ph_key_read(line, word_length(line), &allowed->key);
}

static int read_allowed(const char *path, const char *name, struct ph_key_list *list,
                        struct ph_error *error)
{
    struct ph_text text = PH_TEXT_INIT;
    int rc = read_file(path, &text, error);
    const char *end = rc ? "" : ph_line_end_of(ph_text_str(&text));
    char *rest = text.data;
    for (unsigned number = 1; rc == 0 && rest; number++) {
        struct ph_allowed allowed = {0};
        const char *line = first_word(strsep(&rest, end));
        memcpy(allowed.name, name, strlen(name));
        if (!*line || *line == '#')
            continue;
        if (!read_entry(line, &allowed))
            rc = ph_error_set(
                error, PH_EUSAGE,
                "%s:%u: that is no key: a line has the %d characters of a node's node.pub", path,
                number, PH_KEY_TEXT);
        else if (list->count == PH_KEYS_MAX)
            rc = ph_error_set(error, PH_ELIMIT, "%s: more than %d keys", path, PH_KEYS_MAX);
        else
            ph_key_list_unite(list, &allowed);
    }
    ph_text_fini(&text);
    return rc;
}

/* The name in "NAME.pub"; false for any other file. */
static bool name_of_file(const char *file, char name[PH_NAME_MAX + 1])
{
    size_t length = strlen(file), suffix = strlen(".pub");
    if (length <= suffix || length - suffix > PH_NAME_MAX ||
        strcmp(file + length - suffix, ".pub") != 0)
        return false;
    memcpy(name, file, length - suffix);
    name[length - suffix] = '\0';
    return ph_name_is_valid(name);
}

static int read_list(const char *directory, bool may_lack, struct ph_key_list *list,
                     struct ph_error *error)
{
    struct ph_text folder = path_of(directory, "allowed");
    DIR *dir = opendir(folder.data);
    int rc = dir || (may_lack && errno == ENOENT) ? 0 : -errno;
    if (rc)
        ph_error_set(error, rc, "%s: %s", folder.data, strerror(-rc));
    for (const struct dirent *entry; dir && rc == 0 && (entry = readdir(dir));) {
        char name[PH_NAME_MAX + 1];
        if (!name_of_file(entry->d_name, name))
            continue;
        struct ph_text path = path_of(folder.data, entry->d_name);
        rc = read_allowed(path.data, name, list, error);
        ph_text_fini(&path);
    }
    if (dir)
        closedir(dir);
    ph_text_fini(&folder);
    return rc;
}

/* Other nodes learn the key of this one from the list. */
static void add_own(const struct ph_keys *keys, struct ph_key_list *list)
{
    struct ph_allowed own = {.key = keys->open};
    memcpy(own.name, keys->name, sizeof own.name);
    for (size_t i = 0; i < list->count; i++)
        if (memcmp(&list->all[i].key, &own.key, sizeof own.key) == 0)
            return;
    ph_key_list_add(list, &own);
}

/* Exchanges the list for one that was read. What no file may take away is carried over. */
static int replace_locked(struct ph_keys *keys, struct ph_key_list *list, struct ph_error *error)
{
    struct ph_key_list before = keys->list;
    for (size_t i = 0; i < before.count; i++) {
        struct ph_allowed kept = before.all[i];
        if (!kept.revoked && (!kept.unsaved || kept.denied))
            continue;
        kept.unsaved = true;
        ph_key_list_unite(list, &kept);
    }
    if (list->count > PH_KEYS_MAX)
        return ph_error_set(error, PH_ELIMIT, "%s: more than %d keys, with the revoked ones",
                            keys->directory, PH_KEYS_MAX);
    add_own(keys, list);
    keys->list = *list;
    keys->version++;
    *list = before;
    return 0;
}

int ph_keys_reload(struct ph_keys *keys, struct ph_error *error)
{
    struct ph_key_list list = {0};
    pthread_mutex_lock(&keys->files);
    pthread_mutex_lock(&keys->lock);
    bool alone = keys->list.count <= 1;
    pthread_mutex_unlock(&keys->lock);
    int rc = read_list(keys->directory, alone, &list, error);
    if (rc == 0) {
        pthread_mutex_lock(&keys->lock);
        rc = replace_locked(keys, &list, error);
        pthread_mutex_unlock(&keys->lock);
    }
    pthread_mutex_unlock(&keys->files);
    ph_free(list.all);
    return rc;
}

/* The first name behind `name` whose file lacks something. False: there is none. */
static bool next_unsaved(struct ph_keys *keys, char name[PH_NAME_MAX + 1])
{
    bool found = false;
    pthread_mutex_lock(&keys->lock);
    for (size_t i = 0; i < keys->list.count && !found; i++) {
        found = keys->list.all[i].unsaved && strcmp(keys->list.all[i].name, name) > 0;
        if (found)
            memcpy(name, keys->list.all[i].name, PH_NAME_MAX + 1);
    }
    pthread_mutex_unlock(&keys->lock);
    return found;
}

/* Copies the keys that the file of that name lacks. */
static struct ph_key_list unsaved_of(struct ph_keys *keys, const char *name)
{
    struct ph_key_list news = {0};
    pthread_mutex_lock(&keys->lock);
    for (size_t i = 0; i < keys->list.count; i++)
        if (keys->list.all[i].unsaved && strcmp(keys->list.all[i].name, name) == 0)
            ph_key_list_add(&news, &keys->list.all[i]);
    pthread_mutex_unlock(&keys->lock);
    return news;
}

bool ph_keys_is_denied(int rc)
{
    return rc == -EACCES || rc == -EPERM || rc == -EROFS;
}

/* A key that was revoked while it was written is still unsaved. */
static void mark_result(struct ph_keys *keys, const struct ph_allowed *saved, int rc)
{
    pthread_mutex_lock(&keys->lock);
    for (size_t i = 0; i < keys->list.count; i++) {
        struct ph_allowed *known = &keys->list.all[i];
        if (memcmp(&known->key, &saved->key, sizeof saved->key) == 0 &&
            known->revoked == saved->revoked && strcmp(known->name, saved->name) == 0) {
            known->unsaved = rc != 0;
            known->denied = ph_keys_is_denied(rc);
        }
    }
    pthread_mutex_unlock(&keys->lock);
}

/* The file is read first, because it may have an edit that no reload has seen yet. */
static int add_to_file(const char *directory, const char *name, const struct ph_key_list *news,
                       struct ph_error *error)
{
    struct ph_key_list file = {0};
    struct ph_text path = PH_TEXT_INIT, text = PH_TEXT_INIT;
    bool lacks = false;
    ph_text_printf(&path, "%s/allowed/%s.pub", directory, name);
    int rc = access(path.data, F_OK) == 0 ? read_allowed(path.data, name, &file, error) : 0;
    for (size_t i = 0; i < news->count; i++)
        ph_key_list_unite(&file, &news->all[i]);
    for (size_t i = 0; i < file.count; i++) {
        char key[PH_KEY_TEXT + 1];
        ph_key_write(&file.all[i].key, key);
        if (file.all[i].revoked)
            ph_text_printf(&text, "%s ", revoked_word);
        ph_text_printf(&text, "%s\n", key);
        lacks |= file.all[i].unsaved;
    }
    if (rc == 0 && lacks)
        rc = write_file(path.data, text.data, text.length, 0644, error);
    ph_free(file.all);
    ph_text_fini(&text);
    ph_text_fini(&path);
    return rc;
}

int ph_keys_save_name(struct ph_keys *keys, const char *name, struct ph_error *error)
{
    pthread_mutex_lock(&keys->files);
    struct ph_key_list news = unsaved_of(keys, name);
    int rc = news.count ? add_to_file(keys->directory, name, &news, error) : 0;
    for (size_t i = 0; i < news.count; i++)
        mark_result(keys, &news.all[i], rc);
    pthread_mutex_unlock(&keys->files);
    ph_free(news.all);
    return rc;
}

int ph_keys_save(struct ph_keys *keys, struct ph_error *error)
{
    char name[PH_NAME_MAX + 1] = "";
    int last = 0;
    while (next_unsaved(keys, name)) {
        bool stands = last && !ph_keys_is_denied(last);
        int rc = ph_keys_save_name(keys, name, stands ? NULL : error);
        last = rc && !stands ? rc : last;
    }
    return last;
}

/* ---- The pair of this node ------------------------------------------------------------------- */

static int read_secret(struct ph_keys *keys, struct ph_error *error)
{
    struct ph_text path = path_of(keys->directory, "node.key"), text = PH_TEXT_INIT;
    struct stat is;
    int rc = stat(path.data, &is) < 0 ? -errno : 0;
    if (rc == -ENOENT)
        ph_error_set(error, PH_ENOTFOUND, "%s has no keys: `prochub keygen %s` makes them",
                     keys->directory, keys->directory);
    else if (rc)
        ph_error_set(error, rc, "%s: %s", path.data, strerror(-rc));
    else if (is.st_mode & 077)
        rc = ph_error_set(error, PH_EREFUSED, "others can read %s: chmod 600 it, or make new keys",
                          path.data);
    else
        rc = read_file(path.data, &text, error);
    const char *word = first_word(ph_text_str(&text));
    if (rc == 0 && !ph_key_read(word, word_length(word), &keys->secret))
        rc = ph_error_set(error, PH_EUSAGE, "%s:1: that is no key", path.data);
    if (rc == 0)
        crypto_scalarmult_base(keys->open.bytes, keys->secret.bytes);
    if (text.data)
        sodium_memzero(text.data, text.length);
    ph_text_fini(&text);
    ph_text_fini(&path);
    return rc == -ENOENT ? PH_ENOTFOUND : rc;
}

int ph_keys_open(const char *directory, const char *name, struct ph_keys **out,
                 struct ph_error *error)
{
    struct ph_keys *keys = ph_alloc(sizeof *keys);
    pthread_mutex_init(&keys->files, NULL);
    pthread_mutex_init(&keys->lock, NULL);
    keys->directory = ph_copy_text(directory, strlen(directory));
    snprintf(keys->name, sizeof keys->name, "%s", name);
    int rc = sodium_init() < 0 ? ph_error_set(error, PH_EFAILED, "libsodium does not start") : 0;
    if (rc == 0)
        rc = read_secret(keys, error);
    if (rc == 0)
        rc = ph_keys_reload(keys, error);
    if (rc) {
        ph_keys_close(keys);
        return rc;
    }
    *out = keys;
    return 0;
}

void ph_keys_close(struct ph_keys *keys)
{
    if (!keys)
        return;
    pthread_mutex_destroy(&keys->lock);
    pthread_mutex_destroy(&keys->files);
    sodium_memzero(&keys->secret, sizeof keys->secret);
    ph_free(keys->list.all);
    ph_free(keys->directory);
    ph_free(keys);
}

/* ---- New nodes ------------------------------------------------------------------------------- */

/* Programs would take a key that begins with a dash for an option. */
static void make_pair(struct ph_key *secret, struct ph_key *open)
{
    char text[PH_KEY_TEXT + 1];
    do {
        crypto_box_keypair(open->bytes, secret->bytes);
        ph_key_write(open, text);
    } while (text[0] == '-');
}

static void forget(struct ph_keys *keys, const struct ph_key *key)
{
    struct ph_key_list *list = &keys->list;
    size_t kept = 0;
    pthread_mutex_lock(&keys->lock);
    for (size_t i = 0; i < list->count; i++)
        if (memcmp(&list->all[i].key, key, sizeof *key) != 0)
            list->all[kept++] = list->all[i];
    list->count = kept;
    keys->version++;
    pthread_mutex_unlock(&keys->lock);
}

int ph_keys_invite(struct ph_keys *keys, const char *name, const char *endpoint,
                   char invitation[PH_INVITATION_MAX + 1], struct ph_error *error)
{
    struct ph_key secret, open;
    char guest[PH_KEY_TEXT + 1], host[PH_KEY_TEXT + 1];
    make_pair(&secret, &open);
    int rc = ph_keys_set(keys, name, &open, false, error);
    if (rc > 0)
        rc = ph_keys_save_name(keys, name, error);
    if (rc < 0) /* nobody gets its secret */
        forget(keys, &open);
    ph_key_write(&secret, guest);
    ph_key_write(&keys->open, host);
    snprintf(invitation, PH_INVITATION_MAX + 1, "%s:%s@%s:%s@%s", name, guest, keys->name, host,
             endpoint);
    sodium_memzero(&secret, sizeof secret);
    sodium_memzero(guest, sizeof guest);
    return rc;
}

/* Reads "NAME:KEY@" and moves behind it. */
static bool read_part(const char **text, char name[PH_NAME_MAX + 1], struct ph_key *key)
{
    size_t length = strcspn(*text, ":");
    if (length > PH_NAME_MAX || strnlen(*text, length + PH_KEY_TEXT + 2) < length + PH_KEY_TEXT + 2)
        return false;
    memcpy(name, *text, length);
    name[length] = '\0';
    bool good = (*text)[length + 1 + PH_KEY_TEXT] == '@' &&
                ph_key_read(*text + length + 1, PH_KEY_TEXT, key) && ph_name_is_valid(name);
    *text += length + PH_KEY_TEXT + 2;
    return good;
}

static int make_directory(const char *directory, struct ph_error *error)
{
    struct ph_text path = path_of(directory, "node.key"), allowed = path_of(directory, "allowed");
    int rc = 0;
    if (access(path.data, F_OK) == 0)
        rc = ph_error_set(error, PH_EREFUSED,
                          "%s is there already: remove it, or choose another "
                          "directory",
                          path.data);
    else if ((mkdir(directory, 0700) < 0 && errno != EEXIST) ||
             (mkdir(allowed.data, 0755) < 0 && errno != EEXIST))
        rc = ph_error_set(error, -errno, "%s: %s", directory, strerror(errno));
    ph_text_fini(&allowed);
    ph_text_fini(&path);
    return rc;
}

int ph_keys_generate(const char *directory, const char *invitation, struct ph_error *error)
{
    char name[PH_NAME_MAX + 1] = "", host[PH_NAME_MAX + 1] = "", file[PH_NAME_MAX + 16];
    struct ph_key secret, open, theirs;
    const char *rest = invitation;
    if (sodium_init() < 0)
        return ph_error_set(error, PH_EFAILED, "libsodium does not start");
    make_pair(&secret, &open);
    if (invitation && (!read_part(&rest, name, &secret) || !read_part(&rest, host, &theirs)))
        return ph_error_set(error, PH_EUSAGE,
                            "that is no invitation: copy the whole line that "
                            "`prochub invite NAME` has printed");
    if (invitation)
        crypto_scalarmult_base(open.bytes, secret.bytes);
    int rc = make_directory(directory, error);
    snprintf(file, sizeof file, "allowed/%s.pub", host);
    if (rc == 0 && invitation)
        rc = write_key(directory, file, &theirs, 0644, error);
    if (rc == 0)
        rc = write_key(directory, "node.pub", &open, 0644, error);
    if (rc == 0) /* last, since it is what a directory with keys is known by */
        rc = write_key(directory, "node.key", &secret, 0600, error);
    sodium_memzero(&secret, sizeof secret);
    return rc;
}
