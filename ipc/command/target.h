/*
 * A TARGET selects the children of a command.
 *
 * It is one or more of: an id, a glob `web-*`, a range `web-[1..1000]`, `tag:NAME`, `node:NAME`,
 * `all`. `where EXPR` narrows the selection; on its own it applies to all children. A quoted word
 * is always an id. For any thread: it reads the registry or the directory in short read sections.
 * `words` and `where` are borrowed until ph_target_fini.
 */
#ifndef PH_IPC_COMMAND_TARGET_H
#define PH_IPC_COMMAND_TARGET_H

#include <stdbool.h>
#include <stddef.h>

#include "engine/spec/id_set.h"
#include "ipc/command/subject.h"
#include "ipc/language/script.h"
#include "ipc/language/target_word.h"

/* Which of the children that have ended, and are remembered on this node, does the target
 * include? NAMED: those that an id or a range names. ALL: those that the other words select. */
enum ph_target_past {
    PH_PAST_NONE,
    PH_PAST_NAMED,
    PH_PAST_STOPPED,
    PH_PAST_DONE,
    PH_PAST_ALL,
    PH_PAST_BOTH, /* NAMED and ALL */
    PH_PAST_ONLY
};

struct ph_target {
    struct ph_hub *hub;
    bool local;     /* only children on this node; set after ph_target_init */
    bool primaries; /* with `local`: no replicas, and `where` is about all instances of a child */
    enum ph_target_past past; /* set after ph_target_init */
    const struct ph_expr *where;
    struct ph_target_word *matchers; /* the words that are not ids */
    size_t matcher_count;
    size_t tag_count;  /* the first matchers are the tags, sorted by name */
    struct ph_ids ids; /* the words that are ids, in natural order and each once */
};

/* PH_EUSAGE, or PH_ENOTFOUND for an unknown node, with the position of the word. No words mean all
 * children. */
PH_MUST_CHECK int ph_target_init(struct ph_target *, struct ph_hub *, const struct ph_word **words,
                                 size_t count, const struct ph_expr *where,
                                 struct ph_script_error *);
void ph_target_fini(struct ph_target *);

/* Which children that have ended does the condition ask for, by their states? */
enum ph_target_past ph_where_asks_past(const struct ph_expr *where);

/* Calls `fn` once for each selected child, inside a read section and in no particular order, until
 * it returns false. */
void ph_target_each(const struct ph_target *, ph_subject_fn fn, void *arg);

/* Adds those ids of an `earlier` selection whose children still stop. No target selects them any
 * more on a node with links. Returns their number. */
size_t ph_target_add_stopping(const struct ph_target *, const struct ph_ids *earlier,
                              struct ph_ids *ids);

/* Fills an empty list with the selected ids, in natural order. They include named ids that do not
 * exist, because the request reports each of them as not found. */
PH_MUST_CHECK int ph_target_ids(const struct ph_target *, struct ph_ids *ids);
/* The same for a request that has to know who was absent when it was made. `*absent` has those
 * that do not run now, and with `named_return` all that are named: see struct ph_return. */
PH_MUST_CHECK int ph_target_ids_and_absent(const struct ph_target *, bool named_return,
                                           struct ph_ids *ids, struct ph_id_set **absent);

#endif
