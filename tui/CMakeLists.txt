add_library(ph_tui STATIC
  console/connection.c
  console/consent.c
  console/console.c
  console/plain.c
  console/runner.c
  console/screen.c
  console/screen_overlay.c
  console/source.c
  terminal/burst.c
  terminal/cell.c
  terminal/line.c
  terminal/term.c
  terminal/theme.c
  view/data.c
  view/json.c
  view/keys.c
  view/model.c
  view/page.c
  view/page_children.c
  view/page_events.c
  view/page_moves.c
  view/page_nodes.c
  view/page_overview.c
  view/page_rows.c
  view/pages.c
)
target_link_libraries(ph_tui PUBLIC ph_ipc PRIVATE PkgConfig::NCURSES)

add_executable(prochub
  program/allocator.c
  program/bench_plot.c
  program/bench_report.c
  program/completion.c
  program/config_run.c
  program/keygen.c
  program/main.c
  program/node_log.c
  program/options.c
  program/output.c
  program/program.c
  program/reloads.c
  program/service.c
  program/setup.c
  program/signals.c
  program/state.c
  program/usage.c
  program/verb.c
)
target_link_libraries(prochub PRIVATE ph_tui ph_ipc ph_bench m)
if(PH_SANITIZE STREQUAL "") # see docs/decisions/0009-jemalloc.md; sanitizers bring their own
  target_link_libraries(prochub PRIVATE PkgConfig::JEMALLOC)
endif()
# Modules in shared objects call what prochub.h declares.
set_target_properties(prochub PROPERTIES ENABLE_EXPORTS ON)
add_dependencies(prochub prochub-keeper)
