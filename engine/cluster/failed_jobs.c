/* See failed_jobs.h. */
#include "engine/cluster/failed_jobs.h"

#include "engine/cluster/failure_list.h"
#include "engine/cluster/inside.h"

/* More than a new failure adds, since nodes that write at the same time drop the same ones. */
enum { DROPPED_AT_ONCE = 2 };

static struct ph_entry *find(const struct ph_hub *hub, uint64_t hash)
{
    struct ph_failure_id id = ph_failure_id_of(hash);
    return ph_directory_find_rcu(hub->directory, id.text, PH_FAILURE_ID_LENGTH);
}

bool ph_failed_jobs_has(struct ph_hub *hub, uint64_t hash)
{
    if (!ph_directory_failures(hub->directory))
        return false;
    const struct ph_entry *entry = find(hub, hash);
    return entry && ph_entry_setting(entry);
}

static void drop(struct ph_hub *hub, uint64_t hash)
{
    ph_cluster_want(hub, find(hub, hash), NULL, 0);
}

/* A failure that is known is written again, because another node may be dropping it. */
static void add(struct ph_hub *hub, uint64_t hash)
{
    struct ph_directory *directory = hub->directory;
    struct ph_failure_id id = ph_failure_id_of(hash);
    struct ph_entry *entry = ph_directory_make(directory, id.text, PH_FAILURE_ID_LENGTH);
    if (entry) /* else the directory is full */
        ph_cluster_want(hub, entry, NULL, hash);
    for (unsigned i = 0; i < DROPPED_AT_ONCE; i++)
        if (ph_directory_failures(directory) > PH_FAILED_JOBS_SHARED)
            drop(hub, ph_directory_oldest_failure(directory));
}

void ph_failed_jobs_note(struct ph_hub *hub, uint64_t hash, bool failed)
{
    if (failed)
        add(hub, hash);
    else if (ph_failed_jobs_has(hub, hash))
        drop(hub, hash);
}
