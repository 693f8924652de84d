/*
 * A child as `top` sees it: the fields of subject.h, what it uses on its node, its reason and its
 * command. At a moment of the past, state and place are those of then, and the spec is that of now.
 *
 * Conditions, order, groups and printed rows all read these fields, so they always agree. For one
 * thread, in a read section.
 */
#ifndef PH_IPC_COMMAND_TOP_FIELDS_H
#define PH_IPC_COMMAND_TOP_FIELDS_H

#include "engine/node/usage.h"
#include "ipc/command/child_row.h"
#include "ipc/command/rewind.h"

struct ph_top_child {
    struct ph_subject *subject; /* NULL: a child of the past that is not known any more */
    const struct ph_was *was;   /* NULL: the present */

    /* The same for all children. */
    const struct ph_usage_row *usage; /* of all nodes, sorted */
    size_t usage_count;
    bool by_node; /* for replicas: the `id_hash` of a row is a ph_top_usage_key */
    int64_t at_ms;
    int64_t zero_ms; /* the wall clock at the start of the monotonic one */
    struct ph_child_row row;
    struct ph_text scratch;
};

/* Tells the instances of one child apart. `node` may be NULL. */
uint64_t ph_top_usage_key(uint64_t id_hash, const char *node);

void ph_top_child_fini(struct ph_top_child *);

/* A text is valid until the next field is read. */
struct ph_value ph_top_field(struct ph_top_child *, const char *field);
/* The same for expressions; its argument is a struct ph_top_child. */
extern const struct ph_resolver ph_top_resolver;

/* How much the child needs an operator: 0 if it has failed, PH_TOP_WELL if it does not. The least
 * need is that of a primary that runs while one of its replicas fails. */
enum { PH_TOP_WELL = 4 };
unsigned ph_top_urgency(struct ph_top_child *);

#endif
