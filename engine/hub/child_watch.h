/*
 * The functions by which the cluster half of a hub follows the local children. The supervisor calls
 * them in the step in which something happens. A hub without a cluster has them, too, but its
 * children have no entry, and then they do nothing.
 */
#ifndef PH_ENGINE_HUB_CHILD_WATCH_H
#define PH_ENGINE_HUB_CHILD_WATCH_H

#include "engine/hub/hub.h"

/* A member of the cluster that waits for the outcome of a request. */
struct ph_asker {
    uint16_t member;
    uint64_t token; /* the member's number for the request */
};

/* May an instance of a child begin on this node, by its placement rules? */
enum ph_fitting { PH_FITS_HERE, PH_FITS_ELSEWHERE, PH_FITS_NOWHERE };

struct ph_child_watch {
    void (*changed)(struct ph_hub *, struct ph_child *); /* its state has changed */
    /* The requests that wait for the child are answered next, and must find its present state. */
    void (*settles)(struct ph_hub *, struct ph_child *);
    void (*outcome)(struct ph_hub *, struct ph_asker, const struct ph_child *, enum ph_outcome,
                    int code, const char *text);
    void (*up)(struct ph_hub *, struct ph_child *);
    /* In a hub with replicas, before `up`: may take the starts that wait (ph_super_take_start). */
    void (*awaits_replicas)(struct ph_hub *, struct ph_child *);
    /* It may not start yet (after.h, repeat.h). That is fine for whoever waits for its start. */
    void (*waits)(struct ph_hub *, struct ph_child *);
    /* Unless it fits here, `why` says what it waits for. */
    enum ph_fitting (*fitting)(struct ph_hub *, const struct ph_child *, struct ph_text *why);
    /* It fits nowhere, and that fails its start. */
    void (*homeless)(struct ph_hub *, struct ph_child *, const char *why);
    /* Its next instance gets the state that the last one could not load. */
    void (*reloads)(struct ph_child *);
    /* The list of children that are remembered has changed (past.h). */
    void (*remembers)(struct ph_hub *);
    /* The mark of a job with `every=` (repeat.h) as the cluster knows it, 0: none; it has changed.
     */
    uint64_t (*mark)(struct ph_hub *, const struct ph_child *);
    void (*marked)(struct ph_hub *, const struct ph_child *, uint64_t mark);
    /* Has this node stood still, and has yet to learn whether another one has run that job? */
    bool (*mark_may_be_stale)(const struct ph_hub *, const struct ph_child *);
    /* Of a hub with a cluster: see ph_after_find. / Has any spec of the hub named an order? */
    const struct ph_spec *(*wanted)(struct ph_hub *, const char *id, size_t length,
                                    enum ph_state *);
    bool (*orders)(const struct ph_hub *);
    /* Of a hub with a cluster: see ph_after_ended. By the hash of the id. */
    void (*note_end)(struct ph_hub *, uint64_t hash, bool failed);
    bool (*has_failed)(struct ph_hub *, uint64_t hash);
    /* Its first instance never ran, and it is about to be retired. */
    void (*failed_start)(struct ph_hub *, struct ph_child *, int code, const char *why);
    /* An instance has ended by itself. Its successor may be given a state. */
    void (*crashed)(struct ph_hub *, struct ph_child *);
    /* An instance could not load its state, so the child is about to be handed on. True: another
     * node gets a try with the state that `crashed` brings back. */
    bool (*passes_state_on)(struct ph_hub *, const struct ph_child *);
    /* It has ended by itself, is not restarted, and is about to be removed. */
    void (*ended)(struct ph_hub *, struct ph_child *, const char *why);
    /* It is being removed. Returns true if the cluster half releases it later. */
    bool (*gone)(struct ph_hub *, struct ph_child *);

    /* For a child that is being moved: its save, or its end, may take that long; it has ended, with
     * that state; it continues, and that is a copy of its state; it could not be saved and
     * continues. */
    void (*ending)(struct ph_hub *, struct ph_child *, uint64_t within_ms);
    void (*saved)(struct ph_hub *, struct ph_child *, struct ph_text *state,
                  struct ph_block_hashes *);
    void (*copied)(struct ph_hub *, struct ph_child *, struct ph_text *state);
    void (*not_saved)(struct ph_hub *, struct ph_child *, const char *why);
    void (*deferred)(struct ph_hub *, struct ph_child *, const char *why); /* it puts it off */
    void (*crowded)(struct ph_hub *, struct ph_child *); /* there is no room for its state yet */
    /* Has its move been called off, and waits only for the answer of the instance? */
    bool (*saves_in_vain)(const struct ph_child *);
    /* Before `saved`: an instance that was asked for its state has ended without an answer. */
    void (*unsaved)(struct ph_hub *, struct ph_child *, bool killed);

    /* Is it being moved to this node, while the other node still has its state? */
    bool (*arrives)(const struct ph_child *);
    /* Does it arrive from a node where it ran, so that it does not wait for other children? */
    bool (*has_waited)(const struct ph_child *);
    /* Does it arrive for its first instance, from a node that has only created it? */
    bool (*is_placed)(const struct ph_child *);
    /* A child that was moved here could not start. Usually it goes back (false). But if its source
     * leaves and no node can run it, the move ends here, and the state waits for the next instance
     * (true). If the state or the child would be lost so, it goes back to a source that may call
     * its leave off. `unused`: the instance has given its state back. */
    bool (*stays)(struct ph_hub *, const struct ph_child *, bool unused);
    /* An instance could not start. Was it the first one of the child on any node? */
    bool (*never_ran)(struct ph_hub *, const struct ph_child *);
    /* It may have run, and a node is missing that might still run it. */
    bool (*may_run_elsewhere)(struct ph_hub *, const struct ph_child *);
    /* An instance has ended in this way after this time. Returns true if this node cannot run the
     * child and another one may: then it waits here until it has been moved. */
    bool (*hands_on)(struct ph_hub *, struct ph_child *, struct ph_exit *, uint64_t life_ms);
    /* This node gives it up, which is to be tried again (`retry=`). True: another node has not yet,
     * so it waits here until it has been moved there. */
    bool (*gives_up)(struct ph_hub *, struct ph_child *, const char *why);
};

#endif
