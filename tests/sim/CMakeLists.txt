# prochub-sim. rcu.c takes the place of engine/base/rcu.c: the linker finds it first.
add_executable(prochub-sim
  ../lib/ballast.c
  alter.c
  bounds.c
  breaks.c
  checks.c
  children.c
  config.c
  costs.c
  disks.c
  ../lib/fakedisk.c
  faults.c
  groups.c
  handover.c
  healthy.c
  keeper.c
  leaves.c
  logs.c
  mail.c
  main.c
  network.c
  operators.c
  rcu.c
  reasons.c
  recount.c
  recovery.c
  report.c
  second_look.c
  services.c
  settle.c
  states.c
  strategies.c
  strike.c
  unable.c
  workload.c
  world.c
)
# second_look.c stands between the engine and its routine.c.
set(routine ${PROJECT_SOURCE_DIR}/engine/cluster/routine.c)
target_sources(prochub-sim PRIVATE ${routine})
set_source_files_properties(${routine} PROPERTIES COMPILE_DEFINITIONS
  "ph_routine_touch=sim_real_touch;ph_routine_reconcile=sim_real_reconcile")
# world.c may put the end of a step off: see `tick_us` in sim.h.
set(machine ${PROJECT_SOURCE_DIR}/engine/node/machine.c)
target_sources(prochub-sim PRIVATE ${machine})
set_source_files_properties(${machine} PROPERTIES COMPILE_DEFINITIONS ph_cluster_end_step=sim_end_step)
target_link_libraries(prochub-sim PRIVATE ph_mesh ph_engine m)
if(PH_SANITIZE STREQUAL "thread") # it has one thread, and no test there runs it
  set_target_properties(prochub-sim PROPERTIES EXCLUDE_FROM_ALL TRUE)
endif()
