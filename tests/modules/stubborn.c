/* A module that puts each move off for as long as it may, or until it is sent "commit". A call
 * tells how often it was saved. */
#include <stdlib.h>
#include <string.h>

#include "engine/prochub.h"

struct stubborn {
    char saves; /* a digit */
    bool committed;
};

static int init(struct ph_context *context, const char *args, void **state)
{
    (void)context;
    (void)args;
    *state = memcpy(malloc(sizeof(struct stubborn)), &(struct stubborn){.saves = '0'},
                    sizeof(struct stubborn));
    return 0;
}

static int handle(struct ph_context *context, void *state, const struct ph_message *message)
{
    struct stubborn *self = state;
    if (message->length == 6 && memcmp(message->data, "commit", 6) == 0) {
        self->committed = true;
        ph_consent(context);
    }
    if (message->type == PH_MESSAGE_CALL)
        ph_reply(context, &self->saves, 1);
    return PH_HANDLER_OK;
}

static void terminate(struct ph_context *context, void *state)
{
    (void)context;
    free(state);
}

static int save(struct ph_context *context, void *state)
{
    const struct stubborn *self = state;
    const char saves = (char)(self->saves + 1);
    if (self->committed || !ph_defer(context, "in a transaction"))
        ph_save(context, &saves, 1);
    return 0;
}

static int load(struct ph_context *context, void *state, const void *data, size_t length)
{
    (void)context;
    struct stubborn *self = state;
    memcpy(&self->saves, data, length > 0);
    return 0;
}

const struct ph_module prochub_module = {
    .abi = PH_MODULE_ABI,
    .size = sizeof(struct ph_module),
    .name = "stubborn",
    .init = init,
    .handle = handle,
    .terminate = terminate,
    .save = save,
    .load = load,
};
