/* Why there is no session with an endpoint: the latest text for each, of PH_LINKS_ERRORS_MAX at
 * most. The caller guards the list. */
#ifndef PH_IPC_LINK_LINK_ERRORS_H
#define PH_IPC_LINK_LINK_ERRORS_H

#include "ipc/link/links.h"

struct ph_link_error {
    char endpoint[PH_ENDPOINT_MAX + 1];
    char text[2 * PH_ENDPOINT_MAX];
    uint64_t until_ms; /* a reason that lasts is told again before that */
};

struct ph_link_errors {
    struct ph_link_error list[PH_LINKS_ERRORS_MAX]; /* the oldest first */
    size_t count;
};

/* Replaces the text of the endpoint; "" removes it. A full list drops its oldest one. */
void ph_link_errors_set(struct ph_link_errors *, const char *endpoint, const char *text,
                        uint64_t now_ms);

#endif
