/* Which hubs a node has at its start: those of its program, and those that the file creates; and
 * the handlers with which they begin (configuration.h). */
#include "engine/base/base.h"
#include "engine/node/host.h"
#include "ipc/command/configuration_inside.h"

static bool has(const struct ph_ids *hubs, const char *name)
{
    size_t cursor = 0;
    const char *hub;
    while ((hub = ph_ids_next(hubs, &cursor, NULL)))
        if (strcmp(hub, name) == 0)
            return true;
    return false;
}

void ph_configuration_give_hubs(struct ph_configuration *configuration, const struct ph_ids *names)
{
    size_t cursor = 0, length;
    for (const char *name; (name = ph_ids_next(names, &cursor, &length));)
        (void)!ph_ids_add(&configuration->given_hubs, name, length);
    configuration->began_node = true;
}

bool ph_configuration_makes_first_hub(const struct ph_configuration *configuration)
{
    return configuration->began_node && !configuration->given_hubs.count;
}

void ph_configuration_see_hub(struct ph_configuration *configuration, const char *name)
{
    (void)!ph_ids_add(&configuration->hubs, name, strlen(name));
}

bool ph_configuration_creates_hub(const struct ph_configuration *configuration, const char *name)
{
    return has(&configuration->hubs, name);
}

const struct ph_hub_lines *ph_configuration_hub_lines(const struct ph_configuration *configuration)
{
    return &configuration->hub_lines;
}

/* Whether a node creates `default` by itself depends on the whole file, which is not read yet. */
bool ph_configuration_lacks_hub(const struct ph_configuration *configuration, const char *name)
{
    if (!configuration->began_node || strcmp(name, "default") == 0)
        return false;
    return !has(&configuration->given_hubs, name) && !has(&configuration->hubs, name);
}

void ph_configuration_see_hook(struct ph_configuration *configuration,
                               const struct ph_session *session,
                               const struct ph_hook_options *options)
{
    ph_line_hooks_add(&configuration->seen_hooks,
                      session->hub ? ph_hub_name(session->hub) : session->coming, options);
}

void ph_configuration_see_hook_removal(struct ph_configuration *configuration,
                                       const struct ph_session *session, const char *id)
{
    ph_line_hooks_remove(&configuration->seen_hooks,
                         session->hub ? ph_hub_name(session->hub) : session->coming, id);
}

static void give_handlers(void *arg, struct ph_hub *hub)
{
    struct ph_configuration *configuration = arg;
    pthread_mutex_lock(&configuration->lock);
    ph_line_hooks_prepare(&configuration->hooks, hub, false);
    pthread_mutex_unlock(&configuration->lock);
}

void ph_configuration_prepare_other_hub(struct ph_configuration *configuration,
                                        struct ph_new_hub *hub)
{
    hub->prepare = give_handlers;
    hub->arg = configuration;
}
