/*
 * What an instance needs before it starts: the variables of its env_file=, its program's place in
 * PATH, and its user and groups.
 *
 * A mount or the user database may not answer, so a thread looks for them (blocking.h). It may end
 * later than the instance, and even than the monitor. Monitor's thread only.
 */
#ifndef PH_ENGINE_CHILD_PROCESS_PREPARATION_H
#define PH_ENGINE_CHILD_PROCESS_PREPARATION_H

#include "engine/base/blocking.h"
#include "engine/child/keeper/environ.h"
#include "engine/child/keeper/identity.h"
#include "engine/child/kind.h"
#include "engine/spec/spec.h"

struct ph_preparation;

struct ph_prepared {
    struct ph_environ environ; /* variables of the file and the spec; those of the spec win */
    char *path;                /* of the program, if it was found in PATH; or NULL */
    struct ph_identity identity;
};

/* Called once, unless the preparation was called off. `failure` NULL: the result may be taken out
 * of `prepared`. */
typedef void (*ph_prepared_fn)(void *owner, struct ph_prepared *prepared,
                               const struct ph_exit *failure);

/* `node` are the node's variables. */
struct ph_preparation *ph_prepare(struct ph_blocking *, struct ph_spec *,
                                  const struct ph_environ *node, ph_prepared_fn, void *owner);
void ph_prepare_call_off(struct ph_preparation *);
void ph_prepared_fini(struct ph_prepared *);

#endif
