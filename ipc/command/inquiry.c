/* See inquiry.h. */
#include "ipc/command/inquiry.h"

#include <string.h>

#include "engine/base/alloc.h"
#include "engine/node/host.h"
#include "ipc/command/subject.h"

int ph_session_inquire(struct ph_session *session, const struct ph_inquiry *inquiry,
                       struct ph_text *rows)
{
    struct ph_text_sink sink = ph_text_sink(rows);
    size_t count = 1 + inquiry->count;
    struct ph_word *words = ph_alloc(count * sizeof *words);
    for (size_t i = 0; i < count; i++) {
        const char *text = i ? inquiry->ids[i - 1] : inquiry->verb;
        words[i] = (struct ph_word){
            .text = text, .length = strlen(text), .line = 1, .column = i ? 12 : 1, .quoted = i > 0};
    }
    const struct ph_statement statement = {.words = words, .count = count, .argv = count};
    const struct ph_remote_question question = {
        .node = inquiry->node,
        .hub = ph_hub_name(inquiry->hub),
        .script = session->script ? session->script : "-",
        .statement = &statement,
        .form = PH_FORM_TSV,
        .sink = &sink.sink,
        .waiter = &session->waiter,
        .deadline_ms = inquiry->deadline_ms,
    };
    int rc = session->place.ask(ph_session_remote(session), &question);
    ph_free(words);
    return rc;
}

const char *ph_inquiry_take_row(char **rows, const char *id)
{
    struct ph_text column = PH_TEXT_INIT;
    if (!*rows)
        return NULL;
    ph_text_printable(&column, id, strlen(id));
    size_t length = strcspn(*rows, "\t\n");
    bool fits = length == column.length && memcmp(*rows, column.data, length) == 0;
    ph_text_fini(&column);
    if (!fits)
        return NULL;
    const char *rest = strsep(rows, "\n") + length;
    return rest + (*rest == '\t');
}

size_t ph_session_others(struct ph_session *session, const struct ph_hub *hub,
                         char names[][PH_NAME_MAX + 1])
{
    size_t count = 0;
    ph_rcu_enter();
    const struct ph_members *members = ph_session_remote(session) ? ph_members_rcu(hub) : NULL;
    for (uint16_t slot = 1; members && slot < members->count; slot++)
        if (members->list[slot].in_view)
            memcpy(names[count++], members->list[slot].name, PH_NAME_MAX + 1);
    ph_rcu_exit();
    return count;
}

bool ph_session_node_is_old(const struct ph_hub *hub, const char *node)
{
    ph_rcu_enter();
    const struct ph_members *members = ph_members_rcu(hub);
    uint16_t slot = members ? ph_members_find(members, node, strlen(node)) : PH_NO_MEMBER;
    bool old = slot != PH_NO_MEMBER && members->list[slot].old;
    ph_rcu_exit();
    return old;
}
