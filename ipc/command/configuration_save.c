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

struct saving {
    struct ph_configuration *configuration;
    struct ph_ids failing; /* names of the hubs whose journal fails */
    FILE *file;
    bool holds_back;
};

static bool note_failing(void *arg, struct ph_hub *hub)
{
    struct saving *saving = arg;
    if (ph_host_disk_fails(ph_host_of(hub)))
        (void)!ph_ids_add(&saving->failing, ph_hub_name(hub), strlen(ph_hub_name(hub)));
    return true;
}

/* Was the line edited or removed while the journal of its hub fails? The list must not be ahead of
 * that: a restart would take the edit for applied, and the former line for a newer one. */
static bool is_unkept_edit(const struct saving *saving, const struct ph_named_line *line)
{
    size_t cursor = 0;
    if (line->hash == line->saved || line->saved <= PH_NAMED_AGAIN)
        return false;
    for (const char *hub; (hub = ph_ids_next(&saving->failing, &cursor, NULL));)
        if (ph_line_is_in_hub(line, hub))
            return true;
    return false;
}

static void save_line(const void *node, VISIT when, void *arg)
{
    struct saving *saving = arg;
    struct ph_named_line *line = *(struct ph_named_line *const *)node;
    if ((when != postorder && when != leaf) || !line->hash)
        return;
    if (is_unkept_edit(saving, line))
        saving->holds_back = true;
    else
        line->saved = line->hash;
    ph_line_file_put(saving->file, line->key, line->saved);
}

static void save_ended(const void *node, VISIT when, void *file)
{
    const struct ph_named_line *line = *(struct ph_named_line *const *)node;
    if ((when == postorder || when == leaf) && line->ended && ph_line_is_named(line))
        ph_line_file_put_ended(file, line->key);
}

static void save_lines(void *arg, FILE *file)
{
    struct saving *saving = arg;
    saving->file = file;
    twalk_r(saving->configuration->lines, save_line, saving);
    twalk_r(saving->configuration->lines, save_ended, file);
}

static void save_again_at_the_end(struct ph_configuration *configuration)
{
    pthread_mutex_lock(&configuration->lock);
    configuration->unsaved = true;
    pthread_mutex_unlock(&configuration->lock);
}

int ph_configuration_save(struct ph_configuration *configuration, struct ph_node *node)
{
    struct saving saving = {.configuration = configuration};
    if (ph_state_dir_is_taken(node->state))
        return -EBUSY;
    ph_node_each_hub(node, note_failing, &saving);
    int rc = ph_line_file_write(configuration->path, save_lines, &saving);
    if (rc == 0)
        ph_state_dir_note_configuration(node->state);
    if (saving.holds_back)
        save_again_at_the_end(configuration);
    ph_ids_fini(&saving.failing);
    return rc;
}

void ph_configuration_save_or_say(struct ph_configuration *configuration,
                                  struct ph_session *session)
{
    int rc = configuration->path ? ph_configuration_save(configuration, session->node) : 0;
    if (rc == 0)
        return;
    save_again_at_the_end(configuration);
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
