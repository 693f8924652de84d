/* Compares a line of a configuration with what the hub knows about the child. See configured.h. */
#include "engine/node/configured.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/op.h"
#include "engine/base/rcu.h"
#include "engine/cluster/cluster.h"
#include "engine/cluster/ended_line.h"
#include "engine/cluster/heirs.h"
#include "engine/hub/hub.h"
#include "engine/hub/supervisor.h"
#include "engine/spec/spec.h"

struct ph_spec *ph_known_spec(const struct ph_hub *hub, const char *id, size_t length)
{
    const struct ph_child *child = ph_registry_find_rcu(hub->registry, id, length);
    struct ph_spec *wanted = ph_cluster_wanted_spec(hub, id, length);
    if (!child)
        child = ph_past_find(hub, id, length);
    return wanted ? wanted : child ? ph_spec_asked(ph_child_spec_rcu(child)) : NULL;
}

struct ph_spec *ph_latest_spec(const struct ph_hub *hub, const char *id, size_t length)
{
    struct ph_child *child = hub->cluster ? NULL : ph_registry_find_rcu(hub->registry, id, length);
    struct ph_spec *next = child ? ph_super_next_spec(child) : NULL;
    return next ? ph_spec_asked(next) : ph_known_spec(hub, id, length);
}

/* Not a job that runs once: it may have ended just now, and the new intent would run it again. */
static bool adopts(const struct ph_spec *line, const struct ph_spec *holds)
{
    return ph_spec_adopts(line, holds) && !ph_spec_runs_once(line);
}

/* An adoption would overrule a stop or a replacement on the other side of a partition. */
static bool has_all_news(const struct ph_hub *hub)
{
    for (uint16_t slot = 1; hub->cluster && slot < hub->cluster->count; slot++) {
        enum ph_member_state state = hub->cluster->members[slot]->info.state;
        if (state == PH_MEMBER_SUSPECT || state == PH_MEMBER_DOWN)
            return false;
    }
    return !hub->fenced;
}

bool ph_line_holds(const struct ph_hub *hub, const char *id, size_t length,
                   const struct ph_spec *line)
{
    ph_rcu_enter();
    const struct ph_spec *holds = ph_known_spec(hub, id, length);
    /* Whether another spec follows a stop is known only to the actor. */
    const struct ph_child *child =
        ph_hub_directory(hub) ? NULL : ph_registry_find_rcu(hub->registry, id, length);
    bool stops = child && ph_child_state(child) == PH_STATE_STOPPING;
    bool same = holds && !stops && ph_spec_equal(holds, line);
    if (same && ph_spec_adopts(line, holds)) /* a command has started it */
        same = ph_line_runs(hub, id, length) && !adopts(line, holds);
    ph_rcu_exit();
    return same;
}

bool ph_line_runs(const struct ph_hub *hub, const char *id, size_t length)
{
    ph_rcu_enter();
    bool runs = ph_hub_directory(hub) ? ph_cluster_wanted_spec(hub, id, length) != NULL
                                      : ph_registry_find_rcu(hub->registry, id, length) != NULL;
    ph_rcu_exit();
    return runs;
}

bool ph_line_has_ended(const struct ph_hub *hub, const char *id, size_t length, bool before)
{
    ph_rcu_enter();
    bool ended = !ph_cluster_wanted_spec(hub, id, length) &&
                 (before || ph_ended_line_find(hub, id, length).runs);
    ph_rcu_exit();
    return ended;
}

bool ph_line_is_forgotten(const struct ph_hub *hub, const char *id)
{
    size_t length = strlen(id);
    ph_rcu_enter();
    bool known = ph_known_spec(hub, id, length) || ph_cluster_was_stopped(hub, id, length) ||
                 ph_ended_line_find(hub, id, length).runs;
    ph_rcu_exit();
    return !known;
}

/* Judges a line that differs from the current spec. */
static enum ph_line judge_other(const struct ph_spec *holds, const struct ph_spec *line,
                                const struct ph_start_options *options)
{
    uint64_t hash = ph_spec_hash(line), applied = options->applied;
    const struct ph_lineage lineage = ph_lineage_of(holds);
    if (!options->force && (applied == hash || ph_lineage_outdates(&lineage, hash, applied)))
        return PH_LINE_OLD;
    return ph_spec_runs_same(holds, line) ? PH_LINE_UPDATE : PH_LINE_CHANGE;
}

/* The same where only hashes of the current spec are known. */
static enum ph_line judge_by_hashes(const struct ph_ended_line *ended, const struct ph_spec *line,
                                    const struct ph_start_options *options)
{
    uint64_t hash = ph_spec_hash(line), applied = options->applied;
    bool gets_schedule = ended->once && line->every && applied != hash;
    if (ph_spec_runs_hash(line) == ended->runs && !gets_schedule)
        return PH_LINE_ENDED;
    /* A line that the hub has not replaced may be an edit of the present one, without a start. */
    bool back = applied > PH_APPLIED_GONE && !ph_lineage_has_replaced(&ended->lineage, applied);
    bool old = applied == hash || (!back && ph_lineage_outdates(&ended->lineage, hash, applied));
    return old && !options->force ? PH_LINE_OLD : PH_LINE_START;
}

/* An edit has added the line, and only commands have started the child so far. Their stop, or the
 * end of their job, says nothing about the line. But another node may have had the line while a
 * child that runs once still ran, and that leaves no mark (`adopts`). */
static bool follows_a_trial(const struct ph_hub *hub, const char *id, size_t length,
                            uint64_t applied)
{
    if (applied != PH_APPLIED_GONE || ph_line_runs(hub, id, length))
        return false;
    const struct ph_spec *holds = ph_known_spec(hub, id, length);
    if (!holds || holds->configured || ph_ended_line_find(hub, id, length).runs)
        return false;
    return !ph_spec_runs_once(holds) || !hub->cluster || hub->cluster->count == 1;
}

enum ph_line ph_line_judge(const struct ph_hub *hub, const char *id, size_t length,
                           const struct ph_spec *line, const struct ph_start_options *asked)
{
    bool had_ended = asked->applied == PH_APPLIED_ENDED;
    uint64_t applied = had_ended ? ph_spec_hash(line) : asked->applied;
    const struct ph_start_options *options =
        &(struct ph_start_options){.applied = applied, .force = asked->force};
    const struct ph_spec *holds = ph_latest_spec(hub, id, length);
    bool runs = ph_line_runs(hub, id, length);
    const struct ph_ended_line ended =
        runs ? (struct ph_ended_line){0} : ph_ended_line_find(hub, id, length);
    if (follows_a_trial(hub, id, length, applied))
        return PH_LINE_START;
    if (ended.runs && (!holds || ph_spec_runs_hash(holds) != ended.runs))
        return judge_by_hashes(&ended, line, options);
    if (!holds && ph_cluster_was_stopped(hub, id, length))
        return applied && applied != ph_spec_hash(line) ? PH_LINE_START : PH_LINE_ENDED;
    if (!holds && ph_cluster_is_away(hub) && applied == ph_spec_hash(line) && !options->force)
        return PH_LINE_SAME; /* its child was handed over */
    if (!holds)
        return had_ended && ph_heirs_were_missed(hub) ? PH_LINE_ENDED : PH_LINE_START;
    if (ph_spec_equal(holds, line))
        return runs && adopts(line, holds) && has_all_news(hub) ? PH_LINE_UPDATE : PH_LINE_SAME;
    enum ph_line judged = judge_other(holds, line, options);
    bool gets_schedule = !runs && ph_spec_runs_once(holds) && line->every;
    if (judged == PH_LINE_UPDATE && !gets_schedule)
        return judged; /* a child that was stopped, or is being stopped, stays so */
    return runs || judged == PH_LINE_OLD ? judged : PH_LINE_START;
}

/* The same for people, who are told what a line changes: a child that was stopped is not new. */
static enum ph_line judge_for_people(const struct ph_hub *hub, const char *id, size_t length,
                                     const struct ph_event *event)
{
    const struct ph_spec *line = event->start.spec;
    uint64_t applied = event->start.options.applied;
    enum ph_line judged = ph_line_judge(hub, id, length, line, &event->start.options);
    if (judged == PH_LINE_ENDED)
        return applied > PH_APPLIED_GONE && applied != ph_spec_hash(line) ? PH_LINE_UPDATE
                                                                          : PH_LINE_SAME;
    if (judged != PH_LINE_START || follows_a_trial(hub, id, length, applied))
        return judged;
    bool known = ph_known_spec(hub, id, length) || ph_ended_line_find(hub, id, length).runs;
    return known ? PH_LINE_CHANGE : judged;
}

void ph_hub_on_judge(struct ph_hub *hub, struct ph_event *event)
{
    size_t cursor = 0, length;
    const char *id;
    while ((id = ph_ids_next(&event->start.ids, &cursor, &length))) {
        char judged = (char)('0' + (int)judge_for_people(hub, id, length, event));
        ph_text_append(&event->op->reply, &judged, 1);
    }
    ph_hub_answer(hub, event, 0, NULL);
}
