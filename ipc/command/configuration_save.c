/* Writes the list of a configuration's children to the state directory (line_file.h). */
#include <errno.h>
#include <search.h>
#include <unistd.h>

#include "engine/base/error.h"
#include "engine/node/host_status.h"
#include "engine/node/node.h"
#include "engine/node/state_dir.h"
#include "ipc/command/command_run.h"
#include "ipc/command/configuration_inside.h"
#include "ipc/command/line_file.h"

static void save_line(const void *node, VISIT when, void *file)
{
    const struct ph_named_line *line = *(struct ph_named_line *const *)node;
    if ((when == postorder || when == leaf) && line->hash)
        ph_line_file_put(file, line->key, line->hash);
}

static void save_ended(const void *node, VISIT when, void *file)
{
    const struct ph_named_line *line = *(struct ph_named_line *const *)node;
    if ((when == postorder || when == leaf) && line->ended && ph_line_is_named(line))
        ph_line_file_put_ended(file, line->key);
}

static void save_lines(void *lines, FILE *file)
{
    twalk_r(lines, save_line, file);
    twalk_r(lines, save_ended, file);
}

static bool note_failing_disk(void *fails, struct ph_hub *hub)
{
    *(bool *)fails |= ph_host_disk_fails(ph_host_of(hub));
    return true;
}

/* The list must not be ahead of a journal: a restart would take an edit that the journal lacks for
 * applied, and the former line for a newer one. */
int ph_configuration_save(struct ph_configuration *configuration, struct ph_node *node)
{
    bool journal_fails = false;
    if (ph_state_dir_is_taken(node->state))
        return -EBUSY;
    ph_node_each_hub(node, note_failing_disk, &journal_fails);
    if (journal_fails)
        return -EIO;
    int rc = ph_line_file_write(configuration->path, save_lines, configuration->lines);
    if (rc == 0)
        ph_state_dir_note_configuration(node->state);
    return rc;
}

void ph_configuration_save_or_say(struct ph_configuration *configuration,
                                  struct ph_session *session)
{
    int rc = configuration->path ? ph_configuration_save(configuration, session->node) : 0;
    if (rc == 0)
        return;
    pthread_mutex_lock(&configuration->lock);
    configuration->unsaved = true; /* the node's end tries again */
    pthread_mutex_unlock(&configuration->lock);
    ph_session_warn(session, NULL,
                    "%s cannot be written: %s; an edit of the configuration while "
                    "this node is down may not be noticed",
                    configuration->path, ph_error_text(rc));
}

struct ending {
    struct ph_configuration *configuration;
    const struct ph_hub *hub;
};

static void note_ended(const void *node, VISIT when, void *arg)
{
    const struct ending *ending = arg;
    struct ph_named_line *line = *(struct ph_named_line *const *)node;
    if ((when != postorder && when != leaf) || !ph_line_is_in_hub(line, ph_hub_name(ending->hub)))
        return;
    const char *id = strchr(line->key, '/') + 1;
    bool ended =
        ph_line_is_named(line) && ph_line_has_ended(ending->hub, id, strlen(id), line->ended);
    ending->configuration->unsaved |= ended != line->ended;
    line->ended = ended;
}

void ph_configuration_note_ended(struct ph_configuration *configuration, const struct ph_hub *hub)
{
    if (!configuration || !configuration->path)
        return;
    pthread_mutex_lock(&configuration->lock);
    twalk_r(configuration->lines, note_ended, &(struct ending){configuration, hub});
    pthread_mutex_unlock(&configuration->lock);
}

static bool note_ended_of(void *configuration, struct ph_hub *hub)
{
    ph_configuration_note_ended(configuration, hub);
    return true;
}

int ph_configuration_save_ended(struct ph_configuration *configuration, struct ph_node *node)
{
    ph_line_starts_drop_locked(&configuration->starts);
    if (!configuration->path || !configuration->lines)
        return 0;
    ph_node_each_hub(node, note_ended_of, configuration);
    pthread_mutex_lock(&configuration->lock);
    bool unsaved = configuration->unsaved;
    pthread_mutex_unlock(&configuration->lock);
    bool removed = access(configuration->path, F_OK) < 0 && errno == ENOENT;
    return unsaved || removed ? ph_configuration_save(configuration, node) : 0;
}
