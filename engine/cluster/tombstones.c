#include "engine/cluster/tombstones.h"

#include <stdio.h>

#include "engine/base/error.h"
#include "engine/cluster/inside.h"

enum { TEXT_BYTES = 256 };

/* The members that `quorum reset` would forget, and that tombstones are kept for. */
struct absent {
    const struct ph_member *longest; /* NULL: there is none */
    unsigned count;
};

static struct absent find_absent(const struct ph_cluster *cluster)
{
    struct absent absent = {0};
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member *member = cluster->members[slot];
        if (member->info.in_view || member->info.peer || !ph_member_may_want(member))
            continue;
        absent.count++;
        if (!absent.longest || member->equal_ms < absent.longest->equal_ms)
            absent.longest = member;
    }
    return absent;
}

/* The others are counted, because the cure forgets them too. */
static void describe(const struct ph_hub *hub, struct absent absent, char text[TEXT_BYTES])
{
    char others[32] = "";
    if (absent.count > 1)
        snprintf(others, sizeof others, " and %u more", absent.count - 1);
    snprintf(text, TEXT_BYTES,
             "%llu stopped children are remembered for the absent node %s%s: bring %s back, or run "
             "`quorum reset` if %s gone for good",
             (unsigned long long)ph_directory_tombstones(hub->directory), absent.longest->info.name,
             others, *others ? "them" : "it", *others ? "all are" : "it is");
}

/* Would the next tombstone be removed by now, if it were not for that member? */
static bool holds_up_purge(const struct ph_hub *hub, const struct ph_member *member,
                           uint64_t due_ms)
{
    const struct ph_entry *next = ph_directory_next_to_purge(hub->directory, 0);
    return next && ph_entry_is_tombstone(next) && ph_tombstone_ms(next) >= member->equal_ms &&
           ph_tombstone_ms(next) < due_ms;
}

void ph_tombstones_review(struct ph_hub *hub, uint64_t due_ms)
{
    struct ph_cluster *cluster = hub->cluster;
    uint64_t count = ph_directory_tombstones(hub->directory);
    if (count < PH_TOMBSTONES_MANY && !cluster->tombstones_told)
        return;
    struct absent absent = find_absent(cluster);
    if (!absent.longest) {
        cluster->tombstones_told = 0;
    } else if (count >= 2 * cluster->tombstones_told &&
               holds_up_purge(hub, absent.longest, due_ms)) {
        char text[TEXT_BYTES];
        describe(hub, absent, text);
        ph_hub_record_text(hub, "tombstones_kept", "", 0, text);
        cluster->tombstones_told = count;
    }
}

int ph_tombstones_explain_full(const struct ph_hub *hub, struct ph_error *why)
{
    struct absent absent = find_absent(hub->cluster);
    if (!absent.longest || !ph_directory_has_stops(hub->directory, absent.longest->equal_ms))
        return ph_error_set(why, PH_ELIMIT, "the directory is full");
    char text[TEXT_BYTES];
    describe(hub, absent, text);
    return ph_error_set(why, PH_ELIMIT, "the directory is full, since %s", text);
}

void ph_tombstones_refuse_start(struct ph_hub *hub, struct ph_job *job, const char *id)
{
    struct ph_error why;
    int rc = ph_tombstones_explain_full(hub, &why);
    ph_job_settle(hub, job, id, PH_OUTCOME_FAILED, rc, why.text);
}
