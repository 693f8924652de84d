/* Searches the directories of control_find.h for sockets that accept a connection. */
#include "ipc/control/control_find.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/error.h"
#include "ipc/control/control_socket.h"

enum { PLACES_MAX = 4, LIST_MAX = 400 /* bytes of endpoints in a message */ };

static const char readers_end[] = ".read.sock"; /* see ph_control_readers_endpoint */

struct search {
    const char *name;               /* name of the node; NULL: any */
    struct ph_text looked;          /* the searched directories, for a message */
    struct stat places[PLACES_MAX]; /* searched so far: two paths may lead to the same directory */
    unsigned place_count;
    struct ph_text first; /* first endpoint that was found */
    struct ph_text list;  /* all endpoints, as far as they fit into a message */
    unsigned count;
};

static bool ends_with(const char *text, const char *end)
{
    size_t length = strlen(text), tail = strlen(end);
    return length > tail && strcmp(text + length - tail, end) == 0;
}

static bool is_asked_for(const struct search *search, const char *file)
{
    size_t length = search->name ? strlen(search->name) : 0;
    if (!ends_with(file, ".sock"))
        return false;
    return !search->name ||
           (strncmp(file, search->name, length) == 0 &&
            (strcmp(file + length, ".sock") == 0 || strcmp(file + length, readers_end) == 0));
}

/* Is it the socket for readers of a node whose other one accepts this user, too? */
static bool is_spare(const char *directory, const char *file)
{
    struct sockaddr_un address;
    struct ph_error ignored;
    struct ph_text endpoint = PH_TEXT_INIT;
    if (!ends_with(file, readers_end))
        return false;
    ph_text_printf(&endpoint, "ipc://%s/%.*s.sock", directory,
                   (int)(strlen(file) - strlen(readers_end)), file);
    bool spare =
        ph_control_address(endpoint.data, &address, &ignored) == 0 && ph_control_answers(&address);
    ph_text_fini(&endpoint);
    return spare;
}

static void look_at_socket(struct search *search, const char *directory, const char *file)
{
    struct sockaddr_un address;
    struct ph_error ignored;
    struct ph_text endpoint = PH_TEXT_INIT;
    ph_text_printf(&endpoint, "ipc://%s/%s", directory, file);
    if (ph_control_address(endpoint.data, &address, &ignored) == 0 &&
        ph_control_answers(&address)) {
        if (search->count++ == 0)
            ph_text_put(&search->first, endpoint.data);
        if (search->list.length + endpoint.length < LIST_MAX)
            ph_text_printf(&search->list, "%s%s", search->list.length ? ", " : "", endpoint.data);
    }
    ph_text_fini(&endpoint);
}

/* Notes the directory. False: it was searched by another path, or does not exist. */
static bool is_new_place(struct search *search, const char *directory)
{
    struct stat *place = &search->places[search->place_count];
    if (stat(directory, place) < 0)
        return false;
    for (unsigned i = 0; i < search->place_count; i++) {
        if (search->places[i].st_ino == place->st_ino && search->places[i].st_dev == place->st_dev)
            return false;
    }
    search->place_count++;
    return true;
}

/* Searches `base`/`folder`. Does nothing if `base` is NULL or relative. */
static void look_in(struct search *search, const char *base, const char *folder)
{
    struct ph_text directory = PH_TEXT_INIT;
    if (!base || base[0] != '/')
        return;
    ph_text_printf(&directory, "%s/%s", base, folder);
    ph_text_printf(&search->looked, "%s%s", search->looked.length ? ", " : "", directory.data);
    DIR *entries = is_new_place(search, directory.data) ? opendir(directory.data) : NULL;
    for (struct dirent *entry; entries && (entry = readdir(entries));) {
        if (is_asked_for(search, entry->d_name) && !is_spare(directory.data, entry->d_name))
            look_at_socket(search, directory.data, entry->d_name);
    }
    if (entries)
        closedir(entries);
    ph_text_fini(&directory);
}

static int judge(const struct search *search, struct ph_text *endpoint, struct ph_error *error)
{
    if (search->count == 0 && search->name)
        return ph_control_endpoint(search->name, endpoint, error);
    if (search->count == 0)
        return ph_error_set(error, PH_ECONNECTION,
                            "no node runs here (looked in %s): start one with `prochub node`, or "
                            "name its endpoint, ipc://PATH",
                            ph_text_str(&search->looked));
    if (search->count > 1)
        return ph_error_set(error, PH_ECONNECTION,
                            "%u nodes run here: name one with `attach ENDPOINT` or --name: %s",
                            search->count, ph_text_str(&search->list));
    ph_text_put(endpoint, search->first.data);
    return 0;
}

int ph_control_find(const char *name, struct ph_text *endpoint, struct ph_error *error)
{
    struct search search = {.name = name};
    struct ph_text of_user = PH_TEXT_INIT;
    ph_text_printf(&of_user, "/run/user/%u", (unsigned)geteuid());
    look_in(&search, getenv("XDG_RUNTIME_DIR"), "prochub");
    look_in(&search, of_user.data, "prochub");
    look_in(&search, "/run", "prochub");
    look_in(&search, getenv("HOME"), ".prochub");
    int rc = judge(&search, endpoint, error);
    ph_text_fini(&of_user);
    ph_text_fini(&search.looked);
    ph_text_fini(&search.first);
    ph_text_fini(&search.list);
    return rc;
}
