#include "ipc/api/frontend.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/base/thread.h"
#include "engine/child/keeper/holder.h"
#include "engine/child/process/monitor.h"
#include "ipc/api/metrics_server.h"
#include "ipc/command/settings.h"
#include "ipc/control/control.h"
#include "ipc/control/control_access.h"
#include "ipc/control/control_socket.h"
#include "ipc/control/remote.h"
#include "ipc/link/keys.h"
#include "ipc/link/links.h"

struct frontend {
    struct ph_node_frontend base;
    struct ph_node *node;
    struct ph_session_place place;
    struct ph_linking linking;
    atomic_bool links_begun;              /* somebody starts the links, or has */
    struct ph_control *control, *readers; /* the second one only reads */
    _Atomic(struct ph_metrics_server *) metrics;
    struct ph_text control_endpoint, metrics_endpoint;
};

/* ---- Links ---------------------------------------------------------------------------------- */

static struct ph_links *links_of(struct frontend *frontend)
{
    /* Acquire: pairs with the release in link_node. */
    return atomic_load_explicit(&frontend->linking.links, memory_order_acquire);
}

/* The options have the rules and the messages of the settings of the same names. */
static int check_options(const struct ph_listen_options *options, struct ph_error *error)
{
    const struct ph_meta given[] = {
        {"listen", options->listen},   {"join", options->join},
        {"keys", options->keys},       {"advertise", options->advertise},
        {"cluster", options->cluster}, {"beacon", options->beacon},
    };
    struct ph_settings settings = {0};
    int rc = 0;
    for (size_t i = 0; i < PH_COUNT_OF(given) && rc == 0; i++)
        if (given[i].value)
            rc = ph_settings_set(&settings, given[i].key, given[i].value, "option", error);
    if (rc == 0)
        rc = ph_settings_check(&settings, error);
    ph_settings_fini(&settings);
    return rc;
}

/* "A,B,C" taken apart in place. */
static size_t split(char *text, const char **parts, size_t most)
{
    size_t count = 0;
    char *state = NULL;
    for (char *part = strtok_r(text, ",", &state); part && count < most;
         part = strtok_r(NULL, ",", &state))
        parts[count++] = part;
    return count;
}

static int start_links(struct ph_node *node, const struct ph_listen_options *options,
                       struct ph_links **links, struct ph_error *error)
{
    const char *seeds = options->join ? options->join : "", *joins[PH_LINKS_JOINS_MAX];
    char *copy = ph_copy_text(seeds, strlen(seeds));
    struct ph_links_config config = {
        .listen = options->listen,
        .advertise = options->advertise,
        .joins = joins,
        .join_count = split(copy, joins, PH_LINKS_JOINS_MAX),
        .cluster = options->cluster ? options->cluster : PH_CLUSTER_DEFAULT,
        .beacon = options->beacon,
    };
    int rc = options->keys ? ph_keys_open(options->keys, node->name, &config.keys, error) : 0;
    if (rc == 0)
        rc = ph_links_start(node, &config, links, error);
    if (rc < 0)
        ph_keys_close(config.keys);
    ph_free(copy);
    return rc;
}

/* libzmq aborts if it gets no thread, and links that have begun cannot be taken back. */
static int check_threads(struct ph_error *error)
{
    enum { THREADS = 5 }; /* two of libzmq, ph-links, ph-keys and ph-remote */
    int rc = ph_threads_try(THREADS);
    return rc ? ph_error_set(error, rc, "too few threads are left for the links: " PH_THREADS_CURE)
              : 0;
}

static int link_node(struct frontend *frontend, const struct ph_listen_options *options,
                     struct ph_error *error)
{
    struct ph_links *links;
    struct ph_remote *remote = NULL;
    int rc = check_options(options, error);
    if (rc == 0)
        rc = check_threads(error);
    if (rc == 0)
        rc = start_links(frontend->node, options, &links, error);
    if (rc)
        return rc;
    rc = ph_remote_start_links(frontend->node, links, frontend->place.lines, &remote);
    if (rc)
        ph_error_set(error, rc, "cannot serve other nodes: %s", ph_error_text(rc));
    atomic_store_explicit(&frontend->linking.remote, remote, memory_order_release);
    atomic_store_explicit(&frontend->linking.links, links, memory_order_release);
    return rc;
}

static int listen_once(void *arg, const struct ph_listen_options *options, struct ph_error *error)
{
    struct frontend *frontend = arg;
    /* Acquire and release: whoever begins after a failure finds what that has left. */
    if (atomic_exchange_explicit(&frontend->links_begun, true, memory_order_acq_rel)) {
        struct ph_links *links = links_of(frontend);
        return ph_error_set(error, PH_EEXISTS, "this node listens already, at %s",
                            links ? ph_links_endpoint(links) : "an endpoint just given to it");
    }
    int rc = link_node(frontend, options, error);
    if (!links_of(frontend))
        atomic_store_explicit(&frontend->links_begun, false, memory_order_release);
    return rc;
}

/* ---- Life ----------------------------------------------------------------------------------- */

static void close_control(struct frontend *frontend)
{
    ph_control_stop(frontend->readers);
    ph_control_stop(frontend->control);
    frontend->control = frontend->readers = NULL;
}

static void close_clients(struct ph_node_frontend *base)
{
    struct frontend *frontend = ph_container_of(base, struct frontend, base);
    ph_metrics_server_stop(
        atomic_exchange_explicit(&frontend->metrics, NULL, memory_order_acq_rel));
    ph_control_close(frontend->readers);
    ph_control_close(frontend->control);
    ph_remote_stop(atomic_exchange_explicit(&frontend->linking.remote, NULL, memory_order_acq_rel));
}

static void destroy(struct ph_node_frontend *base)
{
    struct frontend *frontend = ph_container_of(base, struct frontend, base);
    struct ph_links *links = links_of(frontend);
    if (links) {
        struct ph_keys *keys = ph_links_keys(links);
        ph_links_leave(links);
        ph_links_stop(links);
        ph_keys_close(keys);
    }
    close_control(frontend);
    ph_text_fini(&frontend->control_endpoint);
    ph_text_fini(&frontend->metrics_endpoint);
    ph_free(frontend);
}

static struct frontend *frontend_of(struct ph_node *node)
{
    pthread_mutex_lock(&node->lock);
    if (!node->frontend) {
        struct frontend *made = ph_alloc(sizeof *made);
        *made = (struct frontend){
            .base = {.close = close_clients, .destroy = destroy},
            .node = node,
            .place = {.linking = &made->linking, .ask = ph_remote_run},
            .linking = {.listen = listen_once, .arg = made},
        };
        node->frontend = &made->base;
    }
    pthread_mutex_unlock(&node->lock);
    return ph_container_of(node->frontend, struct frontend, base);
}

struct ph_session_place *ph_frontend_place(struct ph_node *node)
{
    return &frontend_of(node)->place;
}

struct ph_links *ph_frontend_links(struct ph_node *node)
{
    return links_of(frontend_of(node));
}

void ph_frontend_note_end(struct ph_node *node)
{
    ph_control_note_end(frontend_of(node)->control);
    if (node->state)
        ph_holder_note_end(ph_state_dir_lock(node->state));
}

pid_t ph_frontend_ending(const char *state_dir)
{
    struct ph_text path = PH_TEXT_INIT;
    ph_text_printf(&path, "%s/lock", state_dir);
    pid_t holder = ph_holder_ending(path.data);
    ph_text_fini(&path);
    return holder;
}

void ph_frontend_await_logs(struct ph_node *node, struct ph_text *losses)
{
    ph_monitor_await_logs_any(node->monitor, ph_deadline(ph_now_ms(), ph_node_stop_ms(node)),
                              losses);
}

/* ---- Ports ---------------------------------------------------------------------------------- */

int ph_node_listen(struct ph_node *node, const struct ph_listen_options *given,
                   struct ph_error *error)
{
    struct ph_listen_options options = given ? *given : (struct ph_listen_options){0};
    if (!options.listen)
        options.listen = "tcp://127.0.0.1:*";
    return listen_once(frontend_of(node), &options, error);
}

int ph_node_join(struct ph_node *node, const char *endpoint, struct ph_error *error)
{
    struct ph_links *links = ph_frontend_links(node);
    if (!links)
        return ph_error_set(error, PH_EREFUSED,
                            "this node has no links: call ph_node_listen first");
    int rc = ph_links_join(links, endpoint, error);
    if (rc == 0)
        ph_node_expect_others(node);
    return rc < 0 ? rc : 0;
}

int ph_keygen(const char *directory, const char *invitation, char public_key[PH_PUBLIC_KEY_SIZE],
              struct ph_error *error)
{
    _Static_assert(PH_PUBLIC_KEY_SIZE == PH_KEY_TEXT + 1, "a key and its NUL");
    struct ph_keys *keys;
    struct ph_key secret, open;
    int rc = ph_keys_generate(directory, invitation, error);
    if (rc == 0) /* the node gets its name later; the key is the same under each */
        rc = ph_keys_open(directory, "", &keys, error);
    if (rc)
        return rc;
    ph_keys_own(keys, &secret, &open);
    ph_keys_close(keys);
    explicit_bzero(&secret, sizeof secret);
    ph_key_write(&open, public_key);
    return 0;
}

static int open_control(struct frontend *frontend, const struct ph_control_options *options,
                        struct ph_error *error)
{
    struct ph_control_access access = {.beside = options->readers};
    const struct ph_control_owner owner = {options->shutdown, options->moved, options->arg,
                                           &frontend->place};
    int rc = ph_control_access_parse(options->group, &access, error);
    if (rc == 0)
        rc = ph_control_open(frontend->node, options->endpoint, &access, &owner, &frontend->control,
                             error);
    if (rc < 0)
        return rc;
    ph_control_where(frontend->control, &frontend->control_endpoint);
    if (frontend->place.settings)
        rc = ph_settings_set(frontend->place.settings, "control", frontend->control_endpoint.data,
                             "default", error);
    return rc;
}

static int open_readers(struct frontend *frontend, const char *who, struct ph_error *error)
{
    struct ph_control_access access = {0};
    const struct ph_control_owner owner = {.place = &frontend->place};
    struct ph_text endpoint = PH_TEXT_INIT;
    int rc = ph_control_access_parse(who, &access, error);
    access.reads = true;
    ph_control_readers_endpoint(frontend->control_endpoint.data, &endpoint);
    if (rc == 0)
        rc = ph_control_open(frontend->node, endpoint.data, &access, &owner, &frontend->readers,
                             error);
    ph_text_fini(&endpoint);
    return rc;
}

static int close_if_failed(struct frontend *frontend, int rc)
{
    if (rc < 0) {
        close_control(frontend);
        ph_text_clear(&frontend->control_endpoint);
    }
    return rc;
}

int ph_frontend_open_control(struct ph_node *node, const struct ph_control_options *options,
                             struct ph_error *error)
{
    struct frontend *frontend = frontend_of(node);
    if (frontend->control_endpoint.length)
        return ph_error_set(error, PH_EEXISTS, "this node has a control socket already, at %s",
                            frontend->control_endpoint.data);
    int rc = open_control(frontend, options, error);
    if (rc == 0 && options->readers)
        rc = open_readers(frontend, options->readers, error);
    return close_if_failed(frontend, rc);
}

int ph_frontend_serve_control(struct ph_node *node, struct ph_error *error)
{
    struct frontend *frontend = frontend_of(node);
    int rc = ph_control_serve(frontend->readers, error);
    return close_if_failed(frontend, rc ? rc : ph_control_serve(frontend->control, error));
}

int ph_node_control(struct ph_node *node, const struct ph_control_options *options,
                    struct ph_error *error)
{
    const struct ph_control_options none = {0};
    int rc = ph_frontend_open_control(node, options ? options : &none, error);
    return rc ? rc : ph_frontend_serve_control(node, error);
}

int ph_node_metrics(struct ph_node *node, const char *address, struct ph_error *error)
{
    struct frontend *frontend = frontend_of(node);
    if (frontend->metrics_endpoint.length)
        return ph_error_set(error, PH_EEXISTS, "this node serves metrics already, at %s",
                            frontend->metrics_endpoint.data);
    struct ph_metrics_server *server;
    int rc =
        ph_metrics_server_start(node, &frontend->linking, address ? address : "*", &server, error);
    if (rc)
        return rc;
    ph_metrics_server_url(server, &frontend->metrics_endpoint);
    atomic_store_explicit(&frontend->metrics, server, memory_order_release);
    return 0;
}

const char *ph_node_endpoint(struct ph_node *node, enum ph_port port)
{
    struct frontend *frontend = frontend_of(node);
    switch (port) {
    case PH_PORT_LINKS:
        return links_of(frontend) ? ph_links_endpoint(links_of(frontend)) : NULL;
    case PH_PORT_CONTROL:
        return frontend->control_endpoint.length ? frontend->control_endpoint.data : NULL;
    case PH_PORT_METRICS:
        return frontend->metrics_endpoint.data;
    }
    return NULL;
}

int ph_node_refresh(struct ph_node *node, struct ph_error *error)
{
    struct frontend *frontend = frontend_of(node);
    struct ph_links *links = links_of(frontend);
    ph_node_reopen_logs(node);
    ph_control_renew(frontend->control);
    ph_control_renew(frontend->readers);
    if (!links || !ph_links_keys(links))
        return 0;
    int rc = ph_keys_reload(ph_links_keys(links), error);
    if (rc == 0)
        ph_links_keys_changed(links);
    return rc;
}
