#include "ipc/command/top_fields.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/base.h"
#include "engine/cluster/replicas.h"
#include "engine/spec/spec.h"

static const struct ph_value none = {.type = PH_VALUE_NONE};

static struct ph_value number(uint64_t value)
{
    return (struct ph_value){.type = PH_VALUE_NUMBER, .number = value};
}

static struct ph_value text(const char *value)
{
    return *value ? (struct ph_value){.type = PH_VALUE_TEXT, .text = value, .length = strlen(value)}
                  : none;
}

static struct ph_value of_subject(struct ph_top_child *child, const char *field)
{
    struct ph_value value = none;
    if (child->subject)
        ph_child_resolver.value(child->subject, field, &value);
    return value;
}

/* A sample may be older than the end of the instance, so the state decides whether it counts. */
static struct ph_usage_row usage_of(const struct ph_top_child *child)
{
    size_t length;
    enum ph_state state = child->subject->state;
    if (!child->usage_count || state == PH_STATE_BACKOFF || state == PH_STATE_FAILED ||
        state >= PH_STATES)
        return (struct ph_usage_row){0};
    const char *id = ph_subject_id(child->subject, &length);
    struct ph_usage_row key = {.id_hash = ph_name_hash(id, length)};
    if (child->by_node)
        key.id_hash = ph_top_usage_key(key.id_hash, ph_subject_node_rcu(child->subject));
    const struct ph_usage_row *found =
        bsearch(&key, child->usage, child->usage_count, sizeof key, ph_usage_compare);
    return found ? *found : key;
}

static struct ph_value field_cpu(struct ph_top_child *child)
{
    struct ph_usage_row usage = usage_of(child);
    return usage.memory_bytes ? number(usage.cpu_percent) : none;
}

static struct ph_value field_memory(struct ph_top_child *child)
{
    struct ph_usage_row usage = usage_of(child);
    return usage.memory_bytes ? number(usage.memory_bytes) : none;
}

static struct ph_value field_rate(struct ph_top_child *child)
{
    return number(usage_of(child).rate);
}

static struct ph_value field_queue(struct ph_top_child *child)
{
    struct ph_value here = of_subject(child, "queue");
    return here.type == PH_VALUE_NONE ? number(usage_of(child).queue) : here;
}

static struct ph_value field_since(struct ph_top_child *child)
{
    uint64_t since_ms = of_subject(child, "since").number;
    return since_ms ? number((uint64_t)child->zero_ms + since_ms) : none;
}

/* Of a primary that runs: a replica that was given up, else one that waits for its restart. */
static const struct ph_replica *failing_replica(const struct ph_subject *subject)
{
    const struct ph_replica *found = NULL;
    if (subject->state != PH_STATE_RUNNING || subject->replica)
        return NULL;
    for (const struct ph_replica *at = NULL; (at = ph_subject_replica_rcu(subject, at));)
        if (ph_replica_pauses(at->report.state) && (!found || at->report.state == PH_STATE_FAILED))
            found = at;
    return found;
}

static struct ph_value field_reason(struct ph_top_child *child)
{
    const struct ph_replica *failing = failing_replica(child->subject);
    if (failing) {
        ph_text_clear(&child->scratch);
        ph_text_printf(&child->scratch, "replica %s on %s", ph_state_name(failing->report.state),
                       child->subject->members->list[failing->member].name);
        return text(ph_text_str(&child->scratch));
    }
    if (child->subject->state == PH_STATE_RUNNING)
        return none;
    ph_child_row_read_rcu(&child->row, child->subject);
    return text(ph_text_str(&child->row.reason));
}

static struct ph_value field_wanted(struct ph_top_child *child)
{
    const struct ph_subject *subject = child->subject;
    if (!subject->entry || !subject->members->replica_factor)
        return none;
    return number(ph_replica_wanted_rcu(subject->members, subject->entry, subject->spec));
}

/* A replica that is about to end, because others have taken its place, is not a wanted one. */
static struct ph_value field_ready(struct ph_top_child *child)
{
    const struct ph_subject *subject = child->subject;
    struct ph_value wanted = field_wanted(child);
    enum ph_state state;
    if (wanted.type == PH_VALUE_NONE)
        return none;
    ph_entry_shown_rcu(subject->members, subject->entry, &state);
    uint64_t ready = state == PH_STATE_RUNNING;
    for (const struct ph_replica *at = NULL; (at = ph_subject_replica_rcu(subject, at));)
        ready += at->report.state == PH_STATE_RUNNING && !at->report.cold;
    return ready < wanted.number ? number(ready) : wanted;
}

static struct ph_value field_command(struct ph_top_child *child)
{
    if (!child->subject)
        return none;
    const struct ph_spec *spec = ph_subject_spec_rcu(child->subject);
    ph_text_clear(&child->scratch);
    if (spec->module)
        ph_text_printf(&child->scratch, "module=%s", spec->module);
    for (size_t i = 0; i < spec->argc; i++)
        ph_text_printf(&child->scratch, "%s%s", i ? " " : "", spec->argv[i]);
    return text(ph_text_str(&child->scratch));
}

/* The id until its last separator: "pay-eu" for pay-eu-17. */
static struct ph_value field_prefix(struct ph_top_child *child)
{
    struct ph_value id = ph_top_field(child, "id");
    size_t length = id.length;
    while (length && !strchr("-_.:/@", id.text[length - 1]))
        length--;
    ph_text_clear(&child->scratch);
    ph_text_append(&child->scratch, id.text, length > 1 ? length - 1 : id.length);
    return text(ph_text_str(&child->scratch));
}

static struct ph_value field_unwell(struct ph_top_child *child)
{
    return (struct ph_value){.type = PH_VALUE_BOOL, .number = ph_top_urgency(child) < PH_TOP_WELL};
}

static struct ph_value past_id(struct ph_top_child *child)
{
    return text(child->was->name);
}

static struct ph_value past_state(struct ph_top_child *child)
{
    return text(child->was->state);
}

static struct ph_value past_node(struct ph_top_child *child)
{
    return text(child->was->node);
}

static struct ph_value past_reason(struct ph_top_child *child)
{
    return text(child->was->reason);
}

static struct ph_value past_since(struct ph_top_child *child)
{
    return child->was->since_ms ? number((uint64_t)child->was->since_ms) : none;
}

static struct ph_value past_uptime(struct ph_top_child *child)
{
    bool ran = child->was->since_ms && strcmp(child->was->state, "running") == 0;
    return ran ? number((uint64_t)(child->at_ms - child->was->since_ms)) : none;
}

static struct ph_value not_kept(struct ph_top_child *child)
{
    (void)child;
    return none;
}

/* NULL, and any field that is not listed: as the subject has it. */
static const struct field {
    const char *name;
    struct ph_value (*now)(struct ph_top_child *), (*then)(struct ph_top_child *);
} fields[] = {
    {"id", NULL, past_id},
    {"state", NULL, past_state},
    {"node", NULL, past_node},
    {"unwell", field_unwell, field_unwell},
    {"cpu", field_cpu, not_kept},
    {"memory", field_memory, not_kept},
    {"rate", field_rate, not_kept},
    {"restarts", NULL, not_kept},
    {"queue", field_queue, not_kept},
    {"since", field_since, past_since},
    {"reason", field_reason, past_reason},
    {"command", field_command, field_command},
    {"prefix", field_prefix, field_prefix},
    {"uptime", NULL, past_uptime},
    {"nodes", NULL, past_node},
    {"epoch", NULL, not_kept},
    {"pid", NULL, not_kept},
    {"ready", field_ready, not_kept},
    {"wanted", field_wanted, not_kept},
};

static const struct field *find(const char *name)
{
    for (size_t i = 0; i < PH_COUNT_OF(fields); i++)
        if (*name == *fields[i].name && strcmp(fields[i].name, name) == 0)
            return &fields[i];
    return NULL;
}

static bool is_known(const char *name)
{
    return find(name) || ph_child_resolver.known(name);
}

static void resolve(void *child, const char *name, struct ph_value *value)
{
    *value = ph_top_field(child, name);
}

static enum ph_value_type type_of(const char *name)
{
    static const char *const numbers[] = {"cpu", "memory", "rate", "ready", "wanted"};
    for (size_t i = 0; i < PH_COUNT_OF(numbers); i++)
        if (strcmp(name, numbers[i]) == 0)
            return PH_VALUE_NUMBER;
    return ph_child_resolver.type(name);
}

uint64_t ph_top_usage_key(uint64_t id_hash, const char *node)
{
    /* Not symmetric, because an id may be the name of a node. */
    return node ? 3 * id_hash + ph_name_hash(node, strlen(node)) : id_hash;
}

void ph_top_child_fini(struct ph_top_child *child)
{
    ph_child_row_fini(&child->row);
    ph_text_fini(&child->scratch);
}

struct ph_value ph_top_field(struct ph_top_child *child, const char *name)
{
    const struct field *field = find(name);
    if (field && child->was)
        return field->then(child);
    return field && field->now ? field->now(child) : of_subject(child, name);
}

const struct ph_resolver ph_top_resolver = {
    .known = is_known,
    .fields = "id, node, state, kind, tag, prefix, cpu, memory, rate, queue, restarts, uptime, "
              "since, pid, epoch, module, command, reason, unwell, mode, primary, ready, wanted, "
              "meta.KEY",
    .value = resolve,
    .type = type_of,
    .optional_numbers = true,
    .suffixed = "epoch",
    .sized = "memory",
};

unsigned ph_top_urgency(struct ph_top_child *child)
{
    enum { WAITS = 2, REPLICA_FAILS };
    static const char *const states[REPLICA_FAILS] = {"failed", "unknown", "backoff"};
    const char *state = child->was ? child->was->state : ph_state_name(child->subject->state);
    unsigned urgency = 0;
    while (urgency < REPLICA_FAILS && strcmp(states[urgency], state) != 0)
        urgency++;
    if (urgency == REPLICA_FAILS)
        return !child->was && failing_replica(child->subject) ? REPLICA_FAILS : PH_TOP_WELL;
    /* A repeated job is in back-off between its runs, and nothing is wrong with that. */
    bool rests = urgency == WAITS && child->subject && ph_subject_spec_rcu(child->subject)->every;
    return rests ? PH_TOP_WELL : urgency;
}
