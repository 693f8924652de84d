/* An actor names its class by its distance from a constant, which takes half the room of a pointer.
 * See sched.h. */
#include "engine/base/base.h"
#include "engine/base/sched.h"

const struct ph_actor_class ph_actor_anchor = {.run = NULL};

void ph_actor_init(struct ph_actor *actor, const struct ph_actor_class *class)
{
    actor->class_distance = (int32_t)((intptr_t) class - (intptr_t)&ph_actor_anchor);
    ph_assert(ph_actor_class(actor) == class); /* both are constants of one program */
    atomic_init(&actor->state, 0);
}
