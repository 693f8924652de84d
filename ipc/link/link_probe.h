/* What can be found out about an address at once, beside the sockets of libzmq. Any thread. */
#ifndef PH_IPC_LINK_LINK_PROBE_H
#define PH_IPC_LINK_LINK_PROBE_H

#include "engine/spec/endpoint.h"

/* Does nothing listen there? True only if that is certain within 3 ms. */
bool ph_probe_is_refused(const struct ph_endpoint *);
/* Would a connection to it arrive at that listening socket, unless a firewall forwards it? */
bool ph_probe_is_own(const struct ph_endpoint *, int listener);

#endif
