/*
 * The state of one `logs` statement: the children of this node that it reads, and the way of their
 * lines to the session. Those of one child are shown at once. Those of several are collected and
 * sorted by time, or encoded for the node that has asked. For the thread of the session.
 */
#ifndef PH_IPC_COMMAND_LOG_READER_H
#define PH_IPC_COMMAND_LOG_READER_H

#include "ipc/command/log_feeds.h"
#include "ipc/command/log_lines.h"
#include "ipc/command/session.h"
#include "ipc/command/target.h"

enum { PH_LOG_SOURCES_MAX = 1000 }; /* limit of children for one command */

/* A child of this node. */
struct ph_log_source {
    char *id;
    struct ph_process *process; /* held */
    uint64_t seen;
    int64_t from_ms;            /* older lines are skipped */
    struct ph_wait_entry entry; /* while it is followed */
    bool followed;
    uint64_t gone_ms; /* when a search found that its child was not there any more; 0: it is */
};

/* The search for children that start later. */
struct ph_log_search {
    struct ph_target target;
    struct ph_log_feeds *feeds; /* NULL: only children on this node count */
    uint64_t began_ms;          /* not the time of day, which may be set back */
    uint64_t version;           /* of the hub's snapshot at the last search */
    uint64_t last_ms;           /* time of the last search */
    uint64_t next_ms;           /* time of the next one, if the hub has changed */
    size_t living;              /* children that the target selects now */
    struct ph_ids ids; /* those of them in the directory, and earlier ones that still stop */
    size_t stopping;   /* number of the latter */
    uint64_t over_ms;  /* since when there is none, and no line has come; 0: there are */
    uint64_t retry_ms; /* when to ask lost nodes again */
    uint64_t probes;   /* of the asking node, that had come before the last search */
    uint64_t answered; /* those of them that have their receipt */
    bool hub_stops;    /* a turn has seen that */
};

struct ph_log_reader {
    struct ph_session *session;
    struct ph_hub *hub;
    struct ph_rows *rows; /* NULL: plain lines */
    struct ph_text out;   /* plain lines that were not sent yet */
    bool several;         /* each line begins with its id */
    bool packed;          /* the lines are encoded for another node, which sorts them */
    bool local;           /* scope=local */
    size_t width;         /* of the longest id */
    int64_t from_ms;      /* older lines are skipped */
    struct ph_log_source *sources, *current;
    size_t count, others; /* children on this node, and on others */
    uint64_t expected;    /* seq of the next line of `current` */
    uint64_t missed;      /* its lines that this look has skipped */
    bool too_many, said_too_many;
    char nodes[PH_MEMBERS_MAX][PH_NAME_MAX + 1]; /* the names of these other nodes */
    size_t node_count;
    struct ph_log_search search; /* with `several` */
    struct ph_log_lines lines;   /* the lines of several children */
    int rc;                      /* result of the sink */
};

/* Sends the buffered output to the session. */
void ph_log_reader_show(struct ph_log_reader *);
/* Shows the collected lines until that time of the wall clock, and later ones if `now_ms` says that
 * their node's clock is ahead. */
void ph_log_reader_put_until(struct ph_log_reader *, int64_t until_ms, int64_t now_ms);
void ph_log_reader_put_sorted(struct ph_log_reader *);

/* `id` is copied, and the hold on the process is moved. */
void ph_log_reader_add(struct ph_log_reader *, const char *id, struct ph_process *,
                       int64_t from_ms);
void ph_log_reader_read_kept(struct ph_log_reader *, uint64_t limit);
/* Is it still the process of the child with that id? */
bool ph_log_source_is_current(struct ph_hub *, const struct ph_log_source *);
void ph_log_source_follow(struct ph_log_source *, struct ph_session *);
void ph_log_source_leave(struct ph_log_source *);
void ph_log_reader_read_new(struct ph_log_reader *, struct ph_log_source *);

#endif
