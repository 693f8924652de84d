/* Compares each run of the configuration with the list of children from the last run
 * (configuration.h). */
#include "ipc/command/configuration.h"

#include <pthread.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/hub/after.h"
#include "engine/node/configured.h"
#include "engine/node/host.h"
#include "engine/node/node.h"
#include "engine/spec/spec.h"
#include "ipc/command/command_run.h"
#include "ipc/command/configuration_inside.h"
#include "ipc/command/lasting_lines.h"
#include "ipc/command/line_file.h"
#include "ipc/command/matched_files.h"

enum { STOPPED_SHOWN = 20 }; /* ids in the remark about stopped children */

static const char said_twice[] =
    "an earlier line of the configuration starts it in another way, and holds; remove one of them";

/* ---- The list -------------------------------------------------------------------------------- */

static char *key_of(const char *hub, const char *id)
{
    struct ph_text key = PH_TEXT_INIT;
    ph_text_printf(&key, "%s/%s", hub, id);
    return key.data;
}

static struct ph_named_line *find(struct ph_configuration *configuration, const char *hub,
                                  const char *id)
{
    struct ph_named_line wanted = {.key = key_of(hub, id)};
    struct ph_named_line **found = tfind(&wanted, &configuration->lines, ph_named_line_compare);
    ph_free(wanted.key);
    return found ? *found : NULL;
}

/* Adds a line without a spec. */
static struct ph_named_line *add(struct ph_configuration *configuration, char *key)
{
    struct ph_named_line *line = ph_alloc(sizeof *line);
    line->key = key;
    pthread_mutex_lock(&configuration->lock);
    tsearch(line, &configuration->lines, ph_named_line_compare);
    pthread_mutex_unlock(&configuration->lock);
    return line;
}

/* `line`: as it was found; NULL: it was not there. */
static void note(struct ph_configuration *configuration, struct ph_named_line *line,
                 const char *hub, const char *id, uint64_t hash)
{
    if (!line)
        line = add(configuration, key_of(hub, id));
    pthread_mutex_lock(&configuration->lock);
    if (line->hash != hash)
        line->ended = false;
    line->hash = hash;
    line->seen = line->started = true;
    line->dropped = false;
    pthread_mutex_unlock(&configuration->lock);
}

/* A line was not applied, so the next run must not take it for an old one. Without an earlier list
 * it may have been old, and keeps its hash. So does one that a later run has edited again. */
static void take_back(void *arg, const char *hub, const char *id, struct ph_line_hashes hashes)
{
    struct ph_configuration *configuration = arg;
    uint64_t applied = hashes.applied;
    pthread_mutex_lock(&configuration->lock);
    struct ph_named_line *line = find(configuration, hub, id);
    if (line && line->hash == hashes.asked &&
        (applied > PH_APPLIED_ENDED || applied == PH_APPLIED_GONE)) {
        line->hash = applied == PH_APPLIED_GONE ? PH_NAMED_AGAIN : applied;
        configuration->unsaved = true;
    }
    pthread_mutex_unlock(&configuration->lock);
}

/* A line that an edit has added is new, also if its child has a tombstone, as when it comes from
 * the file of another node. Without an earlier list that is not known. */
static uint64_t applied_of(const struct ph_configuration *configuration,
                           const struct ph_named_line *line)
{
    if (!line || !line->hash || line->hash == PH_ONLY_NAMED)
        return configuration->has_past ? PH_APPLIED_GONE : 0;
    return line->hash == PH_NAMED_AGAIN ? PH_APPLIED_GONE : line->hash;
}

bool ph_configuration_names(struct ph_configuration *configuration, const char *hub, const char *id)
{
    pthread_mutex_lock(&configuration->lock);
    const struct ph_named_line *line = find(configuration, hub, id);
    bool named = configuration->file && line && ph_line_is_named(line) && !line->dropped;
    pthread_mutex_unlock(&configuration->lock);
    return named;
}

/* ---- On the disk ----------------------------------------------------------------------------- */

static void load_line(void *configuration, const char *hub, const char *id, uint64_t hash)
{
    note(configuration, find(configuration, hub, id), hub, id, hash);
    find(configuration, hub, id)->saved = hash;
}

static void load_ended(void *configuration, const char *hub, const char *id)
{
    struct ph_named_line *line = find(configuration, hub, id);
    if (line)
        line->ended = true;
}

/* Children that a damaged file lacks count as new. */
static void load(struct ph_configuration *configuration)
{
    static const struct ph_line_file_calls calls = {.line = load_line, .ended = load_ended};
    configuration->unread = ph_line_file_read(configuration->path, &calls, configuration);
}

struct ph_configuration *ph_configuration_create(const char *state_dir)
{
    struct ph_configuration *configuration = ph_alloc(sizeof *configuration);
    struct ph_text path = PH_TEXT_INIT;
    pthread_mutex_init(&configuration->lock, NULL);
    configuration->lasting = ph_lasting_lines_create();
    configuration->matched = ph_matched_files_create();
    configuration->starts = (struct ph_line_starts){.refused = take_back, .arg = configuration};
    if (!state_dir)
        return configuration;
    ph_text_printf(&path, "%s/configuration", state_dir);
    configuration->path = path.data;
    return configuration;
}

void ph_configuration_set_file(struct ph_configuration *configuration, const char *path)
{
    if (path && configuration->path && !configuration->loaded)
        load(configuration);
    configuration->loaded |= path != NULL;
    pthread_mutex_lock(&configuration->lock);
    ph_free(configuration->file);
    configuration->file = path ? ph_copy_text(path, strlen(path)) : NULL;
    pthread_mutex_unlock(&configuration->lock);
}

bool ph_configuration_file(struct ph_configuration *configuration, struct ph_text *path)
{
    pthread_mutex_lock(&configuration->lock);
    bool known = configuration->file != NULL;
    if (known)
        ph_text_put(path, configuration->file);
    pthread_mutex_unlock(&configuration->lock);
    return known;
}

static void copy_line(const void *node, VISIT when, void *arg)
{
    const struct ph_named_line *line = *(struct ph_named_line *const *)node;
    if (when == postorder || when == leaf)
        add(arg, ph_copy_text(line->key, strlen(line->key)))->hash = line->hash;
}

struct ph_configuration *ph_configuration_copy(struct ph_configuration *configuration)
{
    struct ph_configuration *copy = ph_alloc(sizeof *copy);
    pthread_mutex_init(&copy->lock, NULL);
    copy->is_copy = true;
    copy->lasting = configuration->lasting;
    copy->matched = ph_matched_files_copy(configuration->matched);
    copy->given_hubs = configuration->given_hubs;
    copy->began_node = configuration->began_node;
    pthread_mutex_lock(&configuration->lock);
    if (configuration->file)
        twalk_r(configuration->lines, copy_line, copy);
    memcpy(copy->home, configuration->home, sizeof copy->home);
    ph_line_hooks_add_all(&copy->hooks, &configuration->hooks);
    pthread_mutex_unlock(&configuration->lock);
    return copy;
}

void ph_configuration_destroy(struct ph_configuration *configuration)
{
    if (!configuration)
        return;
    tdestroy(configuration->lines, ph_named_line_free);
    pthread_mutex_destroy(&configuration->lock);
    ph_matched_files_destroy(configuration->matched);
    if (!configuration->is_copy) {
        ph_lasting_lines_destroy(configuration->lasting);
        ph_ids_fini(&configuration->given_hubs);
    }
    ph_changes_fini(&configuration->changes);
    ph_ids_fini(&configuration->hubs);
    ph_settings_fini(&configuration->settings);
    ph_line_hooks_fini(&configuration->hooks);
    ph_line_hooks_fini(&configuration->seen_hooks);
    ph_hub_lines_fini(&configuration->hub_lines);
    ph_free(configuration->file);
    ph_free(configuration->path);
    ph_free(configuration);
}

/* ---- A run -------------------------------------------------------------------------------------
 */

static void forget_seen(const void *node, VISIT when, void *unused)
{
    (void)unused;
    struct ph_named_line *line = *(struct ph_named_line *const *)node;
    if (when == postorder || when == leaf)
        line->seen = line->own = line->edited = line->compared = line->started = line->stopped =
            false;
}

void ph_configuration_begin(struct ph_configuration *configuration, bool compares)
{
    ph_line_starts_review_locked(&configuration->starts);
    twalk_r(configuration->lines, forget_seen, NULL);
    ph_changes_fini(&configuration->changes);
    configuration->changes = (struct ph_changes){.explains = configuration->is_copy};
    ph_ids_fini(&configuration->hubs);
    ph_settings_fini(&configuration->settings);
    configuration->settings = (struct ph_settings){0};
    ph_line_hooks_fini(&configuration->seen_hooks);
    configuration->compares = compares;
    configuration->has_past = compares || configuration->lines;
    configuration->complete = configuration->retries = false;
    configuration->stops = 0;
    configuration->refusal = 0;
}

void ph_configuration_use_home(struct ph_configuration *configuration, struct ph_session *session)
{
    if (configuration->home[0])
        ph_session_expect_hub(session, configuration->home);
}

static bool take_home(void *arg, struct ph_hub *hub)
{
    struct ph_configuration *configuration = arg;
    pthread_mutex_lock(&configuration->lock);
    snprintf(configuration->home, sizeof configuration->home, "%s", ph_hub_name(hub));
    pthread_mutex_unlock(&configuration->lock);
    return false;
}

struct ph_lasting_lines *ph_configuration_lasting(struct ph_configuration *configuration)
{
    return configuration->lasting;
}

struct ph_matched_files *ph_configuration_matched(struct ph_configuration *configuration)
{
    return configuration->matched;
}

struct ph_changes *ph_configuration_changes(struct ph_configuration *configuration)
{
    return &configuration->changes;
}

void ph_configuration_see_options(struct ph_configuration *configuration, const char *hub,
                                  const struct ph_hub_options *options,
                                  const struct ph_hub_options *before)
{
    if (configuration->compares)
        ph_changes_add_options(&configuration->changes, hub, options, before);
}

void ph_configuration_see_command(struct ph_configuration *configuration,
                                  const struct ph_session *session)
{
    configuration->stops += ph_word_is(&session->statement->words[0], "stop");
    configuration->joins +=
        !configuration->compares && ph_word_is(&session->statement->words[0], "join");
    if (configuration->compares)
        ph_changes_add_command(&configuration->changes,
                               session->hub ? ph_hub_name(session->hub) : session->coming,
                               session->statement);
}

struct outdated {
    struct ph_hub *hub;
    struct ph_ids ids;
};

static void collect_outdated(const void *node, VISIT when, void *arg)
{
    struct outdated *outdated = arg;
    const struct ph_named_line *line = *(struct ph_named_line *const *)node;
    const char *id = strchr(line->key, '/') + 1;
    if ((when == postorder || when == leaf) &&
        ph_line_is_in_hub(line, ph_hub_name(outdated->hub)) &&
        (line->seen ? line->edited : ph_line_is_named(line)))
        (void)!ph_ids_add(&outdated->ids, id, strlen(id));
    if (outdated->ids.count == PH_HUB_BATCH)
        ph_hub_outdate(outdated->hub, &outdated->ids);
}

static void prepare_hub(void *arg, struct ph_hub *hub)
{
    struct ph_configuration *configuration = arg;
    struct outdated outdated = {.hub = hub};
    ph_line_hooks_prepare(&configuration->seen_hooks, hub, true);
    twalk_r(configuration->lines, collect_outdated, &outdated);
    if (outdated.ids.count)
        ph_hub_outdate(hub, &outdated.ids);
}

void ph_configuration_prepare_hub(struct ph_configuration *configuration, struct ph_new_hub *hub)
{
    hub->prepare = prepare_hub;
    hub->arg = configuration;
}

int ph_configuration_create_hub(struct ph_configuration *configuration, struct ph_node *node,
                                const char *name, const char *const *options, size_t count,
                                struct ph_error *error)
{
    struct ph_new_hub wanted = {.name = name, .options = options, .option_count = count};
    struct ph_hub *hub;
    if (configuration)
        ph_configuration_prepare_hub(configuration, &wanted);
    int rc = ph_hub_create_from(node, &wanted, &hub, error);
    if (rc == 0)
        ph_hub_put(hub);
    return rc;
}

void ph_configuration_see_setting(struct ph_configuration *configuration, const char *key,
                                  const char *value)
{
    struct ph_error ignored;
    (void)!ph_settings_set(&configuration->settings, key, value, "config", &ignored);
}

const struct ph_settings *ph_configuration_settings(const struct ph_configuration *configuration)
{
    return &configuration->settings;
}

/* Adds the changes of the children that had the same spec in the last run. */
static int compare_group(struct ph_configuration *configuration, struct ph_session *session,
                         struct ph_ids *ids, struct ph_spec *line, uint64_t applied)
{
    if (!session->hub) {
        ph_changes_add_new(&configuration->changes, session->coming, ids);
        return 0;
    }
    return ids->count ? ph_changes_add_line(&configuration->changes, session, ids, line, applied,
                                            configuration->stops > 0)
                      : 0;
}

int ph_configuration_see(struct ph_configuration *configuration, struct ph_session *session,
                         struct ph_ids *ids, struct ph_spec *spec)
{
    const char *hub = session->hub ? ph_hub_name(session->hub) : session->coming, *id;
    struct ph_ids group = {0};
    size_t cursor = 0, length;
    uint64_t applied = 0, hash = spec ? ph_spec_hash(spec) : 0;
    bool same = *hub && session->same != PH_SAME_NOT;
    int rc = 0;
    while (*hub && rc == 0 && (id = ph_ids_next(ids, &cursor, &length))) {
        struct ph_named_line *line = find(configuration, hub, id);
        if (!line)
            line = add(configuration, key_of(hub, id));
        line->seen = true;
        line->edited |= spec && !line->own && ph_line_is_named(line) && line->hash != hash;
        line->own |= spec != NULL;
        /* A `stop` between two lines may end the child, and then the second one counts. */
        if (spec && line->compared && line->first != hash &&
            line->stops_before == configuration->stops)
            ph_changes_add_refused(&configuration->changes, session, hub, id, said_twice);
        if (!configuration->compares || !spec || line->compared) {
            same = false;
            continue;
        }
        line->compared = true;
        line->first = hash;
        line->stops_before = configuration->stops;
        if (session->hub && ph_line_holds(session->hub, id, length, spec)) {
            /* After a `stop` the second pass must not skip the line: it may have to start it. */
            line->started = line->hash == hash && !configuration->stops;
            same &= line->started;
            continue;
        }
        same = false;
        if (applied_of(configuration, line) != applied)
            rc = compare_group(configuration, session, &group, spec, applied);
        applied = applied_of(configuration, line);
        if (rc == 0)
            rc = ph_ids_add(&group, id, length);
    }
    if (rc == 0)
        rc = compare_group(configuration, session, &group, spec, applied);
    session->same = same ? PH_SAME_ALL : PH_SAME_NOT;
    ph_ids_fini(&group);
    ph_ids_fini(ids);
    return rc;
}

/* Only after a complete first pass: otherwise `seen` is that of a file that was refused. */
static void drop_unseen(const void *node, VISIT when, void *arg)
{
    struct ph_named_line *line = *(struct ph_named_line *const *)node;
    (void)when;
    (void)arg;
    line->dropped = !line->seen;
}

/* A node may be killed before the run ends. Its journal then has the children of new lines, which
 * must end if the lines are removed. And another node that drops such a line may ask before its
 * turn. */
static void name_new(const void *node, VISIT when, void *any)
{
    struct ph_named_line *line = *(struct ph_named_line *const *)node;
    (void)when;
    if (!line->own || ph_line_is_named(line))
        return;
    line->hash = line->hash ? PH_NAMED_AGAIN : PH_ONLY_NAMED;
    *(bool *)any = true;
}

/* Puts the handlers of this run in force for new hubs. Returns the former ones. */
static struct ph_line_hooks adopt_hooks(struct ph_configuration *configuration)
{
    pthread_mutex_lock(&configuration->lock);
    struct ph_line_hooks before = configuration->hooks;
    configuration->hooks = (struct ph_line_hooks){0};
    ph_line_hooks_add_all(&configuration->hooks, &configuration->seen_hooks);
    pthread_mutex_unlock(&configuration->lock);
    return before;
}

/* The list changes first, so that a hub which a command creates meanwhile gets the new handlers. */
static int change_hooks(struct ph_configuration *configuration, struct ph_session *session)
{
    struct ph_line_hooks before = adopt_hooks(configuration);
    int rc = 0;
    if (configuration->compares) /* at the start the hubs have begun with them */
        rc = ph_line_hooks_change(&before, &configuration->seen_hooks, session,
                                  &configuration->changes, configuration->is_copy);
    ph_line_hooks_fini(&before);
    return rc;
}

/* All lines are dropped before the first question. So of nodes that reload at the same time, at
 * least the last one finds that no other names the child. */
int ph_configuration_stop_gone(struct ph_configuration *configuration, struct ph_session *session)
{
    configuration->complete = true;
    ph_hub_lines_fini(&configuration->hub_lines);
    configuration->hub_lines = session->hub_lines;
    session->hub_lines = (struct ph_hub_lines){0};
    pthread_mutex_lock(&configuration->lock);
    bool any_new = false;
    twalk_r(configuration->lines, drop_unseen, NULL);
    twalk_r(configuration->lines, name_new, &any_new);
    pthread_mutex_unlock(&configuration->lock);
    if (any_new && configuration->path) /* a failure is told at the end of the run */
        (void)!ph_configuration_save(configuration, session->node);
    if (configuration->compares)
        ph_changes_add_settings(&configuration->changes, session, &configuration->settings);
    ph_changes_say_kept(&configuration->changes, session);
    int rc = change_hooks(configuration, session);
    return rc || configuration->joins ? rc : ph_dropped_lines_stop(configuration, session);
}

/* Does its `after=` name a line that is still to come? */
static bool is_early(struct ph_configuration *configuration, const char *hub,
                     const struct ph_spec *spec)
{
    const char *rest = spec->after, *name;
    size_t length;
    bool early = false;
    while (!early && (name = ph_after_next(&rest, &length))) {
        char *id = ph_copy_text(name, length);
        const struct ph_named_line *line = find(configuration, hub, id);
        early = line && line->seen && !line->started;
        ph_free(id);
    }
    return early;
}

/* Requests the children that had the same spec in the last run. */
static int start_group(struct ph_configuration *configuration, struct ph_session *session,
                       struct ph_ids *ids, struct ph_spec *spec, uint64_t applied)
{
    const struct ph_start_options options = {
        .if_exists = PH_IF_EXISTS_KEEP, .applied = applied, .force = session->place.force};
    if (ids->count == 0)
        return 0;
    return ph_line_starts_add(&configuration->starts, session, ids, spec, &options,
                              is_early(configuration, ph_hub_name(session->hub), spec));
}

static void await_starts(struct ph_configuration *configuration, struct ph_session *session)
{
    int refusal = ph_line_starts_end(&configuration->starts, session);
    if (!configuration->refusal)
        configuration->refusal = refusal;
}

void ph_configuration_prepare_stop(struct ph_configuration *configuration,
                                   struct ph_session *session, const struct ph_ids *ids)
{
    size_t cursor = 0, length;
    for (const char *id; (id = ph_ids_next(ids, &cursor, &length));) {
        struct ph_named_line *line = find(configuration, ph_hub_name(session->hub), id);
        if (line && line->started)
            await_starts(configuration, session);
        if (line && ph_line_runs(session->hub, id, length))
            line->stopped = true;
    }
}

/* Requests the children that a `stop` of the file has ended. By difference they would stay down. */
static int start_stopped(struct ph_configuration *configuration, struct ph_session *session,
                         const struct ph_ids *ids, struct ph_spec *spec)
{
    const struct ph_start_options options = {.if_exists = PH_IF_EXISTS_REPLACE};
    const char *hub = ph_hub_name(session->hub), *id;
    struct ph_ids stopped = {0};
    size_t cursor = 0, length;
    int rc = 0;
    while (configuration->stops && rc == 0 && (id = ph_ids_next(ids, &cursor, &length))) {
        struct ph_named_line *line = find(configuration, hub, id);
        if (!line || !line->stopped)
            continue;
        line->stopped = false;
        note(configuration, line, hub, id, ph_spec_hash(spec));
        rc = ph_ids_add(&stopped, id, length);
    }
    if (rc == 0 && stopped.count)
        rc = ph_line_starts_add(&configuration->starts, session, &stopped, spec, &options,
                                is_early(configuration, hub, spec));
    ph_ids_fini(&stopped);
    return rc;
}

void ph_configuration_hub_came(struct ph_configuration *configuration, struct ph_session *session)
{
    if (configuration->complete && !configuration->joins)
        (void)!ph_dropped_lines_stop(configuration, session);
}

void ph_configuration_joined(struct ph_configuration *configuration, struct ph_session *session)
{
    if (configuration->joins && --configuration->joins == 0)
        ph_configuration_hub_came(configuration, session);
}

void ph_configuration_release(struct ph_configuration *configuration)
{
    ph_line_starts_release(&configuration->starts);
}

/* Two lines for one child: only the first one counts. */
static int refuse_twice(struct ph_session *session, const struct ph_named_line *line,
                        const char *id, uint64_t hash)
{
    if (line->hash == hash || line->hash == PH_ONLY_NAMED) /* the first one was doubtful */
        return 0;
    return ph_session_error(session, NULL, PH_EREFUSED, "%s: %s", id, said_twice);
}

int ph_configuration_start(struct ph_configuration *configuration, struct ph_session *session,
                           struct ph_ids *ids, struct ph_spec *spec)
{
    const char *hub = ph_hub_name(session->hub), *id;
    uint64_t hash = ph_spec_hash(spec), applied = 0;
    struct ph_ids group = {0};
    size_t cursor = 0, length;
    int rc = start_stopped(configuration, session, ids, spec), twice = 0;
    while ((id = ph_ids_next(ids, &cursor, &length))) {
        struct ph_named_line *line = find(configuration, hub, id);
        uint64_t before = applied_of(configuration, line);
        if (line && line->started) {
            int refused = refuse_twice(session, line, id, hash);
            twice = refused ? refused : twice;
            continue;
        }
        /* The missing file may have set its variables. As an old line it changes no child that the
         * hub knows, and for the next run it was never applied. */
        bool doubtful = session->follows_gap && before != hash;
        note(configuration, line, hub, id, doubtful ? PH_ONLY_NAMED : hash);
        before = doubtful ? hash : before;
        /* A new hub waits for an edited line (prepare_hub). A lock may hold the edit before it. */
        bool awaited =
            line && line->edited && (!session->place.again || configuration->starts.locked);
        if (!awaited && ph_line_holds(session->hub, id, length, spec))
            continue;
        if (line && line->ended && !session->place.again)
            before = PH_APPLIED_ENDED;
        if (rc == 0 && before != applied)
            rc = start_group(configuration, session, &group, spec, applied);
        applied = before;
        if (rc == 0)
            rc = ph_ids_add(&group, id, length);
        else
            take_back(configuration, hub, id, (struct ph_line_hashes){hash, before});
    }
    if (rc == 0)
        rc = start_group(configuration, session, &group, spec, applied);
    ph_ids_fini(&group);
    ph_ids_fini(ids);
    return rc ? rc : twice;
}

/* ---- Its end -----------------------------------------------------------------------------------
 */

struct stopped {
    const struct ph_hub *hub;
    struct ph_text ids;
    size_t count;
};

static void collect_stopped(const void *node, VISIT when, void *arg)
{
    struct stopped *stopped = arg;
    const struct ph_named_line *line = *(struct ph_named_line *const *)node;
    const char *id = strchr(line->key, '/') + 1;
    if ((when != postorder && when != leaf) || !line->seen ||
        !ph_line_is_in_hub(line, ph_hub_name(stopped->hub)))
        return;
    ph_rcu_enter();
    const struct ph_child *child =
        ph_registry_find_past_rcu(stopped->hub->registry, id, strlen(id));
    bool counts = child && ph_child_state(child) == (enum ph_state)PH_CHILD_STOPPED;
    ph_rcu_exit();
    if (!counts || ++stopped->count > STOPPED_SHOWN)
        return;
    ph_text_put(&stopped->ids, stopped->ids.length ? ", " : "");
    ph_text_printable(&stopped->ids, id, strlen(id));
}

/* The administrator who stopped them may have forgotten it since. */
static void say_stopped(struct ph_configuration *configuration, struct ph_session *session)
{
    struct stopped stopped = {.hub = session->hub};
    if (session->hub)
        twalk_r(configuration->lines, collect_stopped, &stopped);
    if (stopped.count)
        ph_session_note(session, "stopped earlier by a command, and not started: %s%s",
                        ph_text_str(&stopped.ids), stopped.count > STOPPED_SHOWN ? ", …" : "");
    ph_text_fini(&stopped.ids);
}

static bool end_outdated(void *arg, struct ph_hub *hub)
{
    (void)arg;
    ph_hub_release_outdated(hub, &(struct ph_ids){0});
    return true;
}

int ph_configuration_end(struct ph_configuration *configuration, struct ph_session *session)
{
    configuration->joins = 0;
    ph_configuration_hub_came(configuration, session); /* for all that could not be asked before */
    struct ph_line_hooks before = adopt_hooks(configuration); /* a first pass may have failed */
    ph_line_hooks_fini(&before);
    int refusal = ph_line_starts_end(&configuration->starts, session);
    ph_node_each_hub(session->node, end_outdated, NULL);
    if (!configuration->home[0])
        ph_node_each_hub(session->node, take_home, configuration);
    if (!session->place.again)
        say_stopped(configuration, session);
    if (configuration->unread)
        ph_session_warn(session, NULL,
                        "%s cannot be read: %s; stop the children of lines that were removed while "
                        "this node was down",
                        configuration->path, ph_error_text(configuration->unread));
    configuration->unread = 0;
    ph_dropped_lines_prune(configuration, session);
    ph_configuration_save_or_say(configuration, session);
    return refusal ? refusal : configuration->refusal;
}

static void forget_compared(const void *node, VISIT when, void *arg)
{
    (void)when;
    (void)arg;
    (*(struct ph_named_line *const *)node)->compared = false;
}

bool ph_configuration_is_open(const struct ph_configuration *configuration)
{
    return configuration->open;
}

void ph_configuration_retry(struct ph_configuration *configuration, struct ph_session *session)
{
    configuration->compares = configuration->open = false;
    configuration->retries = true;
    twalk_r(configuration->lines, forget_compared, NULL);
    (void)!ph_dropped_lines_stop(configuration, session);
    if (!configuration->open)
        ph_configuration_save_or_say(configuration, session);
}
