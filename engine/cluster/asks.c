/* Requests to the one node that has a child; outcomes.c serves them there. See requests.h. */
#include "engine/cluster/requests.h"

#include "engine/cluster/wire_numbers.h"

void ph_cluster_ask(struct ph_member *member, enum ph_event_type verb, int signal,
                    const struct ph_entry *entry, uint64_t token)
{
    struct ph_text *records = &member->requests.records;
    ph_pack_uint(records, ph_verb_number(verb));
    ph_pack_uint(records, (uint64_t)signal);
    ph_pack_str(records, entry->id, entry->id_length);
    ph_pack_uint(records, token);
    member->requests.count++;
}

/* Another node is asked whether the child is up: no version stops an instance for that. */
void ph_cluster_start_on_return(struct ph_hub *hub, const struct ph_entry *entry)
{
    if (entry->has_child)
        ph_super_start_on_return(ph_entry_child(entry));
    for (struct ph_placement *at = ph_entry_first_rcu(entry); at; at = ph_placement_next_rcu(at)) {
        struct ph_member *member = hub->cluster->members[at->member];
        if (at->member && ph_placement_state(at) == PH_STATE_MOVING &&
            ph_entry_unfit_rcu(entry, at->member) && ph_member_is_linked(member))
            ph_cluster_ask(member, PH_EVENT_CHILD_UP, 0, entry,
                           ph_cluster_number(hub->cluster) | PH_TO_ONE_NODE);
    }
}
