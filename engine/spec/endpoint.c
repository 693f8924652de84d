/* Endpoints as socket addresses. Numeric addresses are read and printed by the C library. */
#include "engine/spec/endpoint.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>

#include "engine/base/error.h"
#include "engine/base/text.h"

static const char scheme[] = "tcp://", ipc_scheme[] = "ipc://";

/* Sets the address. Returns false if `host` is no numeric address and not "localhost". */
static bool set_host(struct ph_endpoint *endpoint, const char *host, bool bracketed)
{
    struct sockaddr_in *v4 = (struct sockaddr_in *)&endpoint->address;
    struct sockaddr_in6 *v6 = (struct sockaddr_in6 *)&endpoint->address;
    memset(endpoint, 0, sizeof *endpoint);
    if (bracketed) {
        v6->sin6_family = AF_INET6;
        endpoint->length = sizeof *v6;
        return inet_pton(AF_INET6, host, &v6->sin6_addr) == 1;
    }
    v4->sin_family = AF_INET;
    endpoint->length = sizeof *v4;
    return inet_pton(AF_INET, strcmp(host, "localhost") == 0 ? "127.0.0.1" : host, &v4->sin_addr) ==
           1;
}

static void set_port(struct ph_endpoint *endpoint, uint16_t port)
{
    if (endpoint->address.ss_family == AF_INET)
        ((struct sockaddr_in *)&endpoint->address)->sin_port = htons(port);
    else
        ((struct sockaddr_in6 *)&endpoint->address)->sin6_port = htons(port);
}

static int refuse_host(const char *host, bool bracketed, struct ph_error *error)
{
    struct ph_endpoint other;
    const char *why = "is no numeric address (127.0.0.1, [::1] or localhost)";
    if (set_host(&other, host, !bracketed))
        why = bracketed ? "is no IPv6 address: write it without brackets"
                        : "is an IPv6 address: write it in brackets, as in [::1]:7600";
    else if (strchr(host, '%') && strchr(host, ':'))
        why = "has a zone, which is not supported: use an address that needs no %";
    return ph_error_set(error, PH_EUSAGE, "'%s' %s", host, why);
}

/* Parses "HOST:PORT" at `at`. `text` is the whole endpoint, for messages. */
static int parse_host_port(const char *at, const char *text, bool listen,
                           struct ph_endpoint *endpoint, struct ph_error *error)
{
    bool bracketed = *at == '[';
    const char *host = bracketed ? at + 1 : at;
    const char *end = bracketed ? strstr(host, "]:") : strrchr(host, ':');
    char copy[INET6_ADDRSTRLEN + 1];
    struct ph_endpoint parsed;
    if (!end || end == host)
        return ph_error_set(error, PH_EUSAGE, "'%s' has no port: write tcp://ADDRESS:PORT", text);
    size_t length = (size_t)(end - host);
    if (length >= sizeof copy)
        return ph_error_set(error, PH_EUSAGE, "the address of '%s' is too long", text);
    memcpy(copy, host, length);
    copy[length] = '\0';
    if (!set_host(&parsed, copy, bracketed))
        return refuse_host(copy, bracketed, error);
    const char *port_text = end + (bracketed ? 2 : 1);
    uint64_t port = 0;
    if (!(listen && strcmp(port_text, "*") == 0) &&
        (!ph_parse_uint(port_text, UINT16_MAX, &port) || port == 0))
        return ph_error_set(error, PH_EUSAGE, "'%s' is no port (1 to 65535%s)", port_text,
                            listen ? ", or * for any" : "");
    set_port(&parsed, (uint16_t)port);
    *endpoint = parsed;
    return 0;
}

int ph_endpoint_parse(const char *text, bool listen, struct ph_endpoint *endpoint,
                      struct ph_error *error)
{
    if (strlen(text) > PH_ENDPOINT_MAX)
        return ph_error_set(error, PH_EUSAGE, "an endpoint has at most %d bytes", PH_ENDPOINT_MAX);
    if (strncmp(text, scheme, sizeof scheme - 1) != 0)
        return ph_error_set(error, PH_EUSAGE, "'%s' is no endpoint: write tcp://ADDRESS:PORT",
                            text);
    return parse_host_port(text + sizeof scheme - 1, text, listen, endpoint, error);
}

static bool is_host_name(const char *host)
{
    const char *last = strrchr(host, '.');
    last = last ? last + 1 : host;
    return strspn(host, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789.-") ==
               strlen(host) &&
           last[strspn(last, "0123456789-")] != '\0';
}

bool ph_endpoint_split(const char *text, char host[PH_ENDPOINT_MAX + 1], char port[PH_PORT_TEXT])
{
    uint64_t number;
    const char *begin = text + sizeof scheme - 1, *colon = strrchr(text, ':');
    if (strlen(text) > PH_ENDPOINT_MAX || strncmp(text, scheme, sizeof scheme - 1) != 0 ||
        colon < begin || !ph_parse_uint(colon + 1, UINT16_MAX, &number) || number == 0)
        return false;
    snprintf(host, PH_ENDPOINT_MAX + 1, "%.*s", (int)(colon - begin), begin);
    snprintf(port, PH_PORT_TEXT, "%u", (unsigned)number);
    return is_host_name(host) && strcmp(host, "localhost") != 0;
}

int ph_endpoint_parse_udp(const char *text, struct ph_endpoint *endpoint, struct ph_error *error)
{
    if (strlen(text) > PH_ENDPOINT_MAX)
        return ph_error_set(error, PH_EUSAGE, "an address has at most %d bytes", PH_ENDPOINT_MAX);
    return parse_host_port(text, text, false, endpoint, error);
}

static bool is_url_path(const char *text)
{
    for (; *text; text++) {
        if (*text <= ' ' || *text > '~')
            return false;
    }
    return true;
}

int ph_endpoint_parse_http(const char *text, struct ph_endpoint *endpoint, const char **path)
{
    static const char http[] = "http://";
    char host[INET6_ADDRSTRLEN + 16];
    if (strncmp(text, http, sizeof http - 1) != 0 || strlen(text) > PH_ENDPOINT_HTTP_MAX)
        return PH_EUSAGE;
    const char *begin = text + sizeof http - 1;
    size_t length = strcspn(begin, "/");
    if (length + sizeof ":80" > sizeof host || !is_url_path(begin + length))
        return PH_EUSAGE;
    bool has_port = length && begin[length - 1] != ']' && memchr(begin, ':', length);
    snprintf(host, sizeof host, "%.*s%s", (int)length, begin, has_port ? "" : ":80");
    int rc = parse_host_port(host, text, false, endpoint, NULL);
    if (rc == 0)
        *path = begin + length;
    return rc;
}

uint16_t ph_endpoint_port(const struct ph_endpoint *endpoint)
{
    const void *address = &endpoint->address;
    return endpoint->address.ss_family == AF_INET
               ? ((const struct sockaddr_in *)address)->sin_port
               : ((const struct sockaddr_in6 *)address)->sin6_port;
}

bool ph_endpoint_is_loopback(const struct ph_endpoint *endpoint)
{
    if (endpoint->address.ss_family == AF_INET) {
        const struct sockaddr_in *v4 = (const struct sockaddr_in *)&endpoint->address;
        return ntohl(v4->sin_addr.s_addr) >> 24 == 127;
    }
    const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)&endpoint->address;
    return IN6_IS_ADDR_LOOPBACK(&v6->sin6_addr);
}

int ph_endpoint_check_reach(const struct ph_endpoint *endpoint, const char *text,
                            struct ph_error *error)
{
    return ph_endpoint_is_loopback(endpoint) ? 0 : ph_endpoint_refuse_reach(text, error);
}

int ph_endpoint_refuse_reach(const char *text, struct ph_error *error)
{
    return ph_error_set(error, PH_EREFUSED,
                        "'%s' reaches beyond this machine; that needs keys: `prochub keygen DIR` "
                        "makes them, `--keys DIR` uses them",
                        text);
}

void ph_endpoint_format(const struct ph_endpoint *endpoint, char text[PH_ENDPOINT_MAX + 1])
{
    char host[INET6_ADDRSTRLEN] = "";
    bool v4 = endpoint->address.ss_family == AF_INET;
    const struct sockaddr_in *in4 = (const struct sockaddr_in *)&endpoint->address;
    const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)&endpoint->address;
    const void *address = v4 ? (const void *)&in4->sin_addr : (const void *)&in6->sin6_addr;
    inet_ntop(endpoint->address.ss_family, address, host, sizeof host);
    snprintf(text, PH_ENDPOINT_MAX + 1, v4 ? "tcp://%s:%u" : "tcp://[%s]:%u", host,
             (unsigned)ntohs(v4 ? in4->sin_port : in6->sin6_port));
}

const char *ph_endpoint_path(const char *text)
{
    const char *path = text + sizeof ipc_scheme - 1;
    if (strncmp(text, ipc_scheme, sizeof ipc_scheme - 1) != 0)
        return NULL;
    return *path == '/' && strlen(path) < sizeof((struct sockaddr_un *)0)->sun_path ? path : NULL;
}

bool ph_endpoint_may_listen(const char *text)
{
    struct ph_endpoint parsed;
    return ph_endpoint_path(text) || ph_endpoint_parse(text, true, &parsed, NULL) == 0;
}
