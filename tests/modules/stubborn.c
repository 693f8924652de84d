/* A module that puts each move off for as long as it may. A call tells how often it was saved. */
#include <stdlib.h>
#include <string.h>

#include "engine/prochub.h"

static int init(struct ph_context *context, const char *args, void **state)
{
    (void)context;
    (void)args;
    *state = memset(malloc(1), '0', 1);
    return 0;
}

static int handle(struct ph_context *context, void *state, const struct ph_message *message)
{
    if (message->type == PH_MESSAGE_CALL)
        ph_reply(context, state, 1);
    return PH_HANDLER_OK;
}

static void terminate(struct ph_context *context, void *state)
{
    (void)context;
    free(state);
}

static int save(struct ph_context *context, void *state)
{
    const char saves = (char)(*(char *)state + 1);
    if (!ph_defer(context, "in a transaction"))
        ph_save(context, &saves, 1);
    return 0;
}

static int load(struct ph_context *context, void *state, const void *data, size_t length)
{
    (void)context;
    memcpy(state, data, length > 0);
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
