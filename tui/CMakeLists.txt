add_library(ph_tui STATIC
  console/complete.c
  console/connection.c
  console/consent.c
  console/console.c
  console/errands.c
  console/keymap.c
  console/plain.c
  console/question.c
  console/runner.c
  console/screen.c
  console/screen_act.c
  console/screen_draw.c
  console/screen_overlay.c
  console/screen_run.c
  console/source.c
  console/undo.c
  terminal/burst.c
  terminal/cell.c
  terminal/line.c
  terminal/term.c
  terminal/theme.c
  view/alerts.c
  view/data.c
  view/graph.c
  view/human.c
  view/json.c
  view/keys.c
  view/list.c
  view/model.c
  view/page.c
  view/page_children.c
  view/page_events.c
  view/page_hooks.c
  view/page_logs.c
  view/page_moves.c
  view/page_nodes.c
  view/page_overview.c
  view/pages.c
  view/preview.c
  view/stream.c
  view/table.c
  view/tags.c
  view/want.c
)
target_link_libraries(ph_tui PUBLIC ph_ipc PRIVATE PkgConfig::NCURSES)

add_executable(prochub
  program/allocator.c
  program/bench_plot.c
  program/bench_report.c
  program/completion.c
  program/config_run.c
  program/demo.c
  program/keygen.c
  program/main.c
  program/node_log.c
  program/options.c
  program/output.c
  program/predecessor.c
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
  # With link-time optimization the linker sees the calls of malloc too late, and would drop it.
  target_link_options(prochub PRIVATE LINKER:--no-as-needed)
endif()
if(PH_SANITIZE STREQUAL "address")
  # Else each start relocates 240,000 pointers of the sanitizers' tables.
  target_link_options(prochub PRIVATE -no-pie)
else()
  # Link-time optimization then drops the detours that the objects have for the shared library.
  target_link_options(prochub PRIVATE -fPIE -pie)
endif()
# Modules in shared objects call what prochub.h declares.
set_target_properties(prochub PROPERTIES ENABLE_EXPORTS ON)
add_dependencies(prochub prochub-keeper)
