/* Checks, announcements and pauses for children that this node may be unable to run. See fit.h. */
#include "engine/cluster/fit.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/extras.h"
#include "engine/cluster/move.h"
#include "engine/hub/repeat.h"
#include "engine/hub/role.h"
#include "engine/spec/spec.h"

enum {
    PAUSE_MS = 2000,                /* pause before the first repeated check */
    PAUSE_MAX_MS = 60000,           /* limit for the doubled pauses */
    FAILURE_FACTOR = 4,             /* growth of the pause after a failed start */
    FAILURES_MAX = 10,              /* limit of that growth: about 24 days */
    REFUSALS_MAX = 3,               /* limit for refused moves: two minutes */
    LOOK_MS = 5000,                 /* a check that takes longer counts as failed */
    EARLY_LIFE_MS = 10000,          /* a shell without its program ends earlier */
    GIVEN_UP_MS = 24 * 3600 * 1000, /* time until a node that gave up may try again */
    NOT_EXECUTABLE = 126,           /* exit codes of shells, by convention */
    NOT_FOUND = 127,
};

/* ---- Announcements of this node -------------------------------------------------------------- */

static const struct ph_unfit *own_word(const struct ph_entry *entry)
{
    return ph_entry_unfit_rcu(entry, 0);
}

const char *ph_fit_refusal(const struct ph_entry *entry)
{
    const struct ph_unfit *word = own_word(entry);
    return word ? word->why : NULL;
}

/* If the announcement was taken back meanwhile, the child may well run here now. */
bool ph_fit_may_stay_failed(const struct ph_entry *entry)
{
    const struct ph_fit *fit = ph_entry_rare(entry)->fit;
    return own_word(entry) &&
           ((fit && fit->lacks) || ph_spec_retry_ms(ph_child_spec_rcu(ph_entry_child(entry))));
}

bool ph_fit_hangs(const struct ph_entry *entry)
{
    const struct ph_child *child = ph_entry_child(entry);
    return child && ph_super_ends(child) && ph_super_outlives_kill(child);
}

static void say(struct ph_hub *hub, struct ph_entry *entry, const char *why)
{
    const struct ph_member_info *self = &hub->cluster->members[0]->info;
    const struct ph_unfit_note note = {.node = self->name_hash,
                                       .wanted = ph_entry_wanted(entry),
                                       .now_ms = hub->now_ms,
                                       .why = why};
    bool first = !own_word(entry);
    if (!ph_directory_note_unfit(hub->directory, entry, &note))
        return;
    if (first)
        ph_hub_record(hub, "child_unfit", entry->id, 0, "%s cannot run it: %s", self->name, why);
    ph_cluster_touch(hub, entry);
}

static void take_back(struct ph_hub *hub, struct ph_entry *entry)
{
    const struct ph_unfit_note nothing = {.why = ""};
    if (!ph_directory_note_unfit(hub->directory, entry, &nothing))
        return;
    ph_hub_record(hub, "child_fit", entry->id, 0, "%s may run it again",
                  hub->cluster->members[0]->info.name);
    ph_cluster_touch(hub, entry);
}

/* ---- Records about doubtful children --------------------------------------------------------- */

static void time_has_come(struct ph_hub *, struct ph_hub_timer *);

/* Without the record nothing would end an announcement, which a lifted intent (withdraw.h) may
 * find still valid. */
static void forget(struct ph_hub *hub, struct ph_fit *fit)
{
    take_back(hub, fit->entry);
    ph_wheel_cancel(&hub->wheel, &fit->timer.timer);
    ph_entry_edit(fit->entry)->fit = NULL;
    ph_free(fit);
}

static void arm(struct ph_hub *hub, struct ph_fit *fit, uint64_t after_ms)
{
    ph_wheel_add(&hub->wheel, &fit->timer.timer, hub->now_ms + after_ms);
}

static struct ph_fit *fit_of(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_fit *fit = ph_entry_rare(entry)->fit;
    uint64_t wanted = ph_entry_wanted(entry);
    if (!fit) {
        fit = ph_entry_edit(entry)->fit = ph_alloc(sizeof *fit);
        fit->entry = entry;
        fit->timer.fire = time_has_come;
        arm(hub, fit, PAUSE_MAX_MS);
    }
    if (fit->wanted != wanted) {
        fit->wanted = wanted;
        fit->until_ms = 0;
        fit->failures = fit->lacks = fit->refusals = 0;
        fit->fresh = fit->gave_up = fit->starved = false;
    }
    return fit;
}

/* Returns 2 s, 8 s, 32 s, … */
static uint64_t failure_pause_ms(uint32_t failures, uint32_t max)
{
    uint64_t pause_ms = PAUSE_MS;
    for (uint32_t i = 1; i < failures && i <= max; i++)
        pause_ms *= FAILURE_FACTOR;
    return pause_ms;
}

/* ---- Checks ---------------------------------------------------------------------------------- */

bool ph_fit_needs_look(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    const struct ph_kind *kind = spec ? hub->kind_of(spec) : NULL;
    return kind && kind->may_lack && kind->may_lack(spec);
}

bool ph_fit_may_last(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    return spec && (ph_fit_needs_look(hub, entry) || ph_spec_retry_ms(spec) ||
                    ph_hub_replicates(hub, spec));
}

static void begin_look(struct ph_hub *hub, struct ph_fit *fit)
{
    arm(hub, fit, LOOK_MS);
    if (fit->look)
        return;
    fit->look = ph_cluster_number(hub->cluster);
    fit->look_wanted = fit->wanted;
    hub->ports.exec->look(hub->ports.context, ph_entry_spec_rcu(fit->entry), fit->entry->id,
                          fit->look);
}

static void answer_asker(struct ph_hub *hub, struct ph_fit *fit, int code, const char *why)
{
    if (fit->asked_number)
        ph_move_answer(hub->cluster->members[fit->asked_by],
                       ph_move_about(fit->entry, PH_MOVE_ASK, fit->asked_number), code, why);
    fit->asked_number = 0;
}

static void find_wrong(struct ph_hub *hub, struct ph_fit *fit, const char *why)
{
    fit->lacks++;
    say(hub, fit->entry, why);
    answer_asker(hub, fit, PH_EFAILED, why);
}

/* What was missing is there again. Starts a child that has failed here for that reason; a job with
 * `every=` keeps its time. */
static void begin_again(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_super_call call = {.event = PH_SUPER_RESTART, .goes_on = true};
    enum ph_state state =
        ph_entry_child(entry) ? ph_child_state(ph_entry_child(entry)) : PH_STATE_RUNNING;
    if ((state == PH_STATE_FAILED || state == PH_STATE_BACKOFF) && !ph_entry_move(entry) &&
        !ph_repeat_waits(ph_entry_child(entry)) && ph_cluster_owner(hub->cluster, entry) == 0)
        ph_super_handle(hub, ph_entry_child(entry), &call);
}

/* A check has found nothing missing. If something was missing before, that was the reason for
 * failed starts: the announcement ends now, and a failed child starts again. Otherwise a start has
 * failed for another reason, and the announcement holds until its pause is over. No check sees a
 * lack of processes or memory, so a child that was given up for that is simply tried again. */
static void find_right(struct ph_hub *hub, struct ph_fit *fit)
{
    struct ph_entry *entry = fit->entry;
    bool news = fit->lacks;
    bool retries = fit->starved && entry->has_child &&
                   ph_child_state(ph_entry_child(entry)) == PH_STATE_FAILED;
    if (retries && fit->until_ms > hub->now_ms + PAUSE_MAX_MS)
        fit->until_ms = hub->now_ms + PAUSE_MAX_MS;
    answer_asker(hub, fit, 0, "");
    fit->lacks = 0;
    if (news)
        fit->until_ms = fit->failures = 0;
    arm(hub, fit, PAUSE_MAX_MS);
    if (!own_word(entry))
        return;
    if (hub->now_ms < fit->until_ms) {
        arm(hub, fit, fit->until_ms - hub->now_ms);
        return;
    }
    take_back(hub, entry);
    if (news || retries)
        begin_again(hub, entry);
}

void ph_fit_looked(struct ph_hub *hub, struct ph_event *event)
{
    const char *id = event->note.id;
    struct ph_entry *entry =
        hub->cluster ? ph_directory_find_rcu(hub->directory, id, strlen(id)) : NULL;
    struct ph_fit *fit = entry ? ph_entry_rare(entry)->fit : NULL;
    if (!fit || fit->look != event->note.number)
        return;
    fit->look = 0;
    if (!ph_entry_spec_rcu(entry)) {
        answer_asker(hub, fit, PH_ENOTFOUND, "not wanted");
        if (!fit->waits) /* a start may still keep a child that waits: see ph_fit_review */
            forget(hub, fit);
    } else if (fit->look_wanted != ph_entry_wanted(entry)) {
        begin_look(hub, fit_of(hub, entry)); /* the check was about an older intent */
    } else if (event->note.text) {
        find_wrong(hub, fit, event->note.text);
        uint32_t doublings = fit->lacks < 6 ? fit->lacks - 1 : 5;
        uint64_t pause_ms = (uint64_t)PAUSE_MS << doublings;
        arm(hub, fit, pause_ms < PAUSE_MAX_MS ? pause_ms : PAUSE_MAX_MS);
    } else {
        find_right(hub, fit);
    }
}

/* The timer of a record means one of four things: the check takes too long, the record is not
 * needed any more, the next check is due, or the pause after a failed start is over. */
static void time_has_come(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    struct ph_fit *fit = ph_container_of(timer, struct ph_fit, timer);
    if (fit->look) {
        find_wrong(hub, fit, "it takes too long to look for what it needs"); /* it may still end */
    } else if (!own_word(fit->entry)) {
        forget(hub, fit);
    } else if (ph_fit_hangs(fit->entry)) {
        arm(hub, fit, PAUSE_MS);
    } else if (ph_fit_needs_look(hub, fit->entry)) {
        begin_look(hub, fit);
    } else {
        take_back(hub, fit->entry);
        arm(hub, fit, PAUSE_MAX_MS + 2 * failure_pause_ms(fit->failures, FAILURES_MAX));
    }
}

/* ---- Starts and exits on this node ----------------------------------------------------------- */

void ph_fit_refuse(struct ph_hub *hub, struct ph_entry *entry, const char *why)
{
    struct ph_fit *fit = fit_of(hub, entry);
    uint64_t pause_ms = failure_pause_ms(++fit->failures, FAILURES_MAX);
    fit->until_ms = hub->now_ms + pause_ms;
    fit->gave_up = fit->starved = false;
    fit->shell = entry->has_child && ph_child_state(ph_entry_child(entry)) == PH_STATE_RUNNING;
    say(hub, entry, why);
    if (ph_fit_needs_look(hub, entry))
        begin_look(hub, fit);
    else
        arm(hub, fit, pause_ms);
}

/* Did a shell end because it did not find its program? Not assumed if the policy never
 * restarts it, because such an instance counts as having run. */
static bool found_nothing(const struct ph_hub *hub, const struct ph_entry *entry,
                          const struct ph_exit *exit, uint64_t generation_ms)
{
    const struct ph_spec *spec = ph_entry_spec_rcu(entry);
    return exit->how == PH_EXIT_CODE && generation_ms < EARLY_LIFE_MS &&
           (exit->value == NOT_EXECUTABLE || exit->value == NOT_FOUND) &&
           (spec->restart == PH_RESTART_TRANSIENT || !ph_spec_is_job(spec)) &&
           ph_fit_needs_look(hub, entry);
}

/* Did the child run before, on whatever node? This node cannot know if it began after the request,
 * or if the node that asked is out of reach. */
static bool may_have_run(struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_member *asker = ph_member_by_hash(hub->cluster, ph_entry_version(entry).author);
    return entry->ran || !asker || entry->clock < ph_incarnation_ms(hub->cluster->generation) ||
           (!asker->info.self && !asker->info.in_view &&
            !ph_member_is_heard(hub->cluster, asker, hub->now_ms));
}

bool ph_fit_never_ran(struct ph_hub *hub, const struct ph_child *child)
{
    const struct ph_entry *entry = ph_child_entry(child);
    struct ph_child *readable = (struct ph_child *)(uintptr_t)child;
    if (atomic_load_explicit(&readable->instance, memory_order_relaxed) == 1)
        return !entry || ph_entry_move(entry) || !may_have_run(hub, entry);
    return entry && ph_entry_rare(entry)->fit && ph_entry_rare(entry)->fit->fresh &&
           !may_have_run(hub, entry);
}

/* Is there another node that may run the child? Then the child waits here until it is moved. */
static bool wait_for_next(struct ph_hub *hub, struct ph_child *child, const char *why)
{
    struct ph_entry *entry = ph_child_entry(child);
    uint16_t next = ph_cluster_owner(hub->cluster, entry);
    struct ph_fit *fit = ph_entry_rare(entry)->fit;
    fit->waits = next != 0 && next != PH_NO_MEMBER && !ph_entry_unfit_rcu(entry, next);
    if (fit->waits)
        ph_hub_record(hub, "child_handed_on", entry->id, child->cause, "%s is to run it: %s",
                      hub->cluster->members[next]->info.name, why);
    if (fit->waits)
        ph_hooks_tell(hub, PH_HOOK_FORWARDED_MIGRATION, PH_HOOK_TEXT("id", child->id),
                      PH_HOOK_TEXT("to", hub->cluster->members[next]->info.name),
                      PH_HOOK_TEXT("reason", why));
    return fit->waits;
}

bool ph_fit_hands_on(struct ph_hub *hub, struct ph_child *child, struct ph_exit *exit,
                     uint64_t generation_ms)
{
    struct ph_entry *entry = ph_child_entry(child);
    struct ph_text why = PH_TEXT_INIT;
    if (!entry || hub->stopping || !ph_entry_spec_rcu(entry) || ph_cluster_child_arrives(child))
        return false;
    if (exit->how != PH_EXIT_EXEC && !found_nothing(hub, entry, exit, generation_ms)) {
        if (ph_entry_rare(entry)->fit) /* its back-off is no wait for another node */
            ph_entry_rare(entry)->fit->waits = false;
        return false;
    }
    bool tried = ph_entry_rare(entry)->fit && ph_entry_rare(entry)->fit->waits;
    ph_exit_describe(exit, &why);
    ph_fit_refuse(hub, entry, ph_text_str(&why));
    struct ph_fit *fit = ph_entry_rare(entry)->fit;
    fit->starved = exit->how == PH_EXIT_EXEC && (exit->value == EAGAIN || exit->value == ENOMEM);
    bool first = atomic_load_explicit(&child->instance, memory_order_relaxed) <= 1;
    fit->fresh = !entry->ran && (first || fit->fresh); /* else it replaces one that was starting */
    bool waits = wait_for_next(hub, child, ph_text_str(&why));
    if (!waits && tried)
        snprintf(exit->text, sizeof exit->text, "%.150s; no other node can run it", why.data);
    ph_text_fini(&why);
    return waits;
}

/* Not if a node that its rules allow has not tried it, such as a drained one, or if none has. */
static bool have_all_others_failed(const struct ph_cluster *cluster, const struct ph_entry *entry)
{
    bool any = false;
    for (uint16_t slot = 1; slot < cluster->count; slot++) {
        const struct ph_member_info *info = &cluster->members[slot]->info;
        if (info->in_view && ph_member_may_run(info, ph_entry_spec_rcu(entry), entry))
            return false;
        any |= info->in_view && ph_entry_unfit_rcu(entry, slot);
    }
    return any;
}

bool ph_fit_gives_up(struct ph_hub *hub, struct ph_child *child, const char *why)
{
    struct ph_entry *entry = ph_child_entry(child);
    if (!entry || hub->stopping || !ph_entry_spec_rcu(entry) || ph_cluster_child_arrives(child))
        return false;
    struct ph_fit *fit = fit_of(hub, entry);
    fit->until_ms = hub->now_ms + GIVEN_UP_MS;
    fit->gave_up = true;
    fit->by_all = have_all_others_failed(hub->cluster, entry);
    fit->starved = false;
    say(hub, entry, why);
    arm(hub, fit, GIVEN_UP_MS);
    return wait_for_next(hub, child, why);
}

void ph_fit_runs(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_fit *fit = ph_entry_rare(entry)->fit;
    if (fit)
        fit->waits = fit->fresh = fit->starved = false;
    if (fit && !fit->shell) /* that a shell runs proves nothing yet */
        fit->failures = 0;
    if (own_word(entry))
        take_back(hub, entry);
}

bool ph_fit_is_stranded(const struct ph_entry *entry)
{
    return ph_entry_rare(entry)->fit && ph_entry_rare(entry)->fit->waits &&
           ph_child_state(ph_entry_child(entry)) == PH_STATE_BACKOFF;
}

/* Does the child wait on a node that its rules forbid, since all others have given it up? The one
 * that tried it again (`retry=`) was lost or fenced. */
static bool is_tried_nowhere(const struct ph_cluster *cluster, const struct ph_entry *entry)
{
    const struct ph_placement *at = ph_cluster_live_placement(cluster, entry, PH_NO_MEMBER);
    return at && at->member && ph_placement_state(at) == PH_STATE_BACKOFF &&
           !ph_entry_unfit_rcu(entry, at->member) &&
           ph_cluster_owner(cluster, entry) == PH_NO_MEMBER;
}

/* A process is running from its first moment, so it has recovered only after `max_seconds`. The
 * next look is rounded up to a second, so that many children can share a scan. */
static bool has_recovered(struct ph_hub *hub, const struct ph_entry *entry,
                          const struct ph_placement *at)
{
    struct ph_placed placed;
    ph_placement_read_rcu(at, &placed);
    uint64_t age_ms = ph_age_ms(placed.since_ms, hub->now_ms);
    uint64_t needed_ms = ph_entry_spec_rcu(entry)->max_seconds_ms;
    if (placed.state == PH_STATE_RUNNING && age_ms < needed_ms)
        ph_due_touch_at(hub, entry, (hub->now_ms + needed_ms - age_ms) / 1000 * 1000 + 1000);
    return placed.state == PH_STATE_RUNNING && age_ms >= needed_ms;
}

/* A child that was given up everywhere and has recovered has failed for no fault of this node. Is
 * this node needed then, since the child has to leave its own, or has replicas? Otherwise a healthy
 * child would be moved for nothing. */
static bool is_needed_again(struct ph_hub *hub, struct ph_fit *fit)
{
    const struct ph_entry *entry = fit->entry;
    const struct ph_placement *at = ph_cluster_live_placement(hub->cluster, entry, 0);
    if (!at)
        return false;
    fit->by_all |= ph_placement_state(at) == PH_STATE_FAILED;
    bool needed = hub->cluster->members[at->member]->info.draining ||
                  ph_hub_replicates(hub, ph_entry_spec_rcu(entry));
    return fit->by_all && needed && has_recovered(hub, entry, at);
}

void ph_fit_review(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_fit *fit = ph_entry_rare(entry)->fit;
    ph_directory_drop_unfits(hub->directory, entry);
    if (!fit)
        return;
    if (!entry->has_child || !ph_entry_spec_rcu(entry) || ph_cluster_is_to_be_replaced(entry))
        fit->waits = false;
    /* Pins and edits start no instance, so the record stays until the child is tried or moved. */
    bool outdated = fit->wanted != ph_entry_wanted(entry) && !ph_fit_is_stranded(entry);
    if (!fit->look && (outdated || !ph_entry_spec_rcu(entry) ||
                       (fit->gave_up && own_word(entry) &&
                        (is_tried_nowhere(hub->cluster, entry) || is_needed_again(hub, fit)))))
        forget(hub, fit);
}

/* ---- Moves ----------------------------------------------------------------------------------- */

void ph_fit_ask(struct ph_hub *hub, struct ph_member *member, struct ph_entry *entry,
                uint64_t number)
{
    const char *refusal = ph_fit_refusal(entry);
    if (refusal || !ph_fit_needs_look(hub, entry)) {
        ph_move_answer(member, ph_move_about(entry, PH_MOVE_ASK, number), refusal ? PH_EFAILED : 0,
                       refusal ? refusal : "");
        return;
    }
    struct ph_fit *fit = fit_of(hub, entry);
    fit->asked_by = member->slot; /* an earlier asker has given up, or gets no answer */
    fit->asked_number = number;
    begin_look(hub, fit);
}

/* In a new session the target's answer may be lost, and only a CANCEL brings it again. */
bool ph_fit_lets_start(const struct ph_hub *hub, const struct ph_transfer *move)
{
    const struct ph_cluster *cluster = hub->cluster;
    const struct ph_spec *spec = ph_entry_spec_rcu(move->entry);
    const struct ph_placement *there = ph_cluster_live_placement(cluster, move->entry, 0);
    if (!spec || cluster->leaving || !there || there->member != move->member ||
        ph_placement_state(there) != PH_STATE_STARTING ||
        move->sent_session != ph_member_session(cluster->members[move->member]))
        return false;
    return own_word(move->entry) || (ph_members_rcu(hub)->has_traits &&
                                     !ph_member_may_run(&cluster->members[0]->info, spec, NULL));
}

uint64_t ph_fit_sent_back(struct ph_hub *hub, struct ph_entry *entry)
{
    struct ph_fit *fit = fit_of(hub, entry);
    uint64_t pause_ms = failure_pause_ms(++fit->refusals, REFUSALS_MAX);
    if (!fit->look && !own_word(entry))
        arm(hub, fit, pause_ms + PAUSE_MAX_MS);
    return pause_ms;
}

void ph_fit_forget_refusals(struct ph_entry *entry)
{
    if (ph_entry_rare(entry)->fit)
        ph_entry_rare(entry)->fit->refusals = 0;
}

bool ph_fit_is_down_here(const struct ph_child *child)
{
    const struct ph_fit *fit = ph_entry_rare(ph_child_entry(child))->fit;
    return ph_super_is_barred(child) || (fit && fit->waits && ph_super_is_idle(child));
}

/* The pause is short, because the member announces in its log that it cannot run the child, and
 * also when it can again. Then the owner changes, and the child is moved at once. */
uint64_t ph_fit_told(struct ph_hub *hub, struct ph_entry *entry, const struct ph_member *member)
{
    if (member->protocol < PH_PROTOCOL_EXTRAS)
        return ph_fit_sent_back(hub, entry);
    return ph_cluster_owner(hub->cluster, entry) == member->slot ? PAUSE_MS : 0;
}
