/* The slices of a hub's jobs (engine/hub/job.h). Only for the hub's actor. */
#ifndef PH_ENGINE_NODE_JOBS_H
#define PH_ENGINE_NODE_JOBS_H

#include <stdbool.h>

struct ph_hub;
struct ph_event;

void ph_hub_on_start(struct ph_hub *, struct ph_event *);
void ph_hub_on_target(struct ph_hub *, struct ph_event *); /* stop, restart, signal */
bool ph_hub_jobs_runnable(const struct ph_hub *);
void ph_hub_jobs_run(struct ph_hub *); /* one slice of the next job */
void ph_hub_jobs_end(struct ph_hub *); /* at the end of a step: completes the jobs that are done */
void ph_hub_stop_all(struct ph_hub *);
void ph_hub_jobs_fini(struct ph_hub *);

bool ph_hub_jobs_active(const struct ph_hub *);

#endif
