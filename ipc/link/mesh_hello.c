/*
 * Opens sessions. Each side sends a random token to the endpoint of the other one, and accepts only
 * a hello that returns it: whoever returns the token listens at that endpoint now. The steps
 * between A, which calls, and B:
 *
 *   1. A sends a hello with its token, and asks for an answer.
 *   2. B creates an unverified link to the endpoint in that hello. It answers there, with A's token
 *      and one of its own.
 *   3. A finds its token: B is verified. If both propose the same session number, A's session is
 *      open. A returns the token of B.
 *   4. B finds its token: A is verified, and B's session is open, too.
 *
 * B may not trust the first hello, because anyone can send one. So it only answers, and changes
 * nothing about other sessions before step 4. Both sides take the higher one of their session
 * numbers. If they differ, they exchange hellos until they agree.
 *
 * A name belongs to one live node. If a caller has the name of a peer at another endpoint, it is
 * refused as long as that peer answers.
 */
#include <stdio.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/node/node.h"
#include "ipc/link/mesh_inside.h"

enum {
    STATES_CALLED = 1U << PH_MESH_CALLING | 1U << PH_MESH_UP,
    REFUSING_MS = 5000,
    RESOLVED_MS = 30000, /* see ph_mesh_resolved */
    SHARED_MS = 60000,
};

static bool same(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

static void set_name(struct ph_mesh_link *link, const char *name)
{
    memset(link->peer.name, 0, sizeof link->peer.name);
    memcpy(link->peer.name, name, strnlen(name, PH_NAME_MAX));
}

static void tell(struct ph_mesh *mesh, const char *endpoint, const char *text, bool usual)
{
    if (mesh->setup.port->link_error)
        mesh->setup.port->link_error(mesh->setup.context, endpoint, text, usual);
}

static void tell_error(struct ph_mesh *mesh, const char *endpoint, const char *text)
{
    tell(mesh, endpoint, text, false);
}

void ph_mesh_say_hello(struct ph_mesh *mesh, struct ph_mesh_link *link, bool asks)
{
    struct ph_wire_hello hello = {
        .protocol_min = PH_WIRE_PROTOCOL_MIN,
        .protocol_max = PH_WIRE_PROTOCOL_MAX,
        .incarnation = mesh->setup.incarnation,
        .token = link->token,
        .echo = link->question,
        .asks = asks,
        .up = link->state == PH_MESH_UP,
    };
    memcpy(hello.cluster, mesh->cluster, sizeof hello.cluster);
    memcpy(hello.name, mesh->name, sizeof hello.name);
    memcpy(hello.endpoint, mesh->endpoint, sizeof hello.endpoint);
    ph_wire_begin(&mesh->scratch);
    ph_wire_put_hello(&mesh->scratch, &hello);
    struct ph_wire_header header = ph_mesh_header(mesh, link, PH_WIRE_HELLO);
    ph_mesh_transmit(mesh, link, header, mesh->scratch.data, mesh->scratch.length);
    if (asks && !link->spoken_ms)
        link->spoken_ms = mesh->now_ms;
}

/* ---- Refusals ------------------------------------------------------------------------------- */

static void transmit_refusal(struct ph_mesh *mesh, struct ph_mesh_link *link, uint64_t to,
                             struct ph_text *frame)
{
    struct ph_wire_header header = ph_mesh_header(mesh, link, PH_WIRE_REFUSE);
    header.destination = to;
    header.session = 0;
    ph_mesh_transmit(mesh, link, header, frame->data, frame->length);
}

/* Tells the caller why it is refused, over the link to its endpoint or a new REFUSING one. A
 * refusal is shorter than a hello, so a false sender address cannot be used to flood its owner. */
static void send_refusal(struct ph_mesh *mesh, uint64_t to, const struct ph_wire_hello *hello,
                         struct ph_wire_refuse *refuse)
{
    refuse->echo = hello->token;
    struct ph_mesh_link *link =
        ph_mesh_link_by_endpoint(mesh, hello->endpoint, STATES_CALLED | 1U << PH_MESH_REFUSING);
    if (!link) {
        if (mesh->unverified >= PH_MESH_UNVERIFIED_MAX || mesh->count >= PH_MESH_PEERS_MAX) {
            ph_mesh_refuse(mesh, PH_MESH_LIMIT);
            return;
        }
        link = ph_mesh_link_create(mesh, hello->endpoint, hello->name);
        link->state = PH_MESH_REFUSING;
        link->unverified = true;
        mesh->unverified++;
    }
    ph_wire_begin(&mesh->scratch);
    ph_wire_put_refuse(&mesh->scratch, refuse);
    if (link->state == PH_MESH_REFUSING) {
        ph_mesh_link_set_nonce(mesh, link, to);
        link->expires_at = mesh->now_ms + REFUSING_MS;
        ph_text_clear(&link->refusal);
        ph_text_append(&link->refusal, mesh->scratch.data, mesh->scratch.length);
    }
    transmit_refusal(mesh, link, to, &mesh->scratch);
}

static void refuse_hello(struct ph_mesh *mesh, uint64_t to, const struct ph_wire_hello *hello,
                         enum ph_mesh_refusal why, struct ph_wire_refuse refuse)
{
    ph_mesh_refuse(mesh, why);
    if (hello->asks)
        send_refusal(mesh, to, hello, &refuse);
}

/* Refuses a caller whose name is in use by the node at `holder`: this node or another peer. */
static void refuse_name(struct ph_mesh *mesh, uint64_t to, const struct ph_wire_hello *hello,
                        const char *holder)
{
    struct ph_wire_refuse refuse = {.name_conflict = true};
    memcpy(refuse.endpoint, holder, strnlen(holder, PH_ENDPOINT_MAX));
    /* The text may be cut off: `refuse` has the endpoint separately. */
    if (snprintf(refuse.text, sizeof refuse.text, "another node named '%s' answers at %s",
                 hello->name, holder) < 0)
        refuse.text[0] = '\0';
    mesh->setup.port->name_conflict(mesh->setup.context, hello->name, hello->endpoint, false);
    refuse_hello(mesh, to, hello, PH_MESH_NAME_CONFLICT, refuse);
}

/* May this node have a session with the sender? Checks the protocol, the cluster, and this node's
 * own endpoint and name. */
static bool is_acceptable(struct ph_mesh *mesh, uint64_t from, const struct ph_wire_hello *hello)
{
    struct ph_wire_refuse refuse = {0};
    int written = 0;
    enum ph_mesh_refusal why = PH_MESH_REFUSALS;
    if (hello->protocol_min > PH_WIRE_PROTOCOL_MAX || hello->protocol_max < PH_WIRE_PROTOCOL_MIN) {
        why = PH_MESH_VERSION;
        written = snprintf(refuse.text, sizeof refuse.text,
                           "node '%s' speaks the protocols %d to %d, this one does not", mesh->name,
                           PH_WIRE_PROTOCOL_MIN, PH_WIRE_PROTOCOL_MAX);
    } else if (!same(hello->cluster, mesh->cluster)) {
        why = PH_MESH_CLUSTER;
        written = snprintf(refuse.text, sizeof refuse.text, "node '%s' is of the cluster '%s'",
                           mesh->name, mesh->cluster);
    }
    if (why != PH_MESH_REFUSALS && written > 0) {
        refuse_hello(mesh, from, hello, why, refuse);
        return false;
    }
    if (same(hello->endpoint, mesh->endpoint)) { /* the answer would go to this node itself */
        ph_mesh_refuse(mesh, PH_MESH_OWN);
        return false;
    }
    if (same(hello->name, mesh->name)) {
        refuse_name(mesh, from, hello, mesh->endpoint);
        return false;
    }
    return true;
}

void ph_mesh_take_refuse(struct ph_mesh *mesh, const struct ph_wire_header *header,
                         const void *body)
{
    struct ph_wire_refuse refuse;
    if (ph_wire_read_refuse(body, header->body_length, &refuse) != 0) {
        ph_mesh_refuse(mesh, PH_MESH_MALFORMED);
        return;
    }
    struct ph_mesh_link *link = ph_mesh_link_by_token(mesh, refuse.echo);
    if (!link || header->destination != mesh->setup.nonce) {
        ph_mesh_refuse(mesh, PH_MESH_TOKEN);
        return;
    }
    if (refuse.name_conflict) /* reported even if the previous session has not ended yet */
        mesh->setup.port->name_conflict(mesh->setup.context, mesh->name, refuse.endpoint, true);
    if (link->state != PH_MESH_CALLING)
        return;
    link->pause_ms = PH_MESH_PROBE_MS > link->pause_ms ? PH_MESH_PROBE_MS : link->pause_ms;
    link->hello_at = mesh->now_ms + link->pause_ms;
    struct ph_text text = PH_TEXT_INIT;
    ph_text_printable(&text, refuse.text, strlen(refuse.text));
    tell_error(mesh, link->peer.endpoint, ph_text_str(&text));
    ph_text_fini(&text);
}

/* ---- Who it is ------------------------------------------------------------------------------ */

static bool was_heard(const struct ph_mesh *mesh, const struct ph_mesh_link *link)
{
    return mesh->now_ms - link->heard_ms < mesh->setup.name_conflict_ms;
}

enum standing { HOLDS, IN_DOUBT, YIELDS };

/* Does a peer keep its name when a node at another endpoint claims it? A peer that was heard
 * recently HOLDS it. Otherwise it is sent a hello, and the caller waits (IN_DOUBT) until the peer
 * has answered, or has been silent for long enough (YIELDS). The caller also waits for a peer that
 * was heard recently and has lost its session, since that one is being called again. */
static enum standing standing_of(struct ph_mesh *mesh, struct ph_mesh_link *holder)
{
    bool heard = was_heard(mesh, holder);
    if (holder->state != PH_MESH_UP)
        return heard && holder->lost ? IN_DOUBT : YIELDS;
    if (heard)
        return HOLDS;
    if (!holder->spoken_ms)
        ph_mesh_say_hello(mesh, holder, true);
    return mesh->now_ms - holder->spoken_ms >= mesh->setup.name_conflict_ms ? YIELDS : IN_DOUBT;
}

/* May the caller use its name? If not, it has been refused, or has to wait and call again. */
static bool name_is_free(struct ph_mesh *mesh, uint64_t from, const struct ph_wire_hello *hello)
{
    for (struct ph_mesh_link *link = mesh->links; link; link = link->next) {
        if (link->gone || !same(link->peer.name, hello->name) ||
            same(link->peer.endpoint, hello->endpoint))
            continue;
        enum standing standing = standing_of(mesh, link);
        if (standing == HOLDS)
            refuse_name(mesh, from, hello, link->peer.endpoint);
        if (standing != YIELDS)
            return false;
    }
    return true;
}

/* Would the sender of the hello displace a peer that still runs? A host name or an address may be
 * given to another node meanwhile. That one has to wait and call again, since the hubs take a peer
 * that it displaces for ended. `asked`: the link whose token it returns, or NULL. */
static bool endpoint_is_held(const struct ph_mesh *mesh, const struct ph_mesh_link *asked,
                             uint64_t from, const struct ph_wire_hello *hello)
{
    for (const struct ph_mesh_link *link = mesh->links; link; link = link->next)
        if (link->state == PH_MESH_UP && !link->gone && link->nonce != from &&
            (link == asked || same(link->peer.endpoint, hello->endpoint)) &&
            was_heard(mesh, link) && ph_mesh_may_run(mesh, link))
            return true;
    return false;
}

/* The link for a caller that is not verified yet; NULL: it is refused or has to wait. */
static struct ph_mesh_link *link_of_caller(struct ph_mesh *mesh, uint64_t nonce,
                                           const struct ph_wire_hello *hello)
{
    struct ph_mesh_link *link = ph_mesh_link_by_nonce(mesh, nonce);
    if (link) {
        if (same(link->peer.endpoint, hello->endpoint) && same(link->peer.name, hello->name))
            return link;
        ph_mesh_refuse(mesh, PH_MESH_NONCE);
        return NULL;
    }
    if (!name_is_free(mesh, nonce, hello))
        return NULL;
    link = ph_mesh_link_by_endpoint(mesh, hello->endpoint, 1U << PH_MESH_CALLING);
    if (!link) {
        if (mesh->unverified >= PH_MESH_UNVERIFIED_MAX || !ph_mesh_make_room(mesh, NULL)) {
            ph_mesh_refuse(mesh, PH_MESH_LIMIT);
            return NULL;
        }
        link = ph_mesh_link_create(mesh, hello->endpoint, hello->name);
        link->hello_at = UINT64_MAX; /* the caller sends the hellos, and this node only answers */
        link->expires_at = mesh->now_ms + PH_MESH_UNVERIFIED_MS;
        link->unverified = true;
        mesh->unverified++;
    }
    ph_mesh_link_set_nonce(mesh, link, nonce);
    set_name(link, hello->name);
    return link;
}

/* Drops `link`, because `heir` leads to the same endpoint. */
static void merge_into(struct ph_mesh *mesh, struct ph_mesh_link *link, struct ph_mesh_link *heir)
{
    heir->seed |= link->seed;
    ph_mesh_link_drop(mesh, link);
}

/* The node `name` ("": some node) is said to be at the endpoint of a link that exists. If this node
 * calls it of its own accord, it does so for at least that time. */
static void call_for(const struct ph_mesh *mesh, struct ph_mesh_link *link, const char *name,
                     uint64_t ms)
{
    if (link->state != PH_MESH_CALLING || link->unverified)
        return;
    if (!link->hint[0])
        memcpy(link->hint, name, strnlen(name, PH_NAME_MAX));
    if (link->expires_at < mesh->now_ms + ms)
        link->expires_at = mesh->now_ms + ms;
}

/* The node at the endpoint of `link` wants to be reached at another one. Uses or creates a link for
 * that endpoint, and keeps `link` as an ALIAS if it is a seed. */
static void follow_endpoint(struct ph_mesh *mesh, struct ph_mesh_link *link, uint64_t nonce,
                            const struct ph_wire_hello *hello)
{
    if (link->state == PH_MESH_UP)
        ph_mesh_down(mesh, link, PH_PEER_REFUSED);
    struct ph_mesh_link *real = ph_mesh_link_by_nonce(mesh, nonce);
    if (!real || real == link)
        real = ph_mesh_link_by_endpoint(mesh, hello->endpoint, STATES_CALLED);
    if (!real && ph_mesh_make_room(mesh, link)) {
        real = ph_mesh_link_create(mesh, hello->endpoint, hello->name);
        real->expires_at = mesh->now_ms + PH_MESH_FORGET_MS;
        real->announced = true;
    }
    /* Announcements may lead in a circle, so this link stays, and both keep their pauses. */
    if (link->announced && !link->seed && real && real->state != PH_MESH_UP) {
        tell_error(mesh, link->peer.endpoint,
                   "one node announces it, but another one answers there: check their --advertise");
        return;
    }
    /* Else it might only answer a caller, and one that is an alias falls silent. */
    if (real && real->state == PH_MESH_CALLING) {
        call_for(mesh, real, hello->name, PH_MESH_FORGET_MS);
        real->question = hello->token;
        real->hello_at = mesh->now_ms;
    }
    tell_error(mesh, link->peer.endpoint, "");
    if (!link->seed) {
        ph_mesh_link_drop(mesh, link);
        return;
    }
    link->state = PH_MESH_ALIAS;
    ph_mesh_link_set_nonce(mesh, link, nonce);
    link->hello_at = mesh->now_ms + PH_MESH_RETRY_MAX_MS;
    mesh->setup.port->close(mesh->setup.context, link->channel);
    link->channel = 0;
    ph_mesh_link_prove(mesh, link);
}

/* Ends sessions that contradict a verified node: older incarnations of it, and other nodes at its
 * endpoint. False: another live node has the name. */
static bool clear_rivals(struct ph_mesh *mesh, struct ph_mesh_link *link,
                         const struct ph_wire_hello *hello)
{
    if (!name_is_free(mesh, link->nonce, hello))
        return false;
    for (struct ph_mesh_link *other = mesh->links; other; other = other->next) {
        if (other == link || other->gone || other->state > PH_MESH_UP)
            continue;
        bool name = same(other->peer.name, hello->name);
        bool endpoint = same(other->peer.endpoint, hello->endpoint);
        if (!name && !endpoint)
            continue;
        if (other->state == PH_MESH_UP)
            ph_mesh_down(mesh, other, name ? PH_PEER_REPLACED : PH_PEER_REFUSED);
        if (endpoint)
            merge_into(mesh, other, link);
        else if (!other->seed)
            ph_mesh_link_drop(mesh, other);
        else
            set_name(other, "");
    }
    return true;
}

/* The token of `link` was returned, so the sender listens at its endpoint. Returns the link to
 * continue with; NULL: there is nothing more to do. */
static struct ph_mesh_link *link_of_answer(struct ph_mesh *mesh, struct ph_mesh_link *link,
                                           uint64_t nonce, const struct ph_wire_hello *hello)
{
    if (!same(link->peer.endpoint, hello->endpoint)) {
        follow_endpoint(mesh, link, nonce, hello);
        return NULL;
    }
    if (link->state == PH_MESH_UP && link->nonce == nonce) {
        if (same(link->peer.name, hello->name))
            return link;
        ph_mesh_refuse(mesh, PH_MESH_NONCE);
        return NULL;
    }
    struct ph_mesh_link *twin = ph_mesh_link_by_nonce(mesh, nonce);
    if (twin && twin != link && !same(twin->peer.endpoint, hello->endpoint)) {
        ph_mesh_refuse(mesh, PH_MESH_NONCE);
        return NULL;
    }
    if (link->state == PH_MESH_UP)
        ph_mesh_down(mesh, link,
                     same(link->peer.name, hello->name) ? PH_PEER_REPLACED : PH_PEER_REFUSED);
    if (twin && twin != link && twin->state == PH_MESH_UP) {
        merge_into(mesh, link, twin);
        return NULL;
    }
    ph_mesh_link_set_nonce(mesh, link, nonce);
    set_name(link, hello->name);
    return clear_rivals(mesh, link, hello) ? link : NULL;
}

/* ---- Sessions ------------------------------------------------------------------------------- */

/* Adopts the session number of the peer if it is higher. An open session ends only for a verified
 * peer. If the peer has that session open already (`up`), a new number is needed: this side has
 * lost its part of the old one. */
static void agree(struct ph_mesh *mesh, struct ph_mesh_link *link, uint64_t theirs, bool up,
                  bool proven)
{
    if (theirs <= link->session || (link->state == PH_MESH_UP && !proven))
        return;
    if (link->state == PH_MESH_UP)
        ph_mesh_down(mesh, link, PH_PEER_LOST);
    if (theirs > link->session)
        link->session = up ? ph_mesh_next_session(mesh, theirs + 1) : theirs;
}

/* Sends the list of known nodes, so that one seed is enough to connect all nodes with each
 * other. */
static void send_nodes(struct ph_mesh *mesh, struct ph_mesh_link *to)
{
    uint32_t count = 0;
    struct ph_text nodes = PH_TEXT_INIT;
    for (struct ph_mesh_link *link = mesh->links; link; link = link->next)
        count += link != to && link->state == PH_MESH_UP && !link->gone;
    ph_pack_array(&nodes, count);
    for (struct ph_mesh_link *link = mesh->links; link; link = link->next) {
        if (link == to || link->state != PH_MESH_UP || link->gone)
            continue;
        ph_pack_array(&nodes, 2);
        ph_pack_str(&nodes, link->peer.name, strlen(link->peer.name));
        ph_pack_str(&nodes, link->peer.endpoint, strlen(link->peer.endpoint));
    }
    ph_mesh_stream_queue(mesh, to, "", PH_WIRE_NODES, PH_LINK_STREAM, &nodes);
}

/* Calls a node that was named by others, for `ms` at most, unless it is known. */
static void learn_node(struct ph_mesh *mesh, const char *name, const char *endpoint, uint64_t ms,
                       bool guessed)
{
    if (same(name, mesh->name) || same(endpoint, mesh->endpoint) || mesh->leaving ||
        mesh->count >= PH_MESH_PEERS_MAX - PH_MESH_UNVERIFIED_MAX)
        return;
    /* A seed with the endpoint of that node is an ALIAS if its name has led to another one. */
    struct ph_mesh_link *known =
        ph_mesh_link_by_endpoint(mesh, endpoint, *name ? ~(1U << PH_MESH_ALIAS) : ~0U);
    if (known) {
        known->guessed &= guessed;
        call_for(mesh, known, name, ms);
        return;
    }
    for (struct ph_mesh_link *link = mesh->links; link; link = link->next)
        if (!link->gone && link->state == PH_MESH_UP && same(link->peer.name, name))
            return;
    struct ph_mesh_link *link = ph_mesh_link_create(mesh, endpoint, name);
    link->expires_at = mesh->now_ms + ms;
    link->guessed = guessed;
}

void ph_mesh_meet(struct ph_mesh *mesh, const char *name, const char *endpoint, uint64_t ms,
                  uint64_t now_ms)
{
    mesh->now_ms = now_ms;
    if ((!*name || ph_name_is_valid(name)) && ph_wire_endpoint_is_valid(endpoint))
        learn_node(mesh, name, endpoint, ms, false);
}

void ph_mesh_resolved(struct ph_mesh *mesh, uint32_t channel, const char *endpoint, uint64_t now_ms)
{
    struct ph_mesh_link *link = ph_mesh_link_by_channel(mesh, channel);
    if (!link || !link->seed || link->peer.name[0]) /* with a name it is the endpoint of one node */
        return;
    link->shared = true;
    mesh->now_ms = now_ms;
    if (ph_wire_endpoint_is_valid(endpoint))
        learn_node(mesh, "", endpoint, RESOLVED_MS, true);
}

void ph_mesh_take_nodes(struct ph_mesh *mesh, struct ph_mesh_link *from, const void *bytes,
                        size_t length)
{
    struct ph_unpack in;
    ph_unpack_init(&in, bytes, length);
    uint32_t count = ph_unpack_array(&in, PH_MESH_PEERS_MAX);
    for (uint32_t i = 0; i < count && !in.broken; i++) {
        char name[PH_NAME_MAX + 1], endpoint[PH_ENDPOINT_MAX + 1];
        if (ph_unpack_array(&in, 2) != 2)
            ph_unpack_fail(&in);
        ph_unpack_name(&in, name, sizeof name);
        ph_unpack_name(&in, endpoint, sizeof endpoint);
        if (!ph_name_is_valid(name) || !ph_wire_endpoint_is_valid(endpoint))
            ph_unpack_fail(&in);
        else if (!in.broken)
            learn_node(mesh, name, endpoint, PH_MESH_FORGET_MS, false);
    }
    if (ph_unpack_end(&in) != 0) {
        ph_mesh_refuse(mesh, PH_MESH_MALFORMED);
        from->broken = true;
    }
}

static void go_up(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    ph_mesh_link_prove(mesh, link);
    link->state = PH_MESH_UP;
    link->announced = false;
    link->expires_at = UINT64_MAX;
    link->token = ph_prng_next(&mesh->prng) | 1; /* makes late answers invalid */
    link->hello_at = mesh->now_ms;
    link->peer.number = ++mesh->number;
    mesh->by_number[mesh->number % PH_COUNT_OF(mesh->by_number)] = link;
    link->stats = (struct ph_mesh_stats){0};
    mesh->totals.peers++;
    tell_error(mesh, link->peer.endpoint, "");
    mesh->setup.port->peer_up(mesh->setup.context, &link->peer);
    send_nodes(mesh, link);
}

/* The token has returned to this node, so the endpoint is another address of the node itself. */
static void meet_ourselves(struct ph_mesh *mesh, const struct ph_wire_hello *hello)
{
    ph_mesh_refuse(mesh, PH_MESH_OWN);
    struct ph_mesh_link *link = ph_mesh_link_by_token(mesh, hello->token);
    if (!link || link->state != PH_MESH_CALLING)
        return;
    tell(mesh, link->peer.endpoint, "that is this node itself", true);
    link->state = PH_MESH_ALIAS;
    ph_mesh_link_set_nonce(mesh, link, mesh->setup.nonce);
    mesh->setup.port->close(mesh->setup.context, link->channel);
    link->channel = 0;
}

/* The node calls itself otherwise than its key allows. */
static void refuse_sender(struct ph_mesh *mesh, const struct ph_wire_hello *hello)
{
    char text[3 * PH_NAME_MAX];
    int written =
        snprintf(text, sizeof text, "it says that it is '%s', but its key is that of '%s'",
                 hello->name, mesh->sender);
    ph_mesh_refuse(mesh, PH_MESH_KEY);
    if (written > 0)
        tell_error(mesh, hello->endpoint, text);
}

void ph_mesh_refuse_key(struct ph_mesh *mesh, const char *address, const char *key)
{
    char text[2 * PH_ENDPOINT_MAX];
    int written = snprintf(text, sizeof text, "%s%s",
                           *key ? "its key may not link here: " : "it has no key", key);
    ph_mesh_refuse(mesh, PH_MESH_KEY);
    if (written > 0)
        tell_error(mesh, address, text);
}

void ph_mesh_unanswered(struct ph_mesh *mesh, uint32_t channel)
{
    const struct ph_mesh_link *link = ph_mesh_link_by_channel(mesh, channel);
    if (link && link->seed && link->state == PH_MESH_CALLING)
        tell(mesh, link->peer.endpoint, "nothing answers there", true);
}

void ph_mesh_explain(struct ph_mesh *mesh, uint32_t channel, const char *text, bool usual)
{
    struct ph_mesh_link *link = ph_mesh_link_by_channel(mesh, channel);
    if (!link || link->state == PH_MESH_UP)
        return;
    /* An address of a shared seed may be this node's own, so it has one try a round. */
    bool guessed = link->guessed && !link->seed && !link->hint[0] && !link->peer.name[0];
    if (guessed)
        link->expires_at = mesh->now_ms;
    tell(mesh, link->peer.endpoint, text, usual || guessed);
}

static uint32_t common_protocol(const struct ph_wire_hello *hello)
{
    return hello->protocol_max < PH_WIRE_PROTOCOL_MAX ? (uint32_t)hello->protocol_max
                                                      : PH_WIRE_PROTOCOL_MAX;
}

void ph_mesh_take_hello(struct ph_mesh *mesh, const struct ph_wire_header *header, const void *body)
{
    struct ph_wire_hello hello;
    if (ph_wire_read_hello(body, header->body_length, &hello) != 0) {
        ph_mesh_refuse(mesh, PH_MESH_MALFORMED);
        return;
    }
    if (header->source == mesh->setup.nonce) {
        meet_ourselves(mesh, &hello);
        return;
    }
    if (mesh->sender && !same(mesh->sender, hello.name)) {
        refuse_sender(mesh, &hello);
        return;
    }
    if (mesh->leaving || !is_acceptable(mesh, header->source, &hello))
        return;
    struct ph_mesh_link *asked = hello.echo ? ph_mesh_link_by_token(mesh, hello.echo) : NULL;
    if (hello.echo && !asked)
        ph_mesh_refuse(mesh, PH_MESH_TOKEN);
    /* The peer echoes the last token that it saw, maybe that of a link which is an ALIAS by now.
     * Its own question still needs an answer, or two such nodes would wait for each other. */
    if (asked && asked->state > PH_MESH_UP)
        asked = NULL;
    if (endpoint_is_held(mesh, asked, header->source, &hello)) {
        tell(mesh, hello.endpoint, "a second node claims it, and waits until the first has ended",
             true);
        return;
    }
    struct ph_mesh_link *link = asked        ? link_of_answer(mesh, asked, header->source, &hello)
                                : hello.asks ? link_of_caller(mesh, header->source, &hello)
                                             : NULL;
    if (!link || !ph_mesh_link_takes(mesh, link, header->body_length))
        return;
    agree(mesh, link, header->session, hello.up, asked);
    if (asked) {
        link->peer.protocol = common_protocol(&hello);
        link->heard_ms = mesh->now_ms;
        link->spoken_ms = 0;
        if (link->state == PH_MESH_CALLING && link->session == header->session)
            go_up(mesh, link);
    }
    bool ask = link->state != PH_MESH_UP || link->session != header->session;
    link->question = hello.token;
    if (hello.asks || (asked && ask))
        ph_mesh_say_hello(mesh, link, ask);
}

/* ---- Time ----------------------------------------------------------------------------------- */

/* Sets the time of the next hello. The pause doubles each time, and has a random part so that nodes
 * do not call in step. */
static void pause_hello(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    uint64_t pause = link->pause_ms;
    link->hello_at = mesh->now_ms + pause - pause / 4 + ph_prng_below(&mesh->prng, pause / 2 + 1);
    link->pause_ms = 2 * pause < mesh->pause_max_ms ? 2 * pause : mesh->pause_max_ms;
}

uint64_t ph_mesh_hello_deadline(const struct ph_mesh *mesh, const struct ph_mesh_link *link)
{
    switch (link->state) {
    case PH_MESH_CALLING:
        return link->hello_at < link->expires_at ? link->hello_at : link->expires_at;
    case PH_MESH_UP: {
        if (!link->spoken_ms)
            return UINT64_MAX;
        uint64_t probe_at = link->spoken_ms + PH_MESH_PROBE_MS;
        return probe_at > link->hello_at ? probe_at : link->hello_at;
    }
    case PH_MESH_ALIAS:
        if (link->nonce == mesh->setup.nonce)
            return UINT64_MAX;
        for (const struct ph_mesh_link *other = mesh->links; other; other = other->next)
            if (other->nonce == link->nonce && other->state == PH_MESH_UP && !other->gone)
                return link->shared ? link->hello_at + SHARED_MS : UINT64_MAX;
        return link->hello_at;
    case PH_MESH_REFUSING:
        return link->expires_at;
    }
    return UINT64_MAX;
}

void ph_mesh_hello_tick(struct ph_mesh *mesh, struct ph_mesh_link *link)
{
    if (ph_mesh_hello_deadline(mesh, link) > mesh->now_ms)
        return;
    switch (link->state) {
    case PH_MESH_UP:
        ph_mesh_say_hello(mesh, link, true);
        link->hello_at = mesh->now_ms + PH_MESH_PROBE_MS;
        return;
    case PH_MESH_ALIAS:
        link->state = PH_MESH_CALLING;
        ph_mesh_link_set_nonce(mesh, link, 0);
        ph_mesh_link_dial(mesh, link);
        return;
    case PH_MESH_REFUSING:
        ph_mesh_link_drop(mesh, link);
        return;
    case PH_MESH_CALLING:
        if (link->expires_at <= mesh->now_ms) {
            if (link->unverified)
                tell_error(mesh, link->peer.endpoint,
                           "a node calls from there, but does not answer: check its --advertise, "
                           "and that of this node");
            ph_mesh_link_drop(mesh, link);
            return;
        }
        if (link->spoken_ms && mesh->setup.port->doubt)
            mesh->setup.port->doubt(mesh->setup.context, link->channel);
        ph_mesh_say_hello(mesh, link, true);
        pause_hello(mesh, link);
        return;
    }
}
