/*
 * Messages: each is handled once at most; and once, and in the order of its sender's node, when
 * nothing happened that may cost one.
 *
 * What may cost one: the end of a hub, the end of a session between two nodes (declared by either),
 * an end of an instance that has not been saved, a new intent for the child. In quiet worlds a hub
 * that ends in order costs only what it sends itself after its last child. A message is held
 * against that when it was sent while all were at one: every hub had the newest intent of its
 * child, knew no row from before it, and the child was somewhere, or on its way. Only its order is
 * open when a hub still knew a row of an instance that had ended unsaved, and the child began anew
 * at another place, or of one that had given way: what was sent there may come late.
 *
 * In quiet worlds no message waits for long behind others that were all handled. Elsewhere one may:
 * what an instance that has given way knew of its senders is lost.
 */
#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/cluster/inside.h"
#include "engine/cluster/move.h"
#include "tests/sim/oracle.h"
#include "tests/sim/report.h"

enum { UNDER_WAY_US = 90 * 1000000 }; /* longer than any wait for a message */

/* ---- What may cost a message ----------------------------------------------------------------- */

void sim_check_losses(struct sim *sim)
{
    sim->oracle->losses++;
}

/* Does a sender learn of each fresh start? Not from nodes of the first protocol, when a source
 * takes back a child that it has given away unconfirmed, or when two nodes hold one back. */
static bool are_starts_known(const struct sim_config *config)
{
    return sim_has(config, SIM_QUIET) && !sim_has_old(config) && config->hot_confirm &&
           !sim_has(config, SIM_RECOVERY);
}

/* Does the orderly end of a hub cost no message? It may where a child finds no other node. */
static bool is_goodbye_free(const struct sim_config *config)
{
    return are_starts_known(config) && !sim_has(config, SIM_UNABLE) && !sim_has(config, SIM_PLACED);
}

void sim_check_goodbye(struct sim *sim)
{
    if (!is_goodbye_free(&sim->config))
        sim_check_losses(sim);
}

void sim_mail_lost_of(struct sim *sim, unsigned id)
{
    sim->oracle->lost_of[id]++;
}

/* ---- Sending ------------------------------------------------------------------------------- */

/* The oldest row of the id that it has; UINT64_MAX: none. */
static uint64_t oldest_epoch(const struct ph_entry *entry)
{
    uint64_t oldest = UINT64_MAX;
    for (const struct ph_placement *at = ph_entry_first_rcu(entry); at;
         at = ph_placement_next_rcu(at)) {
        struct ph_placed placed;
        ph_placement_read_rcu(at, &placed);
        if (placed.epoch < oldest)
            oldest = placed.epoch;
    }
    return oldest;
}

/* It knows what is wanted of the id, and nothing of what ran before. */
static bool is_up_to_date(const struct sim_hub *hub, unsigned id, struct ph_version newest)
{
    const struct ph_entry *entry = sim_entry_of(hub, id);
    if (!entry || !ph_entry_spec_rcu(entry) ||
        ph_version_compare(ph_entry_version(entry), newest) != 0)
        return false;
    return oldest_epoch(entry) > newest.clock;
}

static const struct sim_instance *only_instance(const struct sim *sim, unsigned id,
                                                unsigned *instances)
{
    const struct sim_instance *only = NULL;
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_instance *at = sim->oracle->acting[id][i];
        if (!at || !at->hub || at->ended)
            continue;
        ++*instances;
        only = at;
    }
    return only;
}

static bool all_at_one(const struct sim *sim, unsigned id)
{
    unsigned instances = 0;
    const struct sim_instance *only = only_instance(sim, id, &instances);
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        const struct ph_entry *entry = hub ? sim_entry_of(hub, id) : NULL;
        if (hub && hub->ending && !is_goodbye_free(&sim->config))
            return false;
        if (hub && !is_up_to_date(hub, id, sim->oracle->newest[id]))
            return false;
        if (entry && ph_entry_child(entry) &&
            ph_child_state(ph_entry_child(entry)) == PH_STATE_FAILED)
            return false; /* that takes no messages */
    }
    return only ? instances == 1 && !only->stopping : sim->oracle->saved[id].waits;
}

/* The epoch of the last instance that has ended unsaved, if any hub knows a row that old; or 0. */
static uint64_t seen_unsaved(const struct sim *sim, unsigned id)
{
    uint64_t unsaved = sim->oracle->unsaved[id];
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        const struct ph_entry *entry = hub ? sim_entry_of(hub, id) : NULL;
        if (entry && oldest_epoch(entry) <= unsaved)
            return unsaved;
    }
    return 0;
}

/* Does any hub know a row of an instance that has given way to another one? */
static bool seen_given_way(const struct sim *sim, unsigned id)
{
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        const struct ph_entry *entry = hub ? sim_entry_of(hub, id) : NULL;
        for (unsigned other = 0; entry && other < sim->config.nodes; other++) {
            const struct ph_member *member =
                ph_member_by_hash(hub->hub.cluster, sim->nodes[other].name_hash);
            const struct ph_placement *at =
                member ? ph_directory_placement(hub->hub.directory, entry, member->slot) : NULL;
            struct ph_placed placed;
            if (!at)
                continue;
            ph_placement_read_rcu(at, &placed);
            if (placed.epoch <= sim->oracle->gave_way[id][other])
                return true;
        }
    }
    return false;
}

/* Does the hub have a child of that id which waits for its start, beside one that runs on `other`?
 * One that is on its way to its first start counts only while the two nodes are apart. */
static bool waits_beside(const struct sim_hub *hub, unsigned id, const struct sim_node *other)
{
    const struct ph_entry *entry = hub ? sim_entry_of(hub, id) : NULL;
    if (!entry || !ph_entry_child(entry))
        return false;
    const struct ph_transfer *move = ph_entry_move(entry);
    if (!move)
        return ph_child_state(ph_entry_child(entry)) == PH_STATE_BACKOFF;
    const struct ph_member *member = ph_member_by_hash(hub->hub.cluster, other->name_hash);
    return move->places && !move->incoming && !(member && ph_member_is_linked(member));
}

/* Does a second child of that id wait for its start, after a partition? It collects messages as a
 * second instance does, and their order is not promised when the two meet. */
static bool has_idle_rival(const struct sim *sim, unsigned id)
{
    for (unsigned i = 0; i < sim->config.nodes; i++) {
        const struct sim_hub *hub = sim->nodes[i].hub;
        const struct ph_entry *entry = hub ? sim_entry_of(hub, id) : NULL;
        if (!entry || !ph_entry_child(entry) || ph_entry_move(entry) ||
            ph_child_state(ph_entry_child(entry)) != PH_STATE_RUNNING)
            continue;
        for (unsigned other = 0; other < sim->config.nodes; other++)
            if (waits_beside(sim->nodes[other].hub, id, &sim->nodes[i]))
                return true;
    }
    return false;
}

struct sim_message *sim_message_of(struct sim_oracle *oracle, uint64_t number)
{
    while (number >= oracle->message_capacity) {
        size_t before = oracle->message_capacity;
        oracle->message_capacity = before ? before * 2 : 1024;
        oracle->messages =
            ph_realloc(oracle->messages, oracle->message_capacity * sizeof *oracle->messages);
        memset(oracle->messages + before, 0,
               (oracle->message_capacity - before) * sizeof *oracle->messages);
    }
    return &oracle->messages[number];
}

void sim_check_sent(struct sim_hub *hub, unsigned id, uint64_t number)
{
    struct sim *sim = hub->node->sim;
    struct sim_oracle *oracle = sim->oracle;
    bool last_words = hub->ending && !hub->hub.snapshot.children;
    *sim_message_of(oracle, number) = (struct sim_message){
        .sent = true,
        .counts = !last_words && all_at_one(sim, id),
        .last_words = last_words,
        .id = (uint8_t)id,
        .node = (uint8_t)hub->node->index,
        .sent_us = sim->now_us,
        .losses = oracle->losses,
        .lost_of = oracle->lost_of[id],
        .ended = seen_unsaved(sim, id),
        .given_way = seen_given_way(sim, id) || has_idle_rival(sim, id),
    };
}

/* ---- Handling ------------------------------------------------------------------------------ */

/* It counts, and nothing has happened since it was sent that may cost it. */
static bool is_owed(const struct sim_oracle *oracle, const struct sim_message *message)
{
    return message->counts && message->losses == oracle->losses &&
           message->lost_of == oracle->lost_of[message->id];
}

/* One that comes after a younger one of the same node; it may have gone where its child was. */
static void check_order(struct sim *sim, const struct sim_instance *instance, uint64_t number)
{
    struct sim_oracle *oracle = sim->oracle;
    const struct sim_message *message = &oracle->messages[number];
    uint64_t *last = &oracle->last_handled[message->id][message->node];
    unsigned instances = 0;
    (void)only_instance(sim, message->id, &instances);
    bool detoured = message->given_way || instances > 1 ||
                    (message->ended && message->ended <= oracle->anew[message->id]);
    if (number < *last && is_owed(oracle, message) && !detoured)
        sim_fail(sim, "c%u handles message %llu of n%u on %s, and has handled %llu before",
                 message->id, (unsigned long long)number, message->node, instance->node->name,
                 (unsigned long long)*last);
    *last = number > *last ? number : *last;
}

void sim_check_message(struct sim *sim, const struct sim_instance *instance, uint64_t number)
{
    struct sim_message *message = sim_message_of(sim->oracle, number);
    sim_note(sim, instance->node, "handles", "%llu by c%u", (unsigned long long)number,
             instance->id);
    if (!message->sent || message->id != instance->id)
        sim_fail(sim, "message %llu is handled by c%u, and was not sent to it",
                 (unsigned long long)number, instance->id);
    if (message->handled)
        sim_fail(sim, "message %llu for c%u is handled once more, on %s",
                 (unsigned long long)number, instance->id, instance->node->name);
    message->handled = true;
    check_order(sim, instance, number);
}

void sim_check_answered(struct sim_hub *hub, uint64_t number, int code)
{
    struct sim *sim = hub->node->sim;
    struct sim_message *message = sim_message_of(sim->oracle, number);
    struct ph_version newest = sim->oracle->newest[message->id];
    if (code == PH_EGAVEUP) { /* nobody will read it */
        message->handled = true;
        return;
    }
    if (code == PH_ECONNECTION && hub->hub.cluster->away) /* `leave` does not wait for replies */
        return;
    if (code == PH_ESTOPPING && hub->hub.stopped) /* nor does the end of the caller's hub */
        return;
    if (code == PH_ESTOPPING && sim_has(&sim->config, SIM_ALTER)) /* stopped without an instance */
        return;
    /* What this very step has written counts, too. */
    bool same = ph_version_compare(sim_version_of(hub, message->id), newest) == 0;
    if (code && same && is_owed(sim->oracle, message))
        sim_fail(sim, "call %llu of n%u to c%u fails with %d, and nothing was lost",
                 (unsigned long long)number, message->node, message->id, code);
}

uint64_t sim_mail_missing(const struct sim *sim)
{
    const struct sim_oracle *oracle = sim->oracle;
    for (uint64_t number = 1; number <= sim->messages; number++) {
        const struct sim_message *message = &oracle->messages[number];
        if (message->sent && !message->handled && sim->core[message->node] &&
            is_owed(oracle, message))
            return number;
    }
    return 0;
}

/* ---- Waiting ------------------------------------------------------------------------------- */

static uint64_t number_of(const struct ph_message_box *box)
{
    char text[24] = {0};
    memcpy(text, box->data, box->length);
    return strtoull(text, NULL, 10);
}

/* Has its node sent one to the same child before, which may still come? */
static bool follows_unhandled(const struct sim_oracle *oracle, uint64_t number)
{
    const struct sim_message *late = &oracle->messages[number];
    for (const struct sim_message *at = late - 1;
         at->sent && at->sent_us + UNDER_WAY_US > late->sent_us; at--)
        if (!at->handled && at->id == late->id && at->node == late->node)
            return true;
    return false;
}

/* A message that was numbered for an earlier instance may wait in vain: nobody can know. */
static void check_wait(const struct sim_hub *hub, const struct ph_sequence *sequence)
{
    struct sim *sim = hub->node->sim;
    uint64_t until_ms = sequence->since_ms + 2 * sim->config.dead_after_ms;
    if (!sequence->early || !sequence->early->box || hub->hub.now_ms < until_ms)
        return;
    uint64_t number = number_of(sequence->early->box);
    const struct sim_message *message = &sim->oracle->messages[number];
    bool outdated = message->ended || message->given_way ||
                    message->lost_of != sim->oracle->lost_of[message->id];
    if (!outdated && !follows_unhandled(sim->oracle, number))
        sim_fail(sim, "message %llu to c%u waits on %s for earlier ones, which were all handled",
                 (unsigned long long)number, message->id, hub->node->name);
}

void sim_mail_check_waits(const struct sim_hub *hub)
{
    const struct ph_mail_desk *desk = &hub->hub.cluster->mail;
    bool checks = desk->early && are_starts_known(&hub->node->sim->config);
    for (const struct ph_mail *mail = NULL; (mail = ph_mail_lists_next(&desk->lists, mail));) {
        if (!mail->place.waits && ph_mail_waits(mail))
            sim_fail(hub->node->sim, "messages to %s wait on %s, where no round visits them",
                     mail->entry->id, hub->node->name);
        for (const struct ph_sequence *at = mail->sequences; checks && at; at = at->next)
            check_wait(hub, at);
    }
}
