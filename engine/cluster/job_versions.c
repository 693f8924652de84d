/* A table for each job, by id. See job_versions.h. */
#include "engine/cluster/job_versions.h"

#include "engine/base/alloc.h"
#include "engine/base/id_map.h"
#include "engine/cluster/ended_start.h"
#include "engine/cluster/inside.h"

struct record {
    struct ph_version version; /* clock 0: the child had no intent */
    uint64_t spec_hash;        /* 0: it was not wanted */
    bool overruled;            /* by a tombstone that may be gone */
};

struct ph_job_versions {
    struct cds_list_head in_hub;
    struct ph_id_map *records;
    struct ph_spec *hashed; /* referenced: most ids have the spec of the one before */
    uint64_t hash;
};

static struct record *find(const struct ph_job_versions *versions, const char *id, size_t length)
{
    return versions ? ph_id_map_find(versions->records, id, length) : NULL;
}

/* An intent stays the same when it is lifted (withdraw.h) or disowned (ph_cluster_disown). */
static bool is_same_intent(struct ph_version noted, struct ph_version present)
{
    if (ph_version_is_lifted(present))
        return ph_version_origin(present) == ph_version_origin(noted);
    return present.clock == noted.clock && present.author - noted.author <= 1;
}

static bool has_ended(const struct ph_hub *hub, const struct ph_entry *entry, uint64_t intent)
{
    if (ph_entry_spec_rcu(entry))
        return false;
    const struct ph_member *author =
        ph_member_by_hash(hub->cluster, ph_entry_version(entry).author);
    return entry->clock == intent + 1 || (author && ph_ended_on(entry, intent, author));
}

static uint64_t hash_of(struct ph_job_versions *versions, struct ph_spec *spec)
{
    if (spec && spec != versions->hashed) {
        ph_spec_put(versions->hashed);
        versions->hashed = ph_spec_get(spec);
        versions->hash = ph_spec_hash(spec);
    }
    return spec ? versions->hash : 0;
}

static bool overrules(const struct ph_hub *hub, const struct ph_entry *entry,
                      const struct record *record)
{
    return entry->clock && record->version.clock &&
           !is_same_intent(record->version, ph_entry_version(entry)) &&
           !has_ended(hub, entry, record->version.clock);
}

static const struct ph_entry *entry_of(const struct ph_hub *hub, const char *id, size_t length)
{
    return hub->cluster ? ph_directory_find_rcu(hub->directory, id, length) : NULL;
}

void ph_job_versions_note(struct ph_hub *hub, struct ph_job *job, const char *id, size_t length,
                          struct ph_spec *spec)
{
    const struct ph_entry *entry = entry_of(hub, id, length);
    if (!entry && !spec)
        return;
    if (!job->versions) {
        job->versions = ph_alloc(sizeof *job->versions);
        job->versions->records =
            ph_id_map_create(ph_registry_table(hub->registry)->secret, sizeof(struct record));
        cds_list_add(&job->versions->in_hub, &hub->jobs.versions);
    }
    struct record *record = ph_id_map_make(job->versions->records, id, length);
    *record = (struct record){
        .version = entry ? ph_entry_version(entry) : (struct ph_version){0},
        .spec_hash = hash_of(job->versions, spec),
    };
}

bool ph_job_is_overruled(const struct ph_hub *hub, const struct ph_job *job, const char *id,
                         size_t length)
{
    const struct record *record = find(job->versions, id, length);
    if (!record)
        return false;
    const struct ph_entry *entry = entry_of(hub, id, length);
    return record->overruled || (entry && overrules(hub, entry, record));
}

bool ph_job_has_given(const struct ph_job *job, const char *id, size_t length, struct ph_spec *spec)
{
    const struct record *record = find(job->versions, id, length);
    return record && record->spec_hash == hash_of(job->versions, spec);
}

void ph_job_versions_follow(struct ph_hub *hub, const struct ph_entry *entry)
{
    struct ph_spec *spec = ph_entry_spec_rcu(entry);
    struct ph_job_versions *versions;
    cds_list_for_each_entry (versions, &hub->jobs.versions, in_hub) {
        struct record *record = spec ? find(versions, entry->id, entry->id_length) : NULL;
        if (record && record->spec_hash == hash_of(versions, spec)) {
            record->version = ph_entry_version(entry);
            record->overruled = false;
        }
    }
}

static void judge_tombstones(const struct ph_hub *hub, const struct ph_job_versions *versions,
                             unsigned limit)
{
    const struct ph_entry *entry;
    for (unsigned i = 0; i < limit && (entry = ph_directory_next_to_purge(hub->directory, i));
         i++) {
        struct record *record = find(versions, entry->id, entry->id_length);
        if (record && overrules(hub, entry, record))
            record->overruled = true;
    }
}

void ph_job_versions_before_purge(struct ph_hub *hub, unsigned limit)
{
    struct ph_job_versions *versions;
    cds_list_for_each_entry (versions, &hub->jobs.versions, in_hub)
        judge_tombstones(hub, versions, limit);
}

void ph_job_versions_drop(struct ph_job *job)
{
    if (!job->versions)
        return;
    cds_list_del(&job->versions->in_hub);
    ph_spec_put(job->versions->hashed);
    ph_id_map_destroy(job->versions->records);
    ph_free(job->versions);
    job->versions = NULL;
}
