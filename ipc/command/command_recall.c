/* `start` and `restart` for children that were stopped on other nodes. Only that node remembers a
 * child, so the others ask for its spec (command `recall`), and start it as it was. */
#include "ipc/command/command_run.h"

#include <stdlib.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"
#include "engine/base/error.h"
#include "engine/spec/spec_pack.h"
#include "engine/spec/specs.h"
#include "ipc/command/inquiry.h"
#include "ipc/command/subject.h"

/* ---- The node that remembers ----------------------------------------------------------------- */

/* Packed, in hexadecimal: a row has no room for other bytes. */
static bool write_spec(const struct ph_hub *hub, const char *id, struct ph_text *hex)
{
    struct ph_text packed = PH_TEXT_INIT;
    ph_rcu_enter();
    const struct ph_child *child = ph_registry_find_past_rcu(hub->registry, id, strlen(id));
    if (child)
        ph_spec_pack(ph_spec_asked(ph_child_spec_rcu(child)), &packed);
    ph_rcu_exit();
    ph_text_hex(hex, packed.data, packed.length);
    ph_text_fini(&packed);
    return child != NULL;
}

int ph_command_recall(struct ph_session *session, const struct ph_args *args)
{
    static const struct ph_column columns[] = {
        {.key = "id", .type = PH_COLUMN_TEXT},
        {.key = "spec", .type = PH_COLUMN_TEXT},
    };
    struct ph_rows *rows =
        ph_session_rows(session, "recalled", columns, PH_COUNT_OF(columns), false);
    for (size_t i = 0; i < args->word_count; i++) {
        struct ph_text hex = PH_TEXT_INIT;
        if (write_spec(session->hub, args->words[i]->text, &hex)) {
            ph_rows_str(rows, args->words[i]->text);
            ph_rows_str(rows, hex.data);
            (void)!ph_rows_end_row(rows);
        }
        ph_text_fini(&hex);
    }
    return ph_rows_finish(rows);
}

/* ---- The node that asks ---------------------------------------------------------------------- */

struct recall {
    char nodes[PH_MEMBERS_MAX][PH_NAME_MAX + 1];
    int errors[PH_MEMBERS_MAX]; /* a node that has one is not asked again */
    size_t node_count;
    uint64_t deadline_ms;
    struct ph_spec *specs[PH_INQUIRY_IDS]; /* of the present ids */
    const char *unknown[PH_INQUIRY_IDS];   /* those of them that have none so far, … */
    size_t places[PH_INQUIRY_IDS];         /* … and their places in `specs` */
    size_t unknown_count;
    struct ph_text hex; /* of the spec that was read last, which equal ones share */
    struct ph_spec *last;
};

struct ph_spec *ph_recall_read_spec(const char *hex)
{
    struct ph_text packed = PH_TEXT_INIT;
    struct ph_unpack in;
    for (; hex[0] && hex[1]; hex += 2) {
        const char byte = (char)strtoul((const char[]){hex[0], hex[1], '\0'}, NULL, 16);
        ph_text_append(&packed, &byte, 1);
    }
    ph_unpack_init(&in, ph_text_str(&packed), packed.length);
    struct ph_spec *spec = ph_spec_unpack(&in);
    ph_text_fini(&packed);
    return spec;
}

static struct ph_spec *read_spec(struct recall *recall, const char *hex)
{
    if (strcmp(hex, ph_text_str(&recall->hex)) != 0) {
        ph_spec_put(recall->last);
        recall->last = ph_recall_read_spec(hex);
        ph_text_clear(&recall->hex);
        ph_text_put(&recall->hex, hex);
    }
    return recall->last ? ph_spec_get(recall->last) : NULL;
}

static int ask(struct ph_session *session, struct recall *recall, const char *node)
{
    struct ph_text rows = PH_TEXT_INIT;
    size_t left = 0;
    const struct ph_inquiry inquiry = {
        .hub = session->hub,
        .node = node,
        .verb = "recall",
        .ids = recall->unknown,
        .count = recall->unknown_count,
        .deadline_ms = recall->deadline_ms,
    };
    int rc = ph_session_inquire(session, &inquiry, &rows);
    char *rest = rc == 0 ? rows.data : NULL;
    for (size_t i = 0; i < recall->unknown_count; i++) {
        const char *hex = ph_inquiry_take_row(&rest, recall->unknown[i]);
        if (hex && (recall->specs[recall->places[i]] = read_spec(recall, hex)))
            continue;
        recall->unknown[left] = recall->unknown[i];
        recall->places[left++] = recall->places[i];
    }
    recall->unknown_count = left;
    ph_text_fini(&rows);
    return rc;
}

static int ask_all(struct ph_session *session, struct recall *recall)
{
    for (size_t i = 0; i < recall->node_count && recall->unknown_count; i++) {
        if (!recall->errors[i])
            recall->errors[i] = ask(session, recall, recall->nodes[i]);
        if (recall->errors[i] == PH_ECANCELED)
            return PH_ECANCELED;
    }
    return 0;
}

static void name_silent_nodes(struct ph_session *session, const struct recall *recall)
{
    for (size_t i = 0; i < recall->node_count; i++) {
        if (recall->errors[i])
            ph_session_warn(session, NULL,
                            "node %s has not said which children were stopped there (%s)",
                            recall->nodes[i], ph_error_text(recall->errors[i]));
    }
}

/* Goes on to the next ids, and returns their number. */
static size_t next_batch(struct ph_hub *hub, struct recall *recall, struct ph_id_walk *walk)
{
    struct ph_subject subject = {0};
    size_t count = 0, length;
    recall->unknown_count = 0;
    ph_rcu_enter();
    ph_subject_open_rcu(&subject, hub);
    for (const char *id;
         count < PH_INQUIRY_IDS && (id = ph_subject_next_id_rcu(&subject, walk, &length));
         count++) {
        recall->specs[count] = NULL;
        if (ph_subject_find_rcu(&subject, id, length) ||
            ph_registry_find_past_rcu(hub->registry, id, length))
            continue;
        recall->unknown[recall->unknown_count] = id;
        recall->places[recall->unknown_count++] = count;
    }
    ph_rcu_exit();
    ph_subject_fini(&subject);
    return count;
}

int ph_session_recall(struct ph_session *session, const struct ph_ids *ids, uint64_t timeout_ms,
                      struct ph_specs **recalled)
{
    struct recall *recall = ph_alloc(sizeof *recall);
    struct ph_id_walk walk = {.ids = ids};
    size_t count, unknown = 0;
    int rc = 0;
    *recalled = NULL;
    recall->node_count = ph_session_others(session, session->hub, recall->nodes);
    recall->deadline_ms = timeout_ms == UINT64_MAX ? 0 : ph_now_ms() + timeout_ms;
    while (rc == 0 && recall->node_count && (count = next_batch(session->hub, recall, &walk))) {
        rc = ask_all(session, recall);
        unknown += recall->unknown_count;
        for (size_t i = 0; i < count; i++) {
            ph_specs_add(recalled, recall->specs[i]);
            ph_spec_put(recall->specs[i]);
        }
    }
    if (rc == 0 && unknown)
        name_silent_nodes(session, recall);
    ph_spec_put(recall->last);
    ph_text_fini(&recall->hex);
    ph_free(recall);
    return rc;
}
