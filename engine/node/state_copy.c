#include "engine/node/state_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/limits.h"
#include "engine/base/text.h"
#include "engine/base/thread.h"
#include "engine/base/waiter.h"
#include "engine/cluster/journal.h"

enum { PAUSE_MS_MIN = 1000, PAUSE_MS_MAX = 60000, PAUSE_FACTOR = 10 };
enum { ORIGIN_BYTES = 64, PIECE_BYTES = 1 << 24, COMPARED_BYTES = 1 << 16 };

struct ph_copied_journal {
    struct ph_copied_journal *next;
    struct ph_state_copy *copy;
    char name[sizeof "hub-.journal" + PH_NAME_MAX];
    ph_copy_news_fn news; /* NULL: removed; the thread frees it when nothing is left to do or say */
    void *arg;
    struct ph_journal_stamp stamp;
    uint64_t emptyings; /* those that its copy has followed; only for the thread */
    bool due;
    bool rewriting; /* the stamp may be outdated */
    FILE *found;    /* as the hub found it, until it is compared with the former copy; or NULL */
    struct ph_error error; /* of its last copy */
    int told;              /* the code that its last news had */
};

struct ph_state_copy {
    char *from, *to;
    uint64_t token, patience_ms;
    pthread_t thread, watchdog;
    pthread_mutex_t lock; /* protects what follows and the journals; never held over a file call */
    pthread_cond_t changed;
    struct ph_copied_journal *journals;
    struct ph_copied_journal *configuration; /* the first of them, although it is no journal */
    struct ph_copied_journal *present;       /* the one that is being copied, or NULL */
    uint64_t late_ms;                        /* from then on that is late */
    bool ending, ended;
    bool abandoned; /* the node has not waited for the thread, which frees this */
};

/* ---- Files ----------------------------------------------------------------------------------- */

static char *path_of(const char *dir, const char *name, const char *ending)
{
    struct ph_text path = PH_TEXT_INIT;
    ph_text_printf(&path, "%s/%s%s", dir, name, ending);
    return path.data;
}

static int pour(int from, int to)
{
    ssize_t done;
    do {
        done = sendfile(to, from, NULL, PIECE_BYTES);
    } while (done > 0);
    return done < 0 ? -errno : 0;
}

/* Writes NAME.new: `text`, or else what `from` has. end_file must follow. */
static int begin_file(const char *dir, const char *name, const char *text, int from)
{
    char *new_path = path_of(dir, name, ".new");
    int fd = open(new_path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int rc = fd < 0 ? -errno : 0;
    if (rc == 0)
        rc = !text ? pour(from, fd) : dprintf(fd, "%s", text) < 0 ? -errno : 0;
    if (rc == 0 && fsync(fd) < 0)
        rc = -errno;
    if (fd >= 0 && close(fd) < 0 && rc == 0) /* a network file system may fail only now */
        rc = -errno;
    ph_free(new_path);
    return rc;
}

/* Gives it its name, so that a crash leaves the old or the new file. Removes it instead if there
 * has been an error (`rc`). */
static int end_file(const char *dir, const char *name, int rc, struct ph_error *error)
{
    char *path = path_of(dir, name, ""), *new_path = path_of(dir, name, ".new");
    if (rc == 0)
        rc = rename(new_path, path) < 0 ? -errno : ph_journal_sync_directory(path);
    if (rc) {
        unlink(new_path);
        ph_error_set(error, rc, "%s: %s", path, ph_error_text(rc));
    }
    ph_free(new_path);
    ph_free(path);
    return rc;
}

static int put_file(const char *dir, const char *name, const char *text, int from,
                    struct ph_error *error)
{
    return end_file(dir, name, begin_file(dir, name, text, from), error);
}

/* The text is empty if the directory has no origin. */
static int read_origin(const char *dir, char text[ORIGIN_BYTES], struct ph_error *error)
{
    char *path = path_of(dir, "origin", "");
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = fd < 0 ? -1 : read(fd, text, ORIGIN_BYTES - 1);
    int rc = got < 0 && errno != ENOENT ? -errno : 0;
    text[got < 0 ? 0 : got] = '\0';
    if (fd >= 0)
        close(fd);
    if (rc)
        ph_error_set(error, rc, "%s: %s", path, ph_error_text(rc));
    ph_free(path);
    return rc;
}

static bool has_file(const char *dir, const char *name)
{
    char *path = path_of(dir, name, "");
    bool has = access(path, F_OK) == 0;
    ph_free(path);
    return has;
}

/* Before each copy, because another file system may have been mounted since the last. The parent of
 * the node's folder is not made, since it may be a mount that is missing. */
static int claim_folder(const struct ph_state_copy *copy, bool *is_new, struct ph_error *error)
{
    char here[ORIGIN_BYTES], there[ORIGIN_BYTES];
    if (mkdir(copy->to, 0700) < 0 && errno != EEXIST)
        return ph_error_set(error, -errno, "cannot make %s: %s", copy->to, ph_error_text(-errno));
    if (has_file(copy->to, "lock"))
        return ph_error_set(error, PH_EUSAGE, "%s is a state directory: name another state-copy",
                            copy->to);
    int rc = read_origin(copy->from, here, error);
    if (rc || (rc = read_origin(copy->to, there, error)))
        return rc;
    if (*there && strcmp(here, there) != 0)
        return ph_error_set(
            error, PH_EREFUSED,
            "%s is the copy of another state directory, and stays as it is: move it "
            "away; only if no node knows its children any more, end the node and copy "
            "its files into %s",
            copy->to, copy->from);
    if (!*here) {
        snprintf(here, sizeof here, "prochub origin %016" PRIx64 "\n", copy->token);
        rc = put_file(copy->from, "origin", here, -1, error);
    }
    if (rc || *there)
        return rc;
    rc = put_file(copy->to, "origin", here, -1, error);
    *is_new = rc == 0;
    return rc;
}

/* Gives the copy of a journal the first free number as its ending, if there is a copy. */
static int set_aside(const char *dir, const char *name, struct ph_text *aside,
                     struct ph_error *error)
{
    char *path = path_of(dir, name, "");
    unsigned number = 0;
    do {
        ph_text_fini(aside);
        ph_text_printf(aside, "%s.%u", path, ++number);
    } while (access(aside->data, F_OK) == 0);
    int rc = errno != ENOENT || rename(path, aside->data) < 0 ? -errno : 0;
    if (rc)
        ph_text_fini(aside);
    rc = rc == -ENOENT ? 0 : rc ? rc : ph_journal_sync_directory(path);
    if (rc)
        ph_error_set(error, rc, "%s: %s", path, ph_error_text(rc));
    ph_free(path);
    return rc;
}

/* Returns 1 if the file has bytes that the other one has not at that place, 0, or -errno. */
static int compare_files(FILE *file, FILE *other)
{
    char piece[COMPARED_BYTES], others[COMPARED_BYTES];
    size_t got;
    while ((got = fread(piece, 1, sizeof piece, file)) > 0)
        if (fread(others, 1, got, other) != got || memcmp(piece, others, got) != 0)
            return ferror(other) ? -EIO : 1;
    return ferror(file) ? -EIO : 0;
}

/* The same for the former copy of a journal; 0 if there is none. */
static int compare_former(const struct ph_state_copy *copy, const struct ph_copied_journal *journal,
                          struct ph_error *error)
{
    char *path = path_of(copy->to, journal->name, "");
    FILE *former = fopen(path, "re");
    int rc = former || errno == ENOENT ? 0 : -errno;
    if (former) {
        rewind(journal->found);
        rc = compare_files(former, journal->found);
        fclose(former);
    }
    if (rc < 0)
        ph_error_set(error, rc, "%s: %s", path, ph_error_text(rc));
    ph_free(path);
    return rc;
}

/* A journal that was renewed or emptied since its last copy differs from that, too, which only
 * costs a file. */
static int spare_former(const struct ph_state_copy *copy, const struct ph_copied_journal *journal,
                        struct ph_text *aside, struct ph_error *error)
{
    int rc = journal->found ? compare_former(copy, journal, error) : 0;
    return rc > 0 ? set_aside(copy->to, journal->name, aside, error) : rc;
}

/* A journal that cannot be opened counts as empty. */
static FILE *open_found(const struct ph_state_copy *copy, const char *name)
{
    char *path = path_of(copy->from, name, "");
    FILE *found = fopen(path, "re");
    ph_free(path);
    return found ? found : fopen("/dev/null", "re");
}

static void free_journal(struct ph_copied_journal *journal)
{
    if (journal->found)
        fclose(journal->found);
    ph_free(journal);
}

/* A copy without children, like that of the journal which was emptied last time, does not replace
 * the kept one. One that cannot be read may have some. */
static int keep_handed_over(const char *dir, const char *name)
{
    char *path = path_of(dir, name, ""), *kept = path_of(dir, name, ".handed-over");
    bool stays = access(kept, F_OK) == 0 && ph_journal_find(path, ph_journal_is_of_intents) == 0;
    int rc = !stays && rename(path, kept) < 0 && errno != ENOENT ? -errno : 0;
    ph_free(kept);
    ph_free(path);
    return rc;
}

/* A journal grows, and an incomplete end does no harm. So it is read without a lock, and the stamp
 * tells afterwards whether anything else has happened to it: PH_ENOTFOUND. */
static int copy_journal(const struct ph_state_copy *copy, struct ph_copied_journal *journal,
                        const struct ph_journal_stamp *stamp, struct ph_error *error)
{
    const char *name = journal->name;
    char *path = path_of(copy->from, name, "");
    int rc, fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        rc = ph_error_set(error, -errno, "%s: %s", path, ph_error_text(-errno));
    } else {
        rc = begin_file(copy->to, name, NULL, fd);
        if (rc == 0 && !ph_journal_matches_stamp(fd, stamp))
            rc = PH_ENOTFOUND;
        if (rc == 0 && journal->emptyings != stamp->emptyings)
            rc = keep_handed_over(copy->to, name);
        if (rc == 0)
            journal->emptyings = stamp->emptyings;
        rc = end_file(copy->to, name, rc, error);
        if (rc == PH_ENOTFOUND)
            ph_error_set(error, rc, "%s is not as the node has written it", path);
        close(fd);
    }
    ph_free(path);
    return rc;
}

/* ---- The threads ----------------------------------------------------------------------------- */

static void tell_locked(struct ph_copied_journal *journal, const struct ph_error *error)
{
    if (journal->news && error->code != journal->told)
        journal->news(journal->arg, error->code ? PH_COPY_FAILS : PH_COPY_WORKS,
                      error->code ? error->text : "the journal is copied again");
    journal->told = error->code;
}

static void tell_aside_locked(const struct ph_copied_journal *journal, const char *path)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_printf(&text, "the journal may lack what its former copy has, which is now %s", path);
    if (journal->news)
        journal->news(journal->arg, PH_COPY_SET_ASIDE, text.data);
    ph_text_fini(&text);
}

static void end_comparison_locked(struct ph_copied_journal *journal)
{
    if (journal->found)
        fclose(journal->found);
    journal->found = NULL;
}

/* The copy of that name is this run's from now on, also for a hub that was created again. */
static void end_comparisons_locked(struct ph_state_copy *copy, const char *name)
{
    for (struct ph_copied_journal *at = copy->journals; at; at = at->next)
        if (strcmp(at->name, name) == 0)
            end_comparison_locked(at);
}

/* Was its hub stopped and created again? */
static bool has_successor_locked(const struct ph_copied_journal *journal)
{
    for (const struct ph_copied_journal *at = journal->next; at; at = at->next)
        if (strcmp(at->name, journal->name) == 0)
            return true;
    return false;
}

/* Until end_work the lock is free, and the time is watched. */
static void begin_work_locked(struct ph_state_copy *copy, struct ph_copied_journal *journal)
{
    copy->present = journal;
    copy->late_ms = ph_now_ms() + copy->patience_ms;
    pthread_cond_broadcast(&copy->changed);
    pthread_mutex_unlock(&copy->lock);
}

/* Takes the lock again. A new folder lacks all other files. */
static void end_work(struct ph_state_copy *copy, bool is_new)
{
    pthread_mutex_lock(&copy->lock);
    for (struct ph_copied_journal *at = copy->journals; is_new && at; at = at->next)
        at->due |= at != copy->present;
    copy->present = NULL;
}

/* Takes the newest stamp. False: there has been no change since the last one was taken. */
static bool take_stamp(struct ph_copied_journal *journal, struct ph_journal_stamp *stamp)
{
    pthread_mutex_lock(&journal->copy->lock);
    bool changed = journal->due;
    journal->due = false;
    *stamp = journal->stamp;
    pthread_mutex_unlock(&journal->copy->lock);
    return changed;
}

/* No call to the mount lies between the stamp and the open, because on a slow one each stamp could
 * be outdated by then. */
static int copy_newest(struct ph_copied_journal *journal, struct ph_error *error)
{
    struct ph_journal_stamp stamp;
    int rc;
    take_stamp(journal, &stamp);
    do {
        *error = (struct ph_error){0};
        rc = copy_journal(journal->copy, journal, &stamp, error);
    } while (rc == PH_ENOTFOUND && take_stamp(journal, &stamp));
    return rc;
}

/* True: the folder was new, and so lacks the other journals. Releases the lock meanwhile. */
static bool copy_locked(struct ph_state_copy *copy, struct ph_copied_journal *journal)
{
    struct ph_error error = {0};
    struct ph_text aside = PH_TEXT_INIT;
    journal->due = false;
    begin_work_locked(copy, journal);
    bool is_new = false;
    int rc = claim_folder(copy, &is_new, &error);
    rc = rc ? rc : spare_former(copy, journal, &aside, &error);
    bool spared = rc == 0;
    if (rc == 0)
        rc = copy_newest(journal, &error);
    bool is_lost = rc == PH_ENOTFOUND || (rc && !has_file(copy->from, journal->name));
    end_work(copy, is_new);
    if (spared)
        end_comparison_locked(journal);
    if (rc == 0)
        end_comparisons_locked(copy, journal->name);
    if (aside.length)
        tell_aside_locked(journal, aside.data);
    ph_text_fini(&aside);
    bool superseded = has_successor_locked(journal); /* its hub has stopped, but may be held */
    bool by_writer = rc == PH_ENOTFOUND && (journal->rewriting || journal->due);
    if (!superseded && !by_writer)
        tell_locked(journal, rc ? &error : &copy->configuration->error);
    journal->error = error;
    /* Without its hub nobody writes a lost journal again. */
    journal->due |= rc && !superseded && (journal->news || !is_lost);
    return is_new;
}

/* Returns the descriptor or -errno. Releases the lock meanwhile. */
static int open_list_locked(struct ph_state_copy *copy)
{
    char *path = path_of(copy->from, copy->configuration->name, "");
    copy->configuration->due = false;
    pthread_mutex_unlock(&copy->lock);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    fd = fd < 0 ? -errno : fd;
    ph_free(path);
    pthread_mutex_lock(&copy->lock);
    return fd;
}

/* The list has no hub, so all hubs get its news; one that is due, with its own next copy. */
static void tell_of_list_locked(struct ph_copied_journal *list, const struct ph_error *error)
{
    list->error = *error;
    for (struct ph_copied_journal *at = list->next; at; at = at->next)
        if (!at->due)
            tell_locked(at, error);
}

/* Releases the lock meanwhile. */
static void copy_list_locked(struct ph_state_copy *copy, int fd)
{
    struct ph_copied_journal *list = copy->configuration;
    struct ph_error error = {0};
    bool is_new = false;
    begin_work_locked(copy, list);
    int rc = claim_folder(copy, &is_new, &error);
    if (rc == 0 && fd < 0 && fd != -ENOENT)
        rc = ph_error_set(&error, fd, "%s/%s: %s", copy->from, list->name, ph_error_text(fd));
    if (rc == 0 && fd >= 0 && !is_new)
        rc = put_file(copy->to, list->name, NULL, fd, &error);
    end_work(copy, is_new);
    list->due |= rc || is_new;
    tell_of_list_locked(list, &error);
}

/* A restored list that is newer than a journal would pass edits off as applied. So it is opened
 * before the journals, which its writer's rename does not disturb, and copied only after them. */
static void copy_due_locked(struct ph_state_copy *copy)
{
    bool has_list = copy->configuration->due, behind = false;
    struct ph_error held = {0}; /* by a stopped hub, which has no events of its own */
    int fd = has_list ? open_list_locked(copy) : -1;
    for (struct ph_copied_journal *at = copy->configuration->next; at && !copy->abandoned;
         at = at->next)
        if (at->due) {
            behind |= copy_locked(copy, at);
            behind |= at->due && at->error.code;
            if (at->due && at->error.code && !at->news)
                ph_error_set(&held, at->error.code,
                             "the list of configured children waits for a stopped hub: %s",
                             at->error.text);
        }
    if (has_list && (behind || copy->abandoned))
        copy->configuration->due = true;
    else if (has_list)
        copy_list_locked(copy, fd);
    if (fd < 0)
        return;
    if (held.code)
        tell_of_list_locked(copy->configuration, &held);
    pthread_mutex_unlock(&copy->lock);
    close(fd);
    pthread_mutex_lock(&copy->lock);
}

/* Copies what is due, and frees what is removed and done. */
static void do_round_locked(struct ph_state_copy *copy)
{
    copy_due_locked(copy);
    for (struct ph_copied_journal **link = &copy->journals, *at; (at = *link);) {
        bool done = !at->news && !at->due && (!at->error.code || has_successor_locked(at));
        link = done ? link : &at->next;
        if (done) {
            *link = at->next;
            free_journal(at);
        }
    }
}

static bool is_any_due_locked(const struct ph_state_copy *copy)
{
    for (const struct ph_copied_journal *at = copy->journals; at; at = at->next)
        if (at->due)
            return true;
    return false;
}

static void destroy(struct ph_state_copy *copy)
{
    for (struct ph_copied_journal *at = copy->journals, *next; at; at = next) {
        next = at->next;
        free_journal(at);
    }
    pthread_cond_destroy(&copy->changed);
    pthread_mutex_destroy(&copy->lock);
    ph_free(copy->from);
    ph_free(copy->to);
    ph_free(copy);
}

static uint64_t end_of_pause(uint64_t began_ms, uint64_t now_ms)
{
    uint64_t pause_ms = PAUSE_FACTOR * (now_ms - began_ms);
    pause_ms = pause_ms < PAUSE_MS_MIN ? PAUSE_MS_MIN : pause_ms;
    return now_ms + (pause_ms > PAUSE_MS_MAX ? PAUSE_MS_MAX : pause_ms);
}

static void *run(void *arg)
{
    struct ph_state_copy *copy = arg;
    uint64_t next_ms = 0;
    pthread_mutex_lock(&copy->lock);
    while (!copy->ending) {
        uint64_t began_ms = ph_now_ms();
        bool due = is_any_due_locked(copy);
        if (!due || began_ms < next_ms) {
            ph_cond_wait_until(&copy->changed, &copy->lock, due ? next_ms : UINT64_MAX);
            continue;
        }
        do_round_locked(copy);
        next_ms = end_of_pause(began_ms, ph_now_ms());
    }
    for (unsigned i = 0; i < 2; i++) /* a new folder makes more of them due */
        do_round_locked(copy);
    bool abandoned = copy->abandoned;
    copy->ended = true;
    pthread_cond_broadcast(&copy->changed);
    pthread_mutex_unlock(&copy->lock);
    if (abandoned)
        destroy(copy);
    return NULL;
}

static void set_late(const struct ph_state_copy *copy, struct ph_error *error)
{
    ph_error_set(error, PH_ETIMEOUT, "%s does not answer, or is slow", copy->to);
}

/* The thread that copies cannot say that it hangs. All journals that wait for it are told. */
static void *watch(void *arg)
{
    struct ph_state_copy *copy = arg;
    struct ph_error error = {0};
    set_late(copy, &error);
    pthread_mutex_lock(&copy->lock);
    while (!copy->ending) {
        bool late = copy->present && ph_now_ms() >= copy->late_ms;
        for (struct ph_copied_journal *at = copy->journals; late && at; at = at->next)
            if (at == copy->present || at->due || copy->present == copy->configuration)
                tell_locked(at, &error);
        ph_cond_wait_until(&copy->changed, &copy->lock,
                           copy->present && !late ? copy->late_ms : UINT64_MAX);
    }
    pthread_mutex_unlock(&copy->lock);
    return NULL;
}

/* Afterwards only the thread that copies is left. */
static void begin_end(struct ph_state_copy *copy)
{
    pthread_mutex_lock(&copy->lock);
    copy->ending = true;
    pthread_cond_broadcast(&copy->changed);
    pthread_mutex_unlock(&copy->lock);
    pthread_join(copy->watchdog, NULL);
}

static void ignore_news(void *arg, enum ph_copy_news news, const char *text)
{
    (void)arg;
    (void)news;
    (void)text;
}

int ph_state_copy_start(const struct ph_state_copy_setup *setup, struct ph_state_copy **started)
{
    struct ph_state_copy *copy = ph_alloc(sizeof *copy);
    copy->from = ph_copy_text(setup->state_dir, strlen(setup->state_dir));
    copy->to = path_of(setup->copy_dir, setup->node, "");
    copy->token = setup->token;
    copy->patience_ms = setup->patience_ms;
    copy->journals = copy->configuration = ph_alloc(sizeof *copy->configuration);
    *copy->configuration =
        (struct ph_copied_journal){.copy = copy, .name = "configuration", .news = ignore_news};
    pthread_mutex_init(&copy->lock, NULL);
    ph_cond_init(&copy->changed);
    int rc = ph_thread_start(&copy->watchdog, "ph-copy-watch", watch, copy, 0);
    if (rc == 0 && (rc = ph_thread_start(&copy->thread, "ph-copy", run, copy, 0)))
        begin_end(copy);
    if (rc)
        destroy(copy);
    else
        *started = copy;
    return rc;
}

void ph_state_copy_end(struct ph_state_copy *copy, struct ph_error *error)
{
    if (!copy)
        return;
    pthread_t thread = copy->thread;
    uint64_t deadline_ms = ph_now_ms() + copy->patience_ms;
    begin_end(copy);
    pthread_mutex_lock(&copy->lock);
    while (!copy->ended && ph_now_ms() < deadline_ms)
        ph_cond_wait_until(&copy->changed, &copy->lock, deadline_ms);
    bool abandoned = copy->abandoned = !copy->ended;
    for (const struct ph_copied_journal *at = copy->journals; error && at; at = at->next)
        if (at->error.code)
            *error = at->error;
    if (abandoned)
        set_late(copy, error);
    pthread_mutex_unlock(&copy->lock);
    if (abandoned) {
        pthread_detach(thread);
        return;
    }
    pthread_join(thread, NULL);
    destroy(copy);
}

/* ---- Journals -------------------------------------------------------------------------------- */

void ph_state_copy_note_configuration(struct ph_state_copy *copy)
{
    ph_state_copy_note_change(copy->configuration, (struct ph_journal_stamp){0});
}

struct ph_copied_journal *ph_state_copy_add(struct ph_state_copy *copy, const char *hub,
                                            struct ph_journal_stamp stamp, ph_copy_news_fn news,
                                            void *arg)
{
    struct ph_copied_journal *journal = ph_alloc(sizeof *journal);
    *journal = (struct ph_copied_journal){
        .copy = copy, .news = news, .arg = arg, .stamp = stamp, .due = true};
    snprintf(journal->name, sizeof journal->name, "hub-%s.journal", hub);
    journal->found = open_found(copy, journal->name);
    pthread_mutex_lock(&copy->lock);
    struct ph_copied_journal *last = copy->journals;
    while (last->next)
        last = last->next;
    last->next = journal; /* behind the last copy for an earlier hub of that name */
    pthread_cond_broadcast(&copy->changed);
    pthread_mutex_unlock(&copy->lock);
    return journal;
}

void ph_state_copy_expect_rewrite(struct ph_copied_journal *journal)
{
    pthread_mutex_lock(&journal->copy->lock);
    journal->rewriting = true;
    pthread_mutex_unlock(&journal->copy->lock);
}

void ph_state_copy_note_change(struct ph_copied_journal *journal, struct ph_journal_stamp stamp)
{
    struct ph_state_copy *copy = journal->copy;
    pthread_mutex_lock(&copy->lock);
    journal->stamp = stamp;
    journal->rewriting = false;
    if (!journal->due)
        pthread_cond_broadcast(&copy->changed);
    journal->due = true;
    pthread_mutex_unlock(&copy->lock);
}

void ph_state_copy_remove(struct ph_copied_journal *journal)
{
    struct ph_state_copy *copy = journal->copy;
    pthread_mutex_lock(&copy->lock);
    journal->news = NULL;
    pthread_mutex_unlock(&copy->lock);
}
