/* See guide.h. */
#include "engine/cluster/guide.h"

#include <string.h>

#include "engine/base/error.h"
#include "engine/cluster/spread.h"

static void say_no_match(const struct ph_spec *spec, struct ph_text *why)
{
    ph_text_put(why, "no node matches ");
    ph_rules_print(spec, why);
}

/* Does any node of the view match the rules? Otherwise `why` says so. */
static bool has_match(const struct ph_hub *hub, const struct ph_spec *spec, struct ph_text *why)
{
    const struct ph_members *members = ph_members_rcu(hub);
    bool has = members ? !members->has_traits : ph_rules_allow(spec, hub->node_name, hub->traits);
    for (uint16_t slot = 0; members && !has && slot < members->count; slot++)
        has = members->list[slot].in_view && ph_member_may_run(&members->list[slot], spec, NULL);
    if (!has)
        say_no_match(spec, why);
    return has;
}

/* A child that stays wanted when its start fails waits for its node instead. Before this node has
 * met the others, no rule can be judged. */
int ph_guide_check(const struct ph_hub *hub, const struct ph_spec *spec, struct ph_error *error)
{
    struct ph_text why = PH_TEXT_INIT;
    if (hub->options.distribution == PH_DISTRIBUTION_GUIDED && !spec->on)
        return ph_error_set(error, PH_EREFUSED,
                            "distribution=guided: each child needs its nodes: add on=NODE");
    if (!ph_rules_exist(spec) || ph_spec_is_patient(spec) || (hub->cluster && !hub->cluster->met) ||
        has_match(hub, spec, &why))
        return 0;
    int rc = ph_error_set(error, PH_EREFUSED,
                          "%.150s: `prochub -o wide nodes` lists names and labels; with retry=1m "
                          "the child waits for one",
                          why.data);
    ph_text_fini(&why);
    return rc;
}

/* Names a node that matches, and what is wrong with it. */
static void say_no_owner(const struct ph_hub *hub, const struct ph_entry *entry,
                         const struct ph_spec *spec, struct ph_text *why)
{
    const struct ph_members *members = ph_members_rcu(hub);
    for (uint16_t slot = 0; slot < members->count; slot++) {
        const struct ph_member_info *info = &members->list[slot];
        const struct ph_unfit *unfit = ph_entry_unfit_rcu(entry, slot);
        if (!info->in_view || !ph_member_may_run(info, spec, NULL))
            continue;
        if (unfit)
            ph_text_printf(why, "%s cannot run it: %s", info->name, unfit->why);
        else
            ph_text_printf(why, "%s is drained or leaving, and no other node matches", info->name);
        return;
    }
    say_no_match(spec, why);
}

/* A child that has had an instance here, or was sent here, starts again if the rules allow it: a
 * better node is reached by a move, with the state. */
enum ph_fitting ph_guide_fitting(struct ph_hub *hub, const struct ph_child *child,
                                 struct ph_text *why)
{
    const struct ph_spec *spec = ph_child_spec_rcu(child);
    struct ph_entry *entry = ph_child_entry(child);
    if (!ph_hub_guides(hub, spec) && !(entry && ph_entry_pin(entry)))
        return PH_FITS_HERE;
    if (!entry)
        return has_match(hub, spec, why) ? PH_FITS_HERE : PH_FITS_NOWHERE;
    const struct ph_members *members = ph_members_rcu(hub);
    bool allowed = ph_member_may_run(&members->list[0], spec, NULL);
    bool began = atomic_load_explicit(&child->instance, memory_order_relaxed) > 0;
    if (!members->has_traits || (allowed && (began || ph_cluster_child_arrives(child))))
        return PH_FITS_HERE;
    if (ph_spread_is_used(hub, spec))
        ph_spread_review(hub, entry);
    uint16_t owner = ph_cluster_owner(hub->cluster, entry);
    bool due = ph_spread_is_due(hub, entry);
    if (!due && allowed && (owner == 0 || owner == PH_NO_MEMBER))
        return PH_FITS_HERE;
    if (!due && owner == PH_NO_MEMBER) {
        say_no_owner(hub, entry, spec, why);
        return PH_FITS_NOWHERE;
    }
    ph_text_put(why, "waits to be moved to its node");
    return PH_FITS_ELSEWHERE;
}

bool ph_guide_has_news(struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_child *child = ph_entry_child(entry);
    const struct ph_exit *said = ph_child_exit_rcu(child);
    struct ph_text why = PH_TEXT_INIT;
    bool news = !ph_hub_guides(hub, ph_child_spec_rcu(child)) ||
                ph_guide_fitting(hub, child, &why) == PH_FITS_HERE ||
                strncmp(said->text, why.data, sizeof said->text - 1) != 0;
    ph_text_fini(&why);
    return news;
}

uint16_t ph_guide_keeper(const struct ph_hub *hub, const struct ph_entry *entry)
{
    const struct ph_member *self = hub->cluster->members[0];
    bool must_go =
        self->leaving || (self->info.draining && ph_super_is_barred(ph_entry_child(entry)));
    if (!must_go || ph_cluster_owner(hub->cluster, entry) != PH_NO_MEMBER)
        return PH_NO_MEMBER;
    return ph_cluster_starter(hub->cluster, entry);
}
