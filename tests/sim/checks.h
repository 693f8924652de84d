/*
 * The oracle: it sees all nodes at once and knows what was commit_point.
 *
 * After every step of a hub it looks at what that step may have changed, with costs that do not
 * grow with the run: the rows and intents of the few ids, the lease, the instances. Every few steps
 * it counts everything anew.
 *
 *   checks.c  leases, epochs, intents, promises             logs.c     copies of logs
 *   groups.c  one instance on each side of a split          mail.c     messages
 *   recount.c counters and lists against a naive look       states.c   states and ages
 *   healthy.c what runs goes on                             reasons.c  why a child may move
 */
#ifndef PH_TESTS_SIM_CHECKS_H
#define PH_TESTS_SIM_CHECKS_H

#include "tests/sim/children.h"
#include "tests/sim/sim.h"

struct sim_oracle *sim_oracle_create(void);
void sim_oracle_destroy(struct sim_oracle *);

void sim_check_hub_begins(struct sim_hub *);
void sim_check_hub_joins(struct sim_hub *); /* again, after it has left */
/* The hub's process dies; it is still whole. */
void sim_check_hub_ends(struct sim_hub *);
void sim_check_step(struct sim_hub *);
void sim_check_start(struct sim_instance *);
void sim_check_age(const struct sim_instance *); /* it has come up */
/* It has ended and left its state, which another one is to begin with. */
void sim_check_saved(const struct sim_instance *);
/* A state comes to a node that is to begin with it: it is what its last instance left. */
void sim_check_loaded(const struct sim_hub *, unsigned id, const struct ph_text *state);
/* It ends, or has ended, and is not saved. */
void sim_check_unsaved(const struct sim_instance *);
/* That state is in use, or gone with an instance. */
void sim_check_spent(const struct sim_instance *);
/* An instance has joined a state that another one had saved. */
void sim_check_joined(const struct sim_instance *, const char *state);
/* The hub has put a state into its conflict store; `text` begins with its number. */
void sim_check_conflict(struct sim_hub *, const char *id, const char *text);
/* A child has arrived by a move. */
void sim_check_came(struct sim_hub *, const char *id);
/* An instance is gone that gave way to another one; `text` says what became of its state. */
void sim_check_gave_way(struct sim_hub *, const char *id, const char *text);
/* A session between two nodes is over, in the eyes of one of them, or a hub is lost: that may cost
 * messages. */
void sim_check_losses(struct sim *);
/* A hub ends in order. In most quiet worlds that costs no message: see mail.c. */
void sim_check_goodbye(struct sim *);
/* Nobody is cut off, slow or paused. */
bool sim_is_quiet(const struct sim *);
/* Its hub ends it, not for a move. */
void sim_check_ended(const struct sim_instance *);
/* It is to be saved: it holds still, for a move or for another instance. */
void sim_check_held(const struct sim_instance *);
void sim_check_begun(struct sim *, unsigned id);   /* a hub carries a start or restart out */
void sim_check_learned(struct sim *, unsigned id); /* it hears of another spec for its child */
void sim_check_options(struct sim *); /* they have changed, which is a reason to move */
/* The stream from that node to another stands still until then. */
void sim_check_clog(const struct sim_node *, unsigned to, uint64_t until_us);
/* The hub stops all it has, for that reason. */
void sim_check_fence(const struct sim_hub *, const char *why);
/* Every 100 ms of the world. */
void sim_check_groups(struct sim *);
/* A message is sent, handled by an instance; a call is answered. */
void sim_check_sent(struct sim_hub *, unsigned id, uint64_t number);
void sim_check_answered(struct sim_hub *, uint64_t number, int code);
/* One that has to be handled, or 0. */
uint64_t sim_mail_missing(const struct sim *);
void sim_check_message(struct sim *, const struct sim_instance *, uint64_t number);

/* The version of an id that the hub has; 0: none. */
struct ph_version sim_version_of(const struct sim_hub *, unsigned id);

/* Where the oracle stands in the list of what was written. */
uint64_t sim_oracle_mark(const struct sim *);
struct sim_request;
/* A request for an id begins: notes what its hub knows. */
void sim_check_request(struct sim_request *);
/* … to change it. */
void sim_check_asked(struct sim_request *);
/* One for several children begins, or is answered. */
void sim_check_many(const struct sim_request *);
/* A start or stop is answered: what it wrote is commit_point now. */
void sim_check_acknowledged(const struct sim_request *);
/* A start is answered with success: what it asked for ran. */
void sim_check_started(const struct sim_request *);
/* A stop is answered: what its hub knew of is stopped. */
void sim_check_stopped(const struct sim_request *);
void sim_check_refused(const struct sim_request *, int code, const char *why);
/* A hub gives way to another instance of a child; `text` says on which node. */
void sim_check_duplicate(struct sim_hub *, const char *id, const char *text);
/* Only the core is left, or a disk is lost: what nobody else has is lost. */
void sim_check_lost(struct sim *);
/* In the end: is every promise kept? Fails the run if not. */
void sim_check_promises(struct sim *);

#endif
