#include "ipc/link/link_errors.h"

#include <stdio.h>
#include <string.h>

enum { SHOWN_MS = 30 * 1000 };

static void remove_at(struct ph_link_errors *errors, size_t at)
{
    errors->count--;
    memmove(errors->list + at, errors->list + at + 1, (errors->count - at) * sizeof *errors->list);
}

void ph_link_errors_set(struct ph_link_errors *errors, const char *endpoint, const char *text,
                        uint64_t now_ms)
{
    size_t at = 0;
    while (at < errors->count && strcmp(errors->list[at].endpoint, endpoint) != 0)
        at++;
    if (at < errors->count)
        remove_at(errors, at);
    if (!text[0])
        return;
    if (errors->count == PH_LINKS_ERRORS_MAX)
        remove_at(errors, 0);
    struct ph_link_error *error = &errors->list[errors->count++];
    error->until_ms = now_ms + SHOWN_MS;
    snprintf(error->endpoint, sizeof error->endpoint, "%s", endpoint);
    snprintf(error->text, sizeof error->text, "%s", text);
}
