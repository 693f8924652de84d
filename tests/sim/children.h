/*
 * Fake children: instances that start after a while or not at all, crash, hang, save and load a
 * counter, and handle messages. The exec port and the kinds of every simulated hub.
 *
 * An instance *acts* from its start until it has ended, or was told to die: an instance that hangs
 * after the kill does nothing any more. Instances like OS processes go on while their node is
 * paused, those like modules do not.
 */
#ifndef PH_TESTS_SIM_CHILDREN_H
#define PH_TESTS_SIM_CHILDREN_H

#include "tests/sim/sim.h"

struct sim_instance {
    struct sim_instance *next;
    struct sim_hub *hub;
    struct sim_node *node;
    uint64_t life; /* of the node */
    struct ph_child *child;
    uint32_t instance;
    unsigned id;
    uint64_t epoch, started_us, ended_us;
    uint64_t born, born_us; /* epoch and time of the first one whose work it has */
    struct ph_spec *spec;   /* as it was asked for; referenced */
    struct ph_spec *former; /* what it had until an edit at `edited_us`; referenced, or NULL */
    uint64_t edited_us;
    uint64_t counter;
    uint64_t turn;  /* of a job with `every=`: the time that it runs for */
    bool completed; /* a job that has ended well, by itself */
    bool up, stopping, saving, killed, ended, like_process;
    bool by_move;  /* it began on the target of a move */
    uint64_t move; /* of a service: number of the move that began while it ran, and ends it */
    bool standby;
    bool replica; /* until it is promoted; for the checks it stands by, also if it is active */
    bool works;   /* it began as an active replica */
    bool loaded;  /* it began with what another one had saved, … */
    const struct sim_instance *from;        /* … which is that one */
    struct sim_instance *author;            /* the same, also if that state was streamed */
    const struct sim_instance *forerunner;  /* the same, also without a state */
    bool asked;                             /* operators have just asked for it */
    bool stored;                            /* what it saved is, or was, in a conflict store */
    const struct sim_instance *joined_into; /* … is in that one's state, since its last merge */
    bool resumed;                           /* … was loaded on its own node since then */
    bool copy_joined;                       /* a state that it has streamed was merged */
};

/* The module of children that some nodes cannot run. */
#define SIM_INSTALLED "installed"

extern const struct ph_kind sim_kind;
extern const struct ph_exec_port sim_exec_port; /* its context is the hub */

const struct ph_kind *sim_kind_of(const struct ph_spec *);
/* The instance that has saved that state, which says so. */
struct sim_instance *sim_saver_of(struct sim *, unsigned id, const char *state);
/* Was that state streamed to replicas, while its instance went on? */
bool sim_is_streamed(const char *state);
/* The number of an id, or SIM_IDS_MAX. */
unsigned sim_id_of(const char *id);
void sim_id_name(unsigned id, char name[16]);
/* Which nodes lack what which children need. */
void sim_draw_unable(struct sim *);
bool sim_is_able(const struct sim_node *, unsigned id);
void sim_look(void *hub, struct ph_spec *, const char *id, uint64_t number); /* of the exec port */
/* Does it act, under its node's lease? */
bool sim_acts(const struct sim_instance *);
/* It must not have ended. */
void sim_child_crash(struct sim_instance *, int signal);
/* Those of a node that has crashed are gone with it. */
void sim_children_end(struct sim_hub *);

#endif
