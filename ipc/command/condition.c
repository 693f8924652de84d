/* The fields of conditions, read from the status snapshot of a hub (condition.h). */
#include "ipc/command/condition.h"

#include <stddef.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/node/host.h"
#include "engine/node/node.h"
#include "ipc/command/command_run.h"
#include "ipc/command/target.h"

enum field_type { FIELD_U64, FIELD_U32, FIELD_U8, FIELD_BOOL, FIELD_TEXT };

/* Fields of the hub, as members of struct ph_condition. */
static const struct {
    const char *name;
    enum field_type type;
    size_t offset;
} fields[] = {
#define AT(field_name, field_type, member)              \
    {                                                   \
        .name = (field_name), .type = (field_type),     \
        .offset = offsetof(struct ph_condition, member) \
    }
#define FIELD(field_name, field_type, member) AT(field_name, field_type, status.member)
#define STATE(field_name, state) FIELD(field_name, FIELD_U64, by_state[state])
    FIELD("count", FIELD_U64, children),
    FIELD("children", FIELD_U64, children),
    FIELD("local", FIELD_U64, local),
    FIELD("nodes", FIELD_U64, nodes),
    FIELD("migrating", FIELD_U64, migrating),
    FIELD("settled", FIELD_BOOL, settled),
    FIELD("partitioned", FIELD_BOOL, partitioned),
    FIELD("paused", FIELD_BOOL, paused),
    STATE("starting", PH_STATE_STARTING),
    STATE("running", PH_STATE_RUNNING),
    STATE("backoff", PH_STATE_BACKOFF),
    STATE("stopping", PH_STATE_STOPPING),
    STATE("moving", PH_STATE_MOVING),
    STATE("failed", PH_STATE_FAILED),
    STATE("unknown", PH_STATE_UNKNOWN),
    FIELD("level", FIELD_U8, level),
    FIELD("locks", FIELD_U32, locks),
    FIELD("held", FIELD_U32, held),
    FIELD("held_total", FIELD_U64, held_total),
    FIELD("discarded", FIELD_U64, discarded),
    FIELD("refused", FIELD_U64, refused),
    FIELD("expired", FIELD_U64, expired),
    FIELD("holder", FIELD_TEXT, holder),
    FIELD("reason", FIELD_TEXT, reason),
    FIELD("events", FIELD_U64, events),
    FIELD("steps", FIELD_U64, steps),
    FIELD("starts", FIELD_U64, starts),
    FIELD("restarts", FIELD_U64, restarts),
    FIELD("gave_up", FIELD_U64, gave_up),
    FIELD("conflicts", FIELD_U64, conflicts),
    FIELD("locked", FIELD_BOOL, level), /* any level above 0, see read_field */
    AT("quorum_seen", FIELD_U64, quorum_seen),
    AT("quorum_needed", FIELD_U64, quorum_needed),
#undef AT
#undef FIELD
#undef STATE
};

static size_t find(const char *name)
{
    size_t at = 0;
    while (at < PH_COUNT_OF(fields) && strcmp(fields[at].name, name) != 0)
        at++;
    return at;
}

static bool condition_known(const char *field)
{
    return find(field) < PH_COUNT_OF(fields);
}

static enum ph_value_type condition_type(const char *field)
{
    size_t at = find(field);
    if (at == PH_COUNT_OF(fields))
        return PH_VALUE_NONE;
    if (fields[at].type == FIELD_TEXT)
        return PH_VALUE_TEXT;
    return fields[at].type == FIELD_BOOL ? PH_VALUE_BOOL : PH_VALUE_NUMBER;
}

static void read_field(const struct ph_condition *condition, size_t at, struct ph_value *value)
{
    const char *place = (const char *)condition + fields[at].offset;
    *value = (struct ph_value){.type = PH_VALUE_NUMBER};
    switch (fields[at].type) {
    case FIELD_U64:
        memcpy(&value->number, place, sizeof value->number);
        return;
    case FIELD_U32: {
        uint32_t number;
        memcpy(&number, place, sizeof number);
        value->number = number;
        return;
    }
    case FIELD_U8:
        value->number = *(const uint8_t *)place;
        return;
    case FIELD_BOOL:
        /* Any level above 0 is `locked`; a bool's byte is 0 or 1. */
        value->type = PH_VALUE_BOOL;
        value->number = *(const uint8_t *)place != 0;
        return;
    case FIELD_TEXT:
        *value = (struct ph_value){.type = PH_VALUE_TEXT, .text = place, .length = strlen(place)};
        return;
    }
}

static void condition_value(void *subject, const char *field, struct ph_value *value)
{
    struct ph_condition *condition = subject;
    size_t at = find(field);
    *value = (struct ph_value){.type = PH_VALUE_NONE};
    if (at < PH_COUNT_OF(fields))
        read_field(condition, at, value);
    condition->timed |= strncmp(field, "quorum_", 7) == 0;
}

/* Fields of a child that change without a step of the hub. */
static const char *const silent_fields[] = {"queue", "uptime", "pid"};

struct tally {
    uint64_t count;
    bool replicas; /* some are left for a while when the hub wants none any more */
};

static bool count_one(void *arg, struct ph_subject *subject)
{
    struct tally *tally = arg;
    tally->count++;
    tally->replicas |= ph_subject_replica_rcu(subject, NULL) != NULL;
    return true;
}

static uint64_t condition_count(void *subject, const struct ph_expr *where)
{
    struct ph_condition *condition = subject;
    struct ph_script_error error = {0};
    struct ph_target target;
    struct tally tally = {0};
    if (!where)
        return condition->status.children;
    if (ph_target_init(&target, condition->hub, NULL, 0, where, &error) == 0) {
        target.past = ph_where_asks_past(where);
        ph_target_each(&target, count_one, &tally);
        ph_target_fini(&target);
    }
    condition->timed |=
        !ph_expr_is_target(where) && (tally.replicas || ph_subjects_have_replicas(condition->hub));
    for (size_t i = 0; i < PH_COUNT_OF(silent_fields); i++)
        condition->timed |= ph_expr_reads(where, silent_fields[i]);
    return tally.count;
}

static void condition_child(void *subject, const char *id, const char *field,
                            struct ph_value *value)
{
    struct ph_condition *condition = subject;
    *value = (struct ph_value){.type = PH_VALUE_NONE};
    for (size_t i = 0; i < PH_COUNT_OF(silent_fields); i++)
        condition->timed |= strcmp(field, silent_fields[i]) == 0;
    ph_rcu_enter();
    ph_subject_open_rcu(&condition->child, condition->hub);
    if (ph_subject_find_rcu(&condition->child, id, strlen(id)) ||
        ph_subject_find_past_rcu(&condition->child, id, strlen(id)))
        ph_child_resolver.value(&condition->child, field, value);
    if (value->text) {
        /* Copied, because the text is valid only in the read section, and is compared after it. */
        ph_text_clear(&condition->text);
        ph_text_append(&condition->text, value->text, value->length);
        value->text = condition->text.data;
    }
    ph_rcu_exit();
}

const struct ph_resolver ph_condition_resolver = {
    .known = condition_known,
    .fields =
        "count, nodes, migrating, settled, locked, partitioned, paused, children, local, starting, "
        "running, backoff, stopping, moving, failed, unknown, level, holder, reason, locks, "
        "held, held_total, discarded, refused, expired, events, steps, starts, restarts, gave_up, "
        "conflicts, quorum_seen, quorum_needed, count(TARGET or where EXPR), child ID FIELD",
    .value = condition_value,
    .type = condition_type,
    .children = &ph_child_resolver,
    .count = condition_count,
    .child = condition_child,
};

void ph_condition_init(struct ph_condition *condition, struct ph_hub *hub)
{
    *condition = (struct ph_condition){.hub = hub};
}

void ph_condition_fini(struct ph_condition *condition)
{
    ph_text_fini(&condition->text);
    ph_subject_fini(&condition->child);
}

bool ph_condition_holds(struct ph_condition *condition, const struct ph_expr *expr)
{
    condition->timed = false;
    condition->child.now_ms = ph_now_ms();
    ph_status(condition->hub, &condition->status);
    struct ph_quorum quorum = ph_hub_quorum(condition->hub);
    condition->quorum_seen = quorum.seen;
    condition->quorum_needed = quorum.needed;
    if (!ph_hub_directory(condition->hub)) /* all children are on this node */
        condition->status.local = condition->status.children;
    return ph_expr_holds(expr, &ph_condition_resolver, condition);
}

void ph_condition_explain(struct ph_condition *condition, const struct ph_expr *expr,
                          struct ph_text *out)
{
    ph_expr_explain(expr, &ph_condition_resolver, condition, out);
}
