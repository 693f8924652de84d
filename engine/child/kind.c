/* Messages, the reports of all kinds to their hub, and descriptions of how an instance ended. */
#include "engine/child/kind.h"

#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/exit_text.h"
#include "engine/base/op.h"
#include "engine/base/pool.h"
#include "engine/child/child.h"
#include "engine/spec/spec.h"

struct ph_message_box *ph_message_box_create(enum ph_message_type type, const void *data,
                                             size_t length)
{
    struct ph_message_box *box = ph_pool_try_take(sizeof *box + length + 1);
    if (!box)
        return NULL;
    *box = (struct ph_message_box){.type = type, .length = length};
    box->data[length] = '\0';
    if (length)
        memcpy(box->data, data, length);
    return box;
}

void ph_message_box_destroy(struct ph_message_box *box, int code, const char *text)
{
    if (box->op)
        ph_op_complete(box->op, code, text);
    ph_pool_give(box, sizeof *box + box->length + 1);
}

void ph_plain_reports_fini(struct ph_plain_reports *reports)
{
    for (unsigned i = 0; i < reports->count; i++)
        if (reports->list[i].state.data)
            ph_text_fini(&reports->list[i].state);
    ph_free(reports->list);
}

static void report(struct ph_child *child, struct ph_child_report *report)
{
    child->host->report(child, report);
}

static void report_bare(struct ph_child *child, enum ph_report_type type, uint32_t instance)
{
    report(child, &(struct ph_child_report){.type = type, .instance = instance});
}

void ph_kind_up(struct ph_child *child, uint32_t instance)
{
    report_bare(child, PH_REPORT_UP, instance);
}

void ph_kind_prepared(struct ph_child *child, uint32_t instance)
{
    report_bare(child, PH_REPORT_STANDBY, instance);
}

void ph_kind_ending(struct ph_child *child, uint32_t instance, uint32_t bytes)
{
    report(child, &(struct ph_child_report){
                      .type = PH_REPORT_ENDING, .instance = instance, .bytes = bytes});
}

void ph_kind_asks_time(struct ph_child *child, uint32_t instance, uint32_t more_ms)
{
    report(child, &(struct ph_child_report){
                      .type = PH_REPORT_ASKS_TIME, .instance = instance, .more_ms = more_ms});
}

void ph_kind_down(struct ph_child *child, uint32_t instance, const struct ph_exit *exit,
                  struct ph_text *unused)
{
    bool plain = !exit || (exit->how == PH_EXIT_CODE && exit->value == 0 && !exit->text[0] &&
                           !exit->unasked);
    report(child, &(struct ph_child_report){
                      .type = PH_REPORT_DOWN,
                      .instance = instance,
                      .exit = plain ? NULL : exit,
                      .state = ph_text_take(unused),
                  });
}

void ph_kind_note(struct ph_child *child, const char *type, const char *text)
{
    report(child, &(struct ph_child_report){
                      .type = PH_REPORT_NOTE,
                      .note = type,
                      .text = text,
                  });
}

static void report_reason(struct ph_child *child, enum ph_report_type type, uint32_t instance,
                          int code, const char *why)
{
    struct ph_exit exit = {.value = code};
    snprintf(exit.text, sizeof exit.text, "%s", why);
    report(child, &(struct ph_child_report){.type = type, .instance = instance, .exit = &exit});
}

void ph_kind_not_saved(struct ph_child *child, uint32_t instance, const char *why)
{
    report_reason(child, PH_REPORT_SAVE_FAILED, instance, 0, why);
}

void ph_kind_deferred(struct ph_child *child, uint32_t instance, const char *why)
{
    report_reason(child, PH_REPORT_SAVE_FAILED, instance, PH_SAVE_DEFERRED, why);
}

void ph_kind_crowded(struct ph_child *child, uint32_t instance)
{
    report_reason(child, PH_REPORT_SAVE_FAILED, instance, PH_SAVE_CROWDED, "");
}

void ph_kind_consents(struct ph_child *child, uint32_t instance)
{
    report_bare(child, PH_REPORT_CONSENTS, instance);
}

void ph_kind_merged(struct ph_child *child, uint32_t instance, int code, const char *why)
{
    report_reason(child, PH_REPORT_MERGED, instance, code, why);
}

/* Reports a state. An empty one gets data, too, to distinguish it from none. */
static void report_state(struct ph_child *child, struct ph_child_report *state_report,
                         struct ph_text *state)
{
    ph_text_put(state, "");
    state_report->state = ph_text_take(state);
    report(child, state_report);
}

void ph_kind_down_saved(struct ph_child *child, uint32_t instance, struct ph_text *state,
                        struct ph_block_hashes *hashes)
{
    struct ph_child_report down = {.type = PH_REPORT_DOWN, .instance = instance, .hashes = *hashes};
    *hashes = (struct ph_block_hashes){0};
    report_state(child, &down, state);
}

void ph_kind_copied(struct ph_child *child, uint32_t instance, struct ph_text *state)
{
    struct ph_child_report copied = {.type = PH_REPORT_COPIED, .instance = instance};
    report_state(child, &copied, state);
}

void ph_kind_snapshot(struct ph_child *child, uint32_t instance, struct ph_text *state)
{
    struct ph_child_report snapshot = {.type = PH_REPORT_SNAPSHOT, .instance = instance};
    report_state(child, &snapshot, state);
}

void ph_kind_no_snapshot(struct ph_child *child, uint32_t instance, const char *why)
{
    report_reason(child, PH_REPORT_SNAPSHOT, instance, 0, why);
}

void ph_kind_snapshot_too_large(struct ph_child *child, uint32_t instance, const char *why)
{
    report_reason(child, PH_REPORT_SNAPSHOT, instance, PH_ELIMIT, why);
}

bool ph_exit_is_normal(const struct ph_exit *exit, const struct ph_spec *spec)
{
    bool by_signal = exit && exit->how == PH_EXIT_SIGNAL;
    if (exit && !by_signal && exit->how != PH_EXIT_CODE)
        return false;
    return ph_spec_exit_is_ok(spec, by_signal, exit ? exit->value : 0);
}

void ph_exit_note_allowed(const struct ph_exit *exit, const struct ph_spec *spec,
                          struct ph_text *out)
{
    bool zero = !exit || (exit->how == PH_EXIT_CODE && exit->value == 0);
    if (zero != ph_exit_is_normal(exit, spec) && (zero || !exit->lease_over))
        ph_text_put(out, zero ? PH_EXIT_NOT_ALLOWED : PH_EXIT_ALLOWED);
}

void ph_exit_reason(const struct ph_exit *exit, bool gave_up, struct ph_text *out)
{
    if (exit->next_ms) {
        ph_text_put(out, "next run ");
        ph_text_time(out, exit->next_ms);
        if (exit->waits)
            return;
        ph_text_put(out, ", the last one ");
        ph_exit_describe(exit, out);
        return;
    }
    if (gave_up && !exit->waits) {
        ph_text_printf(out, "gave up after %u restart%s in ", exit->restarts,
                       exit->restarts == 1 ? "" : "s");
        ph_text_duration(out, exit->window_ms);
        ph_text_put(out, ": ");
    }
    ph_exit_describe(exit, out);
}

void ph_exit_describe(const struct ph_exit *exit, struct ph_text *out)
{
    static const struct ph_exit fine = {.how = PH_EXIT_CODE};
    if (!exit)
        exit = &fine;
    switch (exit->how) {
    case PH_EXIT_CODE:
        ph_text_printf(out, "exited with code %d", exit->value);
        break;
    case PH_EXIT_SIGNAL:
        ph_text_printf(out, "killed by SIG%s%s", ph_signal_name(exit->value),
                       exit->core ? " (core dumped)" : "");
        break;
    case PH_EXIT_FAILED:
        ph_text_put(out, exit->text[0] ? "failed" : "handler failed");
        break;
    case PH_EXIT_EXEC:
        ph_text_put(out, exit->text[0] ? exit->text : "cannot be started");
        return;
    }
    if (exit->text[0])
        ph_text_printf(out, ": %s", exit->text);
}
