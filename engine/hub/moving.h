/*
 * The supervisor's transitions into and out of the state `moving`. Only for supervisor.c, whose
 * table names them. The state has two halves: first the instance is being saved, then it has ended
 * and the other node decides.
 */
#ifndef PH_ENGINE_HUB_MOVING_H
#define PH_ENGINE_HUB_MOVING_H

#include "engine/hub/supervisor_inside.h"

/* Has the instance of a child that is being moved not ended yet? */
static inline bool ph_moving_is_saving(const struct ph_child *child)
{
    return child->supervision && child->supervision->saving;
}

/* The move begins. */
void ph_moving_from_running(struct ph_hub *, struct ph_child *, struct ph_super_call *);
void ph_moving_from_starting(struct ph_hub *, struct ph_child *, struct ph_super_call *);
void ph_moving_from_idle(struct ph_hub *, struct ph_child *, struct ph_super_call *);

/* Reports of the instance that is being saved, and its deadline. One that is stopping may ask for
 * time in the same way. */
void ph_moving_up(struct ph_hub *, struct ph_child *, struct ph_super_call *);
void ph_moving_ending(struct ph_hub *, struct ph_child *, struct ph_super_call *);
void ph_moving_asks_time(struct ph_hub *, struct ph_child *, struct ph_super_call *);
void ph_moving_deadline(struct ph_hub *, struct ph_child *, struct ph_super_call *);
void ph_moving_down(struct ph_hub *, struct ph_child *, struct ph_super_call *);

/* A user asks for the stop. */
void ph_moving_stop(struct ph_hub *, struct ph_child *, struct ph_super_call *);

/* The move ends: the child is removed, or goes on here. */
void ph_moving_moved(struct ph_hub *, struct ph_child *, struct ph_super_call *);
void ph_moving_return(struct ph_hub *, struct ph_child *, struct ph_super_call *);

/* On the target: the standby instance gets the state. */
void ph_moving_activate(struct ph_hub *, struct ph_child *, struct ph_super_call *);

#endif
