/* The fields of a child that an expression can use, and their values. */
#include "ipc/command/subject.h"

#include <string.h>

#include "engine/base/base.h"
#include "engine/base/waiter.h"
#include "engine/base/wheel.h"
#include "engine/spec/spec.h"

#define FIELDS                                                                                 \
    "id, node, state, kind, mode, primary, tag, restarts, epoch, queue, pid, module, uptime, " \
    "meta.KEY"

static void set_number(struct ph_value *value, uint64_t number)
{
    *value = (struct ph_value){.type = PH_VALUE_NUMBER, .number = number};
}

static void set_text(struct ph_value *value, const char *text)
{
    if (text)
        *value = (struct ph_value){.type = PH_VALUE_TEXT, .text = text, .length = strlen(text)};
}

static void set_list(struct ph_value *value, const struct ph_text *list)
{
    *value =
        (struct ph_value){.type = PH_VALUE_LIST, .text = ph_text_str(list), .length = list->length};
}

typedef void (*field_fn)(struct ph_subject *, const struct ph_child_info *, struct ph_value *);

static void field_id(struct ph_subject *subject, const struct ph_child_info *info,
                     struct ph_value *value)
{
    (void)info;
    *value = (struct ph_value){.type = PH_VALUE_TEXT};
    value->text = ph_subject_id(subject, &value->length);
}

static void field_node(struct ph_subject *subject, const struct ph_child_info *info,
                       struct ph_value *value)
{
    (void)info;
    set_text(value, ph_subject_node_rcu(subject));
}

static void field_state(struct ph_subject *subject, const struct ph_child_info *info,
                        struct ph_value *value)
{
    (void)info;
    set_text(value, ph_state_name(subject->state));
}

static void field_kind(struct ph_subject *subject, const struct ph_child_info *info,
                       struct ph_value *value)
{
    (void)info;
    set_text(value, ph_subject_kind(subject));
}

static void field_mode(struct ph_subject *subject, const struct ph_child_info *info,
                       struct ph_value *value)
{
    (void)info;
    set_text(value, ph_subject_mode(subject));
}

static void field_primary(struct ph_subject *subject, const struct ph_child_info *info,
                          struct ph_value *value)
{
    (void)info;
    *value = (struct ph_value){.type = PH_VALUE_BOOL, .number = !ph_subject_is_replica(subject)};
}

static void field_tag(struct ph_subject *subject, const struct ph_child_info *info,
                      struct ph_value *value)
{
    (void)info;
    const struct ph_spec *spec = ph_subject_spec_rcu(subject);
    ph_text_clear(&subject->scratch);
    for (size_t i = 0; i < spec->tag_count; i++)
        ph_text_printf(&subject->scratch, "%s%s", i ? "\x1f" : "", spec->tags[i]);
    set_list(value, &subject->scratch);
}

static void field_module(struct ph_subject *subject, const struct ph_child_info *info,
                         struct ph_value *value)
{
    (void)info;
    const struct ph_spec *spec = ph_subject_spec_rcu(subject);
    set_text(value, spec->module);
}

static void field_restarts(struct ph_subject *subject, const struct ph_child_info *info,
                           struct ph_value *value)
{
    (void)subject;
    set_number(value, info->restarts);
}

static void field_epoch(struct ph_subject *subject, const struct ph_child_info *info,
                        struct ph_value *value)
{
    if (ph_subject_is_replica(subject))
        return;
    set_number(value, info->epoch);
    value->suffix = ph_subject_node_rcu(subject);
}

static void field_queue(struct ph_subject *subject, const struct ph_child_info *info,
                        struct ph_value *value)
{
    if (ph_subject_local_rcu(subject))
        set_number(value, info->queue);
}

static void field_pid(struct ph_subject *subject, const struct ph_child_info *info,
                      struct ph_value *value)
{
    (void)subject;
    if (info->pid)
        set_number(value, info->pid);
}

static void field_uptime(struct ph_subject *subject, const struct ph_child_info *info,
                         struct ph_value *value)
{
    uint64_t now_ms = subject->now_ms ? subject->now_ms : ph_now_ms();
    if (info->since_ms)
        set_number(value, info->state == PH_STATE_RUNNING ? ph_age_ms(info->since_ms, now_ms) : 0);
}

static void field_since(struct ph_subject *subject, const struct ph_child_info *info,
                        struct ph_value *value)
{
    (void)subject;
    set_number(value, info->since_ms);
}

static const struct {
    const char *name;
    field_fn value;
    enum ph_value_type type; /* for the parser; NONE: it takes any value */
    bool inspected;          /* needs data of the placement or the kind */
} fields[] = {
    {.name = "id", .value = field_id},
    {.name = "state", .value = field_state},
    {.name = "kind", .value = field_kind},
    {.name = "node", .value = field_node},
    {.name = "nodes", .value = field_node},
    {.name = "mode", .value = field_mode},
    {.name = "primary", .value = field_primary, .type = PH_VALUE_BOOL},
    {.name = "tag", .value = field_tag},
    {.name = "tags", .value = field_tag},
    {.name = "module", .value = field_module},
    {.name = "restarts", .value = field_restarts, .type = PH_VALUE_NUMBER, .inspected = true},
    {.name = "epoch", .value = field_epoch, .type = PH_VALUE_NUMBER, .inspected = true},
    {.name = "queue", .value = field_queue, .type = PH_VALUE_NUMBER, .inspected = true},
    {.name = "pid", .value = field_pid, .type = PH_VALUE_NUMBER, .inspected = true},
    {.name = "uptime", .value = field_uptime, .type = PH_VALUE_NUMBER, .inspected = true},
    {.name = "since", .value = field_since, .type = PH_VALUE_NUMBER, .inspected = true},
};

static bool is_meta(const char *field)
{
    return strncmp(field, "meta.", 5) == 0 && field[5];
}

static bool child_known(const char *field)
{
    for (size_t i = 0; i < PH_COUNT_OF(fields); i++)
        if (strcmp(fields[i].name, field) == 0)
            return true;
    return is_meta(field);
}

static enum ph_value_type child_type(const char *field)
{
    for (size_t i = 0; i < PH_COUNT_OF(fields); i++)
        if (strcmp(fields[i].name, field) == 0)
            return fields[i].type;
    return PH_VALUE_NONE;
}

static void child_value(void *arg, const char *field, struct ph_value *value)
{
    struct ph_subject *subject = arg;
    *value = (struct ph_value){.type = PH_VALUE_NONE};
    for (size_t i = 0; i < PH_COUNT_OF(fields); i++) {
        if (strcmp(fields[i].name, field) != 0)
            continue;
        struct ph_child_info info;
        if (fields[i].inspected)
            ph_subject_info_rcu(subject, &info);
        fields[i].value(subject, &info, value);
        return;
    }
    if (is_meta(field))
        set_text(value, ph_spec_meta(ph_subject_spec_rcu(subject), field + 5));
}

const struct ph_resolver ph_child_resolver = {
    .known = child_known,
    .fields = FIELDS,
    .value = child_value,
    .type = child_type,
    .optional_numbers = true,
    .suffixed = "epoch",
};

static bool has_other_placements(const struct ph_subject *subject)
{
    const struct ph_placement *shown = subject->placement;
    if (!shown || !subject->entry)
        return false;
    return shown != ph_entry_first_rcu(subject->entry) || ph_placement_next_rcu(shown);
}

/* node:NAME is the primary's node. Of a replica no node knows an epoch, and only its own one the
 * uptime and the queue; `!=` and `not` would be true for what is unknown. */
static bool is_about_the_primary(const struct ph_expr *expr)
{
    return ph_expr_is_target(expr) || ph_expr_reads(expr, "epoch") ||
           ph_expr_reads(expr, "uptime") || ph_expr_reads(expr, "queue");
}

bool ph_subject_holds_by_rcu(struct ph_subject *subject, const struct ph_expr *expr,
                             const struct ph_resolver *resolver, void *arg)
{
    if (ph_expr_holds(expr, resolver, arg))
        return true;
    const struct ph_replica *replica = ph_subject_replica_rcu(subject, NULL);
    bool others = has_other_placements(subject), holds = false;
    if (!others && !replica)
        return false;
    for (bool more = others && ph_subject_first_rcu(subject); more;
         more = !holds && ph_subject_next_rcu(subject))
        holds = ph_expr_holds(expr, resolver, arg);
    if (replica && is_about_the_primary(expr))
        replica = NULL;
    for (; replica && !holds; replica = ph_subject_replica_rcu(subject, replica)) {
        ph_subject_set_replica_rcu(subject, replica);
        holds = ph_expr_holds(expr, resolver, arg);
    }
    ph_subject_reset_rcu(subject);
    return holds;
}

bool ph_subject_holds_rcu(struct ph_subject *subject, const struct ph_expr *expr)
{
    return ph_subject_holds_by_rcu(subject, expr, &ph_child_resolver, subject);
}
