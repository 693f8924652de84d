/*
 * The columns of a child, for `children`, `child`, `registry` and `pids`.
 *
 * A row is copied in a short read section and printed outside of it, because the reader of the
 * output may be slow and must not delay the registry. The buffers are reused for the next row. Only
 * for one thread.
 */
#ifndef PH_IPC_COMMAND_CHILD_ROW_H
#define PH_IPC_COMMAND_CHILD_ROW_H

#include "engine/base/text.h"
#include "ipc/command/subject.h"
#include "ipc/output/row.h"

/* All values of a row. Lists and maps have the form of PH_COLUMN_LIST and PH_COLUMN_MAP. */
struct ph_child_row {
    struct ph_child_info info;
    const char *kind, *mode;
    char node[65];        /* node of the current placement (subject.h); "": none */
    bool here;            /* the child is on this node, so all its values are known */
    struct ph_text nodes; /* nodes of all placements */
    struct ph_text epoch, module, program, tags, meta;
    struct ph_text spec; /* only if wants_spec is set */
    bool local;          /* a replica on this node is shown instead of its primary */
    bool wants_spec, hides_secrets;
    struct ph_text reason;    /* why the child failed or waits, else "" */
    struct ph_text last_exit; /* how the last instance ended; "": none has ended */
    uint64_t uptime_ms;       /* of the running instance; 0: none runs, or it is on another node */
    uint64_t last_exit_ms;
    int64_t next_ms; /* time of day of the next run of a job (`every=`); 0: none is planned */
};

void ph_child_row_fini(struct ph_child_row *);

/* Fills the row and replaces its old values. In a read section. */
void ph_child_row_read_rcu(struct ph_child_row *, struct ph_subject *);

/* Finds a child and reads its row. False: it does not exist. */
bool ph_child_row_find(struct ph_child_row *, struct ph_hub *, const char *id, size_t length);

/* The first columns of `children` and `child`, and their values in the same order. */
enum { PH_CHILD_COLUMNS = 15 };
extern const struct ph_column ph_child_columns[PH_CHILD_COLUMNS];
void ph_child_row_put(struct ph_rows *, const struct ph_child_row *);

#endif
