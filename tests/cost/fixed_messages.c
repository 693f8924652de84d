/* fixed_messages COUNT: a module child sends so many messages to itself, for callgrind. Each is
 * sent and handled within a run of its actor, so waiting threads do not count. The first one comes
 * after the start has been answered, since the address of a starting child is not kept. */
#include <semaphore.h>
#include <stdlib.h>
#include <valgrind/callgrind.h>

#include "engine/prochub.h"

static sem_t done;
static unsigned long left;

static int begin(struct ph_context *context, const char *args, void **state)
{
    (void)context, (void)args, (void)state;
    return 0;
}

static int pass_on(struct ph_context *context, void *state, const struct ph_message *message)
{
    (void)state;
    return --left ? ph_cast(context, "self", message->data, message->length) : sem_post(&done);
}

int main(int argc, char **argv)
{
    static const struct ph_module module = {.abi = PH_MODULE_ABI,
                                            .size = sizeof module,
                                            .name = "loop",
                                            .init = begin,
                                            .handle = pass_on};
    struct ph_spec *spec = ph_spec_create();
    struct ph_ids ids = {0};
    struct ph_node *node;
    struct ph_hub *hub;
    struct ph_op *op;
    left = strtoul(argv[argc - 1], NULL, 10);
    CALLGRIND_START_INSTRUMENTATION;
    return sem_init(&done, 0, 0) ||
           ph_node_create(&(struct ph_node_config){.name = "n1"}, &node, NULL) ||
           ph_module_add(node, &module, NULL) || ph_hub_create(node, "h", NULL, 0, &hub, NULL) ||
           ph_spec_set(spec, "module", "loop", NULL) || ph_ids_add(&ids, "self", 4) ||
           ph_start(hub, &ids, spec, NULL, &op, NULL) || ph_op_wait(op, 60000, NULL) ||
           ph_send(hub, "self", "a message", 9) || sem_wait(&done);
}
