/*
 * The ports: five small tables of functions, the only way for a hub to affect the outside.
 *
 * A port call never blocks, and never calls back into the hub. It copies or takes over what it
 * keeps, and its result comes back as a later event. All calls come from the thread that runs the
 * hub's step. host.c implements the ports, and tests replace them.
 */
#ifndef PH_ENGINE_HUB_PORTS_H
#define PH_ENGINE_HUB_PORTS_H

#include <stdint.h>

#include "engine/base/text.h"
#include "engine/hub/history.h"
#include "engine/hub/peer.h"
#include "engine/prochub.h"

struct ph_hook_task;

enum { PH_HOOK_BATCH_MAX = 64 };

/* The event of one call of a hook handler. All is borrowed. */
struct ph_hook_item {
    const char *fields;    /* JSON members, without braces */
    struct ph_spec *alter; /* alter hook: the handler changes a copy of this spec */
    uint64_t now_ms;       /* time of the event */
};

/* Calls of a hook handler. The port makes the first one, and as many of the next ones as it likes,
 * but none after a failure. An executable gets only one. */
struct ph_hook_request {
    uint64_t handler; /* number of the handler, for PH_EVENT_HOOK_DONE */
    const char *hook;
    const struct ph_hook_item *items;
    uint32_t count;   /* 1 to PH_HOOK_BATCH_MAX */
    const char *exec; /* executable, borrowed; NULL: call `function` */
    ph_hook_fn function;
    void *arg;
    uint64_t timeout_ms;
    struct ph_hook_task **task; /* the port may store here what `unhook` will get */
};

/* Hook handlers, and what children need besides the orders to their kind. */
struct ph_exec_port {
    /* Checks whether this node can run a child with that spec (ph_kind.look). Spec and id are
     * copied. The answer is one LOOKED with that number, or none if the check hangs. */
    void (*look)(void *context, struct ph_spec *, const char *id, uint64_t number);
    /* Tells that ph_child_host.lease has changed. The processes that run now end at that
     * time, even if the hub does not get to it. Those that start later use the new value. */
    void (*lease)(void *context, uint64_t until_ms);
    void (*hook)(void *context, const struct ph_hook_request *); /* the answer is one HOOK_DONE */
    void (*unhook)(void *context,
                   struct ph_hook_task *); /* the hub does not need the answer any more */
};

/* What the kernel says of the machine. 0: not known. */
struct ph_machine_load {
    uint64_t busy_ticks, all_ticks; /* of all processors, since the boot */
    uint64_t runnable, processors;  /* threads that run or wait for a processor */
    uint64_t available_kib, memory_kib;
};

/* Long work for a worker of the user lane. */
struct ph_work_port {
    /* Until no thread reads objects that were removed before. The answer is one WORK_DONE. */
    void (*await_grace)(void *context);
    void (*measure)(void *context); /* the answer is one LOAD */
};

struct ph_loan;

/* Other nodes of this hub: as struct ph_links_port, which gets the hub's name, too. Not used if the
 * node has no links. */
struct ph_link_port {
    void (*send)(void *context, uint64_t peer, enum ph_link_class, struct ph_text *frame);
    uint64_t (*room)(void *context, uint64_t peer);
    struct ph_link_pace (*pace)(void *context, uint64_t peer);
    void (*reset)(void *context, uint64_t peer);
    void (*send_attached)(void *context, uint64_t peer, struct ph_text *frame, struct ph_loan *);
    /* See link_port.h. These may be NULL. */
    uint64_t (*backlog)(void *context, uint64_t peer);
    void (*call)(void *context, const char *name, const char *endpoint);
};

/* Calls to the journal; see journal_file.h. */
enum ph_journal_verb {
    PH_JOURNAL_APPEND,  /* append a record, during a renewal to both files */
    PH_JOURNAL_RENEW,   /* begin a new file */
    PH_JOURNAL_COPY,    /* append a record to the new file only */
    PH_JOURNAL_REPLACE, /* replace the old file by the new one */
    PH_JOURNAL_EMPTY,   /* remove everything that was written so far; a file also after a fault */
    PH_JOURNAL_LOOK,    /* fail if the file was removed; writes nothing */
};

/* What a journal contains in place of a valid record. */
enum ph_journal_flaw {
    PH_FLAW_NONE,
    PH_FLAW_TORN,   /* an incomplete write at a crash: no caller was answered */
    PH_FLAW_MENDED, /* one bit was wrong and has been corrected: the record follows */
    PH_FLAW_LOST,   /* one or more records cannot be read */
};

/* What has happened to the copy of a journal outside the state directory. */
enum ph_copy_news {
    PH_COPY_NO_NEWS,
    PH_COPY_FAILS,
    PH_COPY_WORKS,     /* again */
    PH_COPY_SET_ASIDE, /* the former one has got another name */
};

/* Identifies a call in its answer. */
struct ph_journal_mark {
    uint64_t call;    /* 1, 2, 3, … */
    uint64_t changes; /* number of changes that are durable once it is done */
};

/* The disk. Calls are done in order. Each is answered by a JOURNAL event, which may cover several.
 * If one fails, its answer has the code, and all further ones are dropped until the next RENEW. Not
 * used if the node keeps nothing on disk. */
struct ph_journal_port {
    void (*call)(void *context, enum ph_journal_verb, struct ph_journal_mark,
                 struct ph_text *record); /* moved; NULL: no record */
};

/* For operators: gets every record that is added to the history. */
struct ph_trace_port {
    void (*record)(void *context, const struct ph_record *);
};

struct ph_ports {
    const struct ph_exec_port *exec;
    const struct ph_work_port *work;
    const struct ph_link_port *link;
    const struct ph_journal_port *journal;
    const struct ph_trace_port *trace;
    void *context; /* first argument of all functions */
};

#endif
