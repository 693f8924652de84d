/*
 * Children whose line is gone from this node's configuration. Such a child ends only if the
 * configuration of no other live node names it, so all of them have to say so. While they cannot,
 * the question stays open. For the thread that runs the configuration, or compares it.
 */
#ifndef PH_IPC_COMMAND_GONE_H
#define PH_IPC_COMMAND_GONE_H

#include "ipc/command/inquiry.h"

enum ph_gone {
    PH_GONE_ENDS,    /* no other node names the child */
    PH_GONE_NAMED,   /* `node` does */
    PH_GONE_SILENT,  /* open: `node` has not answered */
    PH_GONE_CUT_OFF, /* open: this node has no quorum, or has yet to meet the others */
};

/* Can this node ask the others? 0, PH_EREFUSED or PH_ECANCELED. `waits`: until it has met them. It
 * waits for a quorum only at its start, and not for long: the others may be started after it. */
PH_MUST_CHECK int ph_gone_await_others(struct ph_session *, struct ph_hub *, bool waits);

/* Children that are asked about together. */
struct ph_gone_question {
    size_t count;
    struct ph_gone_child {
        const char *id;
        enum ph_gone gone;
        const char *node; /* one of `nodes`, or NULL */
    } children[PH_INQUIRY_IDS];
    char nodes[PH_MEMBERS_MAX][PH_NAME_MAX + 1];
};

/* Asks each other node once, and fills in `gone` and `node` of the children. */
void ph_gone_ask(struct ph_session *, const struct ph_hub *, struct ph_gone_question *);

/* Prints what becomes of the child, and why. */
void ph_gone_say(struct ph_session *, const struct ph_gone_child *);

/* Stops the children in one request, so that each ends before those that it needs. No node
 * remembers them: `start all` would start them again. Takes over `ids`. `refused`: the hub has not
 * taken the request, as under a lock that discards; that is printed. */
PH_MUST_CHECK int ph_gone_stop(struct ph_session *, struct ph_hub *, struct ph_ids *ids,
                               bool *refused);

#endif
