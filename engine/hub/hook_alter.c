/*
 * The alter hook: passes a child's spec through its handlers, one after the other, before the child
 * starts. Always begins with the requested spec, so that a restart does not alter a spec twice.
 */
#include <string.h>

#include "engine/base/base.h"
#include "engine/hub/hooks_inside.h"
#include "engine/spec/spec.h"

enum {
    RELEASE_MS = 100, /* so that a mass stop does not search the lines in each of its steps */
    RELEASES_PER_STEP = 256,
};

/* The next alter handler after `handler` (NULL: the first one). A handler that is stuck is skipped
 * until it has answered, so that it delays no other child. A hub that is stopping calls none. */
static struct ph_hook_handler *next_alter(const struct ph_hub *hub,
                                          const struct ph_hook_handler *handler)
{
    struct ph_hook_handler *next = handler ? handler->next : hub->hooks.handlers;
    while (next &&
           (next->hook != PH_HOOK_CHILD_DATA_ALTER || next->removing || ph_hook_is_stuck(next)))
        next = next->next;
    return hub->stopping ? NULL : next;
}

static void alter_with(struct ph_hub *hub, struct ph_hook_handler *handler, struct ph_child *child,
                       struct ph_spec *spec)
{
    struct ph_text fields = PH_TEXT_INIT;
    struct ph_text printed = PH_TEXT_INIT;
    ph_spec_print(spec, true, &printed);
    ph_text_put(&fields, "\"id\":");
    ph_text_json(&fields, child->id, child->id_length);
    ph_text_put(&fields, ",\"spec\":");
    ph_text_json(&fields, ph_text_str(&printed), printed.length);
    struct ph_hook_waiting *call = ph_hook_call_create(hub, ph_text_str(&fields));
    call->child = child;
    call->spec = spec;
    ph_text_fini(&printed);
    ph_text_fini(&fields);
    ph_hook_enqueue(hub, handler, call);
    if (ph_child_state(child) == PH_STATE_STOPPING)
        ph_hooks_release_soon(hub);
}

static bool same_meta(const struct ph_spec *a, const struct ph_spec *b, const char *key)
{
    const char *one = ph_spec_meta(a, key), *other = ph_spec_meta(b, key);
    return one && other ? strcmp(one, other) == 0 : one == other;
}

static bool handlers_have_set(const struct ph_spec *spec, const char *meta_key)
{
    bool set = false;
    for (size_t i = 0; spec->asked && i < spec->meta_count; i++)
        set |= spec->meta[i].set && strcmp(spec->meta[i].key, meta_key) == 0;
    return set;
}

/* `*kept` is made at the first change. */
static int keep(struct ph_spec **kept, const struct ph_spec *spec, const char *key,
                const char *value)
{
    if (!*kept)
        *kept = ph_spec_copy(spec);
    return ph_spec_set(*kept, key, value, NULL);
}

/* Tags and metadata belong to the child, so those that no handler has set this time stay as it has
 * them, perhaps from another node. Takes over `spec`. */
static struct ph_spec *keep_labels(struct ph_spec *spec, struct ph_spec *has)
{
    struct ph_spec *asked = ph_spec_asked(has), *kept = NULL;
    struct ph_text text = PH_TEXT_INIT;
    int rc = 0;
    if (!(spec->asked && spec->tags_set) && !ph_spec_same_tags(has, asked)) {
        ph_spec_text(has, "tags", &text);
        rc = keep(&kept, spec, "tags", ph_text_str(&text));
    }
    for (size_t i = 0; rc == 0 && has != asked && i < has->meta_count; i++) {
        const char *key = has->meta[i].key;
        if (handlers_have_set(spec, key) || same_meta(has, asked, key))
            continue;
        ph_text_clear(&text);
        ph_text_printf(&text, "meta.%s", key);
        rc = keep(&kept, spec, text.data, has->meta[i].value);
    }
    ph_text_fini(&text);
    if (!kept || rc) { /* they may make it too long */
        ph_spec_put(kept);
        return spec;
    }
    kept->asked = ph_spec_get(asked);
    ph_spec_put(spec);
    return kept;
}

/* The child's spec without the changes of handlers, or NULL if it has none. */
static struct ph_spec *unalter(struct ph_spec *has)
{
    struct ph_spec *spec = keep_labels(ph_spec_get(has->asked), has);
    if (!ph_spec_equal(spec, has))
        return spec;
    ph_spec_put(spec);
    return NULL;
}

bool ph_hooks_alter(struct ph_hub *hub, struct ph_child *child, struct ph_spec **plain)
{
    struct ph_spec *has = ph_child_spec_rcu(child);
    struct ph_hook_handler *first =
        ph_hooks_wanted(hub, PH_HOOK_CHILD_DATA_ALTER) ? next_alter(hub, NULL) : NULL;
    if (first)
        alter_with(hub, first, child, ph_spec_get(ph_spec_asked(has)));
    else if (has->asked && !hub->stopping)
        *plain = unalter(has);
    return first;
}

/* Ends at most that many waiting calls of stopped children. Returns how many. */
static unsigned release_waiting(struct ph_hub *hub, struct ph_hook_handler *handler, unsigned most)
{
    struct ph_hook_waiting **link = &handler->line.first;
    unsigned count = 0;
    for (uint32_t i = 0; i < handler->offered; i++)
        link = &(*link)->next;
    for (; count < most && *link; count++) {
        if (!ph_hook_is_needless(*link))
            ph_hook_hasten_needless(&handler->line, link);
        struct ph_hook_waiting *call = *link;
        if (!ph_hook_is_needless(call))
            break;
        *link = call->next;
        if (!*link)
            handler->line.last = link;
        handler->waiting--;
        hub->hooks.busy--;
        hub->hooks.altered(hub, call->child, NULL);
        ph_hook_call_destroy(call);
    }
    return count;
}

/* A hub that ends waits for the running call like for any other, after its children. */
static void release_running(struct ph_hub *hub, struct ph_hook_handler *handler)
{
    struct ph_hook_waiting *call = handler->line.first;
    if (handler->late || call->child_left || !ph_hook_is_needless(call))
        return;
    call->child_left = true;
    hub->hooks.altered(hub, call->child, NULL);
}

static void release(struct ph_hub *hub, struct ph_hub_timer *timer)
{
    unsigned left = ph_hub_slice(hub, RELEASES_PER_STEP);
    for (struct ph_hook_handler *handler = hub->hooks.handlers; handler; handler = handler->next) {
        if (handler->hook != PH_HOOK_CHILD_DATA_ALTER || !handler->offered)
            continue;
        left -= release_waiting(hub, handler, left);
        if (hub->stopping)
            release_running(hub, handler);
    }
    if (left)
        return;
    ph_wheel_add(&hub->wheel, &timer->timer, hub->now_ms + 1);
}

void ph_hooks_release_soon(struct ph_hub *hub)
{
    struct ph_hub_timer *timer = &hub->hooks.release;
    if (!hub->hooks.busy || ph_wheel_is_armed(&timer->timer))
        return;
    timer->fire = release;
    ph_wheel_add(&hub->wheel, &timer->timer, hub->now_ms + RELEASE_MS);
}

void ph_hook_alter_next(struct ph_hub *hub, struct ph_hook_handler *handler, struct ph_child *child,
                        struct ph_spec *spec)
{
    struct ph_hook_handler *next = next_alter(hub, handler);
    if (next) {
        alter_with(hub, next, child, spec);
        return;
    }
    spec = keep_labels(spec, ph_child_spec_rcu(child));
    bool unchanged = ph_spec_equal(spec, ph_child_spec_rcu(child));
    if (unchanged)
        ph_spec_put(spec);
    hub->hooks.altered(hub, child, unchanged ? NULL : spec);
}

void ph_hook_alter_skip(struct ph_hub *hub, struct ph_hook_handler *handler)
{
    struct ph_hook_waiting *running = handler->line.first;
    uint32_t count = handler->waiting - 1;
    if (!count)
        return;
    *handler->skipped.last = running->next;
    handler->skipped.last = handler->line.last;
    running->next = NULL;
    handler->line.last = &running->next;
    handler->offered = handler->waiting = 1;
    hub->hooks.busy -= count;
    ph_hook_drop(hub, handler, count, handler->removing ? "it was removed" : "it was late");
}

bool ph_hook_alter_pass_on(struct ph_hub *hub, struct ph_hook_handler *handler, unsigned most)
{
    for (; most && handler->skipped.first; most--) {
        struct ph_hook_waiting *call = ph_hook_line_take(&handler->skipped);
        ph_hook_alter_next(hub, handler, call->child, ph_spec_get(call->spec));
        ph_hook_call_destroy(call);
    }
    return handler->skipped.first;
}

bool ph_hook_alter_check(struct ph_hub *hub, struct ph_hook_handler *handler,
                         const struct ph_spec *spec, const struct ph_child *child)
{
    struct ph_error error = {0};
    const struct ph_spec *before = ph_child_spec_rcu(child);
    if (ph_spec_check(spec, &error)) {
        ph_hook_note_failure(hub, handler, error.text);
        return false;
    }
    if (!spec->module != !before->module ||
        (spec->module && strcmp(spec->module, before->module) != 0)) {
        ph_hook_note_failure(hub, handler, "it may not change the kind of the child");
        return false;
    }
    return true;
}
