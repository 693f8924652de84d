#include "engine/child/process/preparation.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/child/keeper/keeper_client.h"
#include "engine/child/keeper/program.h"

/* Has copies of everything that its thread uses. */
struct ph_preparation {
    struct ph_blocking_job job;
    ph_prepared_fn tell; /* NULL: called off */
    void *owner;
    struct ph_spec *spec;
    struct ph_environ node; /* only PATH */
    struct ph_prepared result;
    int rc;
    struct ph_exit failure;
};

void ph_prepared_fini(struct ph_prepared *prepared)
{
    ph_environ_fini(&prepared->environ);
    ph_free(prepared->path);
    ph_identity_fini(&prepared->identity);
    *prepared = (struct ph_prepared){0};
}

static void free_preparation(struct ph_preparation *preparation)
{
    ph_spec_put(preparation->spec);
    ph_environ_fini(&preparation->node);
    ph_prepared_fini(&preparation->result);
    ph_free(preparation);
}

static void lost(struct ph_blocking_job *job)
{
    free_preparation(ph_container_of(job, struct ph_preparation, job));
}

static int read_environ(struct ph_preparation *preparation)
{
    const struct ph_spec *spec = preparation->spec;
    struct ph_environ *all = &preparation->result.environ;
    int rc = spec->env_file ? ph_environ_read(all, spec->env_file, &preparation->failure) : 0;
    if (rc == 0)
        ph_environ_set_all(all, spec->env, spec->env_count);
    return rc;
}

static int find_program(struct ph_preparation *preparation)
{
    char found[PH_KEEPER_PATH_BYTES];
    const struct ph_program program = {
        .argv = preparation->spec->argv,
        .argc = preparation->spec->argc,
        .cwd = preparation->spec->cwd,
        .env = preparation->result.environ.pairs,
        .env_count = preparation->result.environ.count,
        .base = &preparation->node,
    };
    if (strchr(program.argv[0], '/'))
        return 0;
    int rc = ph_program_find(&program, found, sizeof found, &preparation->failure);
    if (rc == 0)
        preparation->result.path = ph_copy_text(found, strlen(found));
    return rc;
}

static void run(struct ph_blocking_job *job)
{
    struct ph_preparation *preparation = ph_container_of(job, struct ph_preparation, job);
    preparation->rc = read_environ(preparation);
    if (preparation->rc == 0)
        preparation->rc = find_program(preparation);
    if (preparation->rc == 0)
        preparation->rc = ph_identity_find(preparation->spec->user, preparation->spec->group,
                                           &preparation->result.identity, &preparation->failure);
}

static void done(struct ph_blocking_job *job)
{
    struct ph_preparation *preparation = ph_container_of(job, struct ph_preparation, job);
    if (preparation->tell)
        preparation->tell(preparation->owner, &preparation->result,
                          preparation->rc < 0 ? &preparation->failure : NULL);
    free_preparation(preparation);
}

struct ph_preparation *ph_prepare(struct ph_blocking *threads, struct ph_spec *spec,
                                  const struct ph_environ *node, ph_prepared_fn tell, void *owner)
{
    struct ph_preparation *preparation = ph_alloc(sizeof *preparation);
    preparation->job = (struct ph_blocking_job){.run = run, .done = done, .lost = lost};
    preparation->tell = tell;
    preparation->owner = owner;
    preparation->spec = ph_spec_get(spec);
    for (size_t i = 0; i < node->count; i++) {
        if (strcmp(node->pairs[i].key, "PATH") == 0)
            ph_environ_set(&preparation->node, "PATH", node->pairs[i].value);
    }
    ph_blocking_begin(threads, &preparation->job);
    return preparation;
}

void ph_prepare_call_off(struct ph_preparation *preparation)
{
    preparation->tell = NULL;
}
