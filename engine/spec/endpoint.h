/*
 * Endpoints, such as "tcp://HOST:PORT": parsing, checking and printing them. Any thread.
 *
 * HOST is a numeric address ("[…]" around IPv6) or localhost. Names are not looked up here: only
 * links between nodes take them, and look them up on a thread of their own (ipc/link/lookups.h).
 */
#ifndef PH_ENGINE_SPEC_ENDPOINT_H
#define PH_ENGINE_SPEC_ENDPOINT_H

#include <stdbool.h>
#include <sys/socket.h>

#include "engine/base/limits.h"
#include "engine/prochub.h"

enum {
    PH_ENDPOINT_HTTP_MAX = 1024, /* bytes of an http:// address with its path */
    PH_PORT_TEXT = 6,            /* "65535" */
};

struct ph_endpoint {
    struct sockaddr_storage address; /* port 0 stands for "*" */
    socklen_t length;
};

/* Parses a TCP endpoint. PH_EUSAGE, with a text that says what is wrong. With `listen` the port may
 * be "*": the kernel then chooses one. */
PH_MUST_CHECK int ph_endpoint_parse(const char *text, bool listen, struct ph_endpoint *,
                                    struct ph_error *);

/* Takes "tcp://NAME:PORT" apart, where NAME is that of a host, with a letter in its last part.
 * False: it is something else, such as a numeric address. */
bool ph_endpoint_split(const char *text, char host[PH_ENDPOINT_MAX + 1], char port[PH_PORT_TEXT]);

/* The same for "ADDRESS:PORT" of a UDP socket. */
PH_MUST_CHECK int ph_endpoint_parse_udp(const char *text, struct ph_endpoint *, struct ph_error *);

/* Parses "http://ADDRESS[:PORT][/PATH]" by the same rules; the default port is 80. `*path` points
 * into the text, at the path and what follows it, or at "". It has no blank and no other byte that
 * a request line cannot have. Returns PH_EUSAGE for any other text. */
PH_MUST_CHECK int ph_endpoint_parse_http(const char *text, struct ph_endpoint *, const char **path);

/* The path of "ipc:///PATH", or NULL for any other text. */
const char *ph_endpoint_path(const char *text);

/* Is the text valid for a child's `listen=ENDPOINT`: a TCP endpoint or a path? */
bool ph_endpoint_may_listen(const char *text);

uint16_t ph_endpoint_port(const struct ph_endpoint *); /* in network byte order */

/* Is the address in 127.0.0.0/8, or ::1? */
bool ph_endpoint_is_loopback(const struct ph_endpoint *);

/* Refuses an address beyond this machine (PH_EREFUSED with a text), because links have no keys. */
PH_MUST_CHECK int ph_endpoint_check_reach(const struct ph_endpoint *, const char *text,
                                          struct ph_error *);

/* What ph_endpoint_check_reach says. */
int ph_endpoint_refuse_reach(const char *text, struct ph_error *);

/* Prints an endpoint in the one form in which endpoints are compared and sent to other nodes:
 * "tcp://127.0.0.1:4711". */
void ph_endpoint_format(const struct ph_endpoint *, char text[PH_ENDPOINT_MAX + 1]);

#endif
