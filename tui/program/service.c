#include "tui/program/service.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/base/text.h"
#include "engine/base/thread.h"
#include "engine/base/waiter.h"

enum {
    STATUS_MS = 1000,
    SEND_S = 1,            /* how long a manager whose queue is full may hold up a message */
    AFTER_HUBS_MS = 15000, /* for the goodbye of the links and the end of the keeper */
};

struct ph_service {
    /* Constant. */
    struct ph_node *node;
    int fd; /* made at the start, so that a lack of descriptors cannot silence the watchdog */
    struct sockaddr_un address;
    socklen_t address_length;
    uint64_t watchdog_ms; /* 0: there is none */

    /* Main's. */
    pthread_t thread;
    bool has_thread;

    /* Shared. */
    struct ph_waiter waiter;   /* cancelled at the end */
    atomic_bool reload_failed; /* relaxed: it is only displayed */
};

__attribute__((format(printf, 2, 3))) static void say(const struct ph_service *service,
                                                      const char *format, ...)
{
    char lines[512];
    va_list values;
    va_start(values, format);
    vsnprintf(lines, sizeof lines, format, values);
    va_end(values);
    (void)!sendto(service->fd, lines, strlen(lines), MSG_NOSIGNAL,
                  (const struct sockaddr *)&service->address, service->address_length);
}

/* ---- Status and watchdog -------------------------------------------------------------------- */

static bool add_status(void *arg, struct ph_hub *hub)
{
    struct ph_status *sum = arg, status;
    ph_status(hub, &status);
    sum->children += status.children;
    sum->local += status.local;
    sum->nodes = status.nodes > sum->nodes ? status.nodes : sum->nodes;
    sum->partitioned |= status.partitioned;
    for (enum ph_state state = 0; state < PH_STATES; state++)
        sum->by_state[state] += status.by_state[state];
    return true;
}

/* "3 children, 2 running, 1 failed; 1 here, 2 nodes". */
static void describe(struct ph_service *service, struct ph_text *out)
{
    struct ph_status sum = {0};
    ph_node_each_hub(service->node, add_status, &sum);
    ph_text_printf(out, "%llu %s", (unsigned long long)sum.children,
                   sum.children == 1 ? "child" : "children");
    for (enum ph_state state = 0; state < PH_STATES; state++)
        if (sum.by_state[state])
            ph_text_printf(out, ", %llu %s", (unsigned long long)sum.by_state[state],
                           ph_state_name(state));
    if (sum.nodes > 1)
        ph_text_printf(out, "; %llu here, %u nodes", (unsigned long long)sum.local,
                       (unsigned)sum.nodes);
    if (sum.partitioned)
        ph_text_put(out, "; no quorum");
    if (atomic_load_explicit(&service->reload_failed, memory_order_relaxed))
        ph_text_put(out, "; the last reload failed");
}

static void say_status(struct ph_service *service, struct ph_text *said)
{
    struct ph_text now = PH_TEXT_INIT;
    describe(service, &now);
    if (strcmp(now.data, ph_text_str(said)) != 0)
        say(service, "STATUS=%s", now.data);
    ph_text_fini(said);
    *said = now;
}

/* A hub that hangs keeps the thread here, and the manager notices the silence. */
static bool await_hub(void *waiter, struct ph_hub *hub)
{
    struct ph_op *op = ph_hub_ping(hub);
    int rc = ph_op_wait(op, UINT64_MAX, waiter);
    ph_op_put(op);
    return rc == 0;
}

/* False: the service ends. */
static bool rest(struct ph_service *service)
{
    uint64_t third_ms = service->watchdog_ms / 3 + 1;
    bool hurries = service->watchdog_ms && third_ms < STATUS_MS;
    uint64_t until_ms = ph_now_ms() + (hurries ? third_ms : STATUS_MS);
    int rc = 0;
    while (rc == 0)
        rc = ph_waiter_sleep(&service->waiter, until_ms);
    return rc == PH_ETIMEOUT;
}

static void *report(void *arg)
{
    struct ph_service *service = arg;
    struct ph_text said = PH_TEXT_INIT;
    do {
        say_status(service, &said);
        if (service->watchdog_ms) {
            ph_node_each_hub(service->node, await_hub, &service->waiter);
            say(service, "WATCHDOG=1");
        }
    } while (rest(service));
    ph_text_fini(&said);
    return NULL;
}

/* ---- Life ----------------------------------------------------------------------------------- */

static uint64_t number_of(const char *variable, uint64_t fallback)
{
    const char *text = getenv(variable);
    uint64_t number;
    return text && ph_parse_uint(text, INT64_MAX, &number) ? number : fallback;
}

static bool open_socket(struct ph_service *service)
{
    const struct timeval patience = {.tv_sec = SEND_S};
    const char *name = getenv("NOTIFY_SOCKET");
    size_t length = name ? strlen(name) : 0;
    if (!length || !strchr("/@", *name) || length > sizeof service->address.sun_path)
        return false;
    service->address.sun_family = AF_UNIX;
    memcpy(service->address.sun_path, name, length);
    if (*name == '@') /* an abstract address */
        service->address.sun_path[0] = '\0';
    service->address_length = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length);
    service->fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (service->fd < 0)
        return false;
    setsockopt(service->fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    return true;
}

static struct ph_service *create(struct ph_node *node)
{
    struct ph_service *service = ph_alloc(sizeof *service);
    if (!open_socket(service)) {
        ph_free(service);
        return NULL;
    }
    service->node = node;
    ph_waiter_init(&service->waiter);
    return service;
}

struct ph_service *ph_service_start(struct ph_node *node)
{
    struct ph_service *service = create(node);
    uint64_t pid = (uint64_t)getpid();
    if (!service)
        return NULL;
    if (number_of("WATCHDOG_PID", pid) == pid)
        service->watchdog_ms = (number_of("WATCHDOG_USEC", 0) + 999) / 1000;
    say(service, "READY=1");
    service->has_thread = ph_thread_start(&service->thread, "ph-service", report, service, 0) == 0;
    return service;
}

void ph_service_reloading(struct ph_service *service)
{
    if (service)
        say(service, "RELOADING=1\nMONOTONIC_USEC=%llu", (unsigned long long)ph_now_ns() / 1000);
}

void ph_service_reloaded(struct ph_service *service, bool failed)
{
    if (!service)
        return;
    atomic_store_explicit(&service->reload_failed, failed, memory_order_relaxed);
    say(service, "READY=1");
}

/* The time is asked for once, so that the manager still kills a node whose end hangs. */
void ph_service_stop(struct ph_service *service)
{
    if (!service)
        return;
    ph_waiter_cancel(&service->waiter);
    if (service->has_thread)
        pthread_join(service->thread, NULL);
    say(service, "STOPPING=1");
    say(service, "STATUS=hands its children over, or stops them\nEXTEND_TIMEOUT_USEC=%llu",
        (unsigned long long)(ph_node_stop_ms(service->node) + AFTER_HUBS_MS) * 1000);
    close(service->fd);
    ph_free(service);
}

void ph_service_stop_unready(struct ph_node *node)
{
    ph_service_stop(create(node));
}
