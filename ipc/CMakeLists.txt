# The protocol of the links, without what carries it: for prochub and the simulator.
add_library(ph_mesh STATIC
  link/mesh.c
  link/mesh_hello.c
  link/mesh_links.c
  link/mesh_queue.c
  link/mesh_stream.c
  link/named_host.c
  link/wire.c
)
target_link_libraries(ph_mesh PUBLIC ph_engine)

add_library(ph_ipc STATIC
  api/caller_sink.c
  api/frontend.c
  api/lists.c
  api/metrics.c
  api/metrics_server.c
  api/mhd.c
  api/shell.c
  api/watch.c
  command/changes.c
  command/child_row.c
  command/client.c
  command/command.c
  command/command_activity.c
  command/command_check.c
  command/command_child.c
  command/command_children.c
  command/command_cluster.c
  command/command_configuration.c
  command/command_conflict.c
  command/command_ended.c
  command/command_events.c
  command/command_flow.c
  command/command_gate.c
  command/command_help.c
  command/command_hooks.c
  command/command_hub.c
  command/command_keys.c
  command/command_link.c
  command/command_list.c
  command/command_logs.c
  command/command_move.c
  command/command_node.c
  command/command_read.c
  command/command_recall.c
  command/command_remote.c
  command/command_report.c
  command/command_result.c
  command/command_rewind.c
  command/command_say.c
  command/command_tail.c
  command/command_timeline.c
  command/command_top.c
  command/command_wait.c
  command/condition.c
  command/config_sink.c
  command/configuration.c
  command/configuration_hubs.c
  command/configuration_save.c
  command/configure.c
  command/dropped_lines.c
  command/each.c
  command/gap.c
  command/gather.c
  command/gone.c
  command/handlers.c
  command/hub_lines.c
  command/inquiry.c
  command/include.c
  command/instance_list.c
  command/key_list.c
  command/lasting_lines.c
  command/line_file.c
  command/line_hooks.c
  command/line_starts.c
  command/log_colours.c
  command/log_feeds.c
  command/log_follow.c
  command/log_lines.c
  command/log_marks.c
  command/log_reader.c
  command/log_trail.c
  command/matched_files.c
  command/meeting.c
  command/natural.c
  command/new_ids.c
  command/node_list.c
  command/path_word.c
  command/pick.c
  command/plan.c
  command/move_wait.c
  command/rewind.c
  command/run.c
  command/session.c
  command/settings.c
  command/slips.c
  command/starting.c
  command/subject.c
  command/subject_fields.c
  command/target.c
  command/top_fields.c
  command/top_groups.c
  command/unchanged.c
  command/unwaited.c
  command/wait_pause.c
  control/control.c
  control/control_access.c
  control/control_client.c
  control/control_find.c
  control/control_socket.c
  control/frame.c
  control/remote.c
  control/remote_serve.c
  language/characters.c
  language/encoding.c
  language/expr.c
  language/expr_eval.c
  language/expr_lex.c
  language/home.c
  language/lex.c
  language/moment.c
  language/script.c
  language/target_word.c
  language/variables.c
  link/discovery.c
  link/keys.c
  link/keys_files.c
  link/keys_share.c
  link/link_abort.c
  link/link_channels.c
  link/link_curve.c
  link/link_guard.c
  link/link_listen.c
  link/link_socket.c
  link/link_zmq.c
  link/link_errors.c
  link/link_notes.c
  link/link_probe.c
  link/links.c
  link/links_port.c
  link/lookups.c
  output/form_json.c
  output/form_table.c
  output/json_list.c
  output/row.c
)
target_link_libraries(ph_ipc PUBLIC ph_mesh ph_engine PRIVATE PkgConfig::ZMQ PkgConfig::SODIUM)
target_include_directories(ph_ipc SYSTEM PRIVATE ${MICROHTTPD_INCLUDEDIR}) # see api/mhd.h

# libprochub: the objects that the program has, with only the names of prochub.h. It is never
# unloaded, because liburcu's thread may still have callbacks into it.
set(exports ${CMAKE_CURRENT_SOURCE_DIR}/api/libprochub.map)
add_library(libprochub SHARED
  $<TARGET_OBJECTS:ph_engine> $<TARGET_OBJECTS:ph_mesh> $<TARGET_OBJECTS:ph_ipc>)
target_link_libraries(libprochub PRIVATE ph_ipc)
target_link_options(libprochub PRIVATE
  LINKER:--version-script=${exports},--no-undefined-version,-Bsymbolic-functions,-z,nodelete)
set_target_properties(libprochub PROPERTIES
  OUTPUT_NAME prochub EXPORT_NAME prochub VERSION ${PROJECT_VERSION} SOVERSION 0
  LINK_DEPENDS ${exports} LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# Users get one header. Here each part stands in the layer that implements it.
set(parts engine/prochub.h engine/strategies.h ipc/prochub.h)
list(TRANSFORM parts PREPEND ${PROJECT_SOURCE_DIR}/)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${parts})
file(READ ${PROJECT_SOURCE_DIR}/engine/strategies.h strategies)
string(REGEX MATCH "/[*] ---- Strategies.*};" strategies "${strategies}")
file(READ ${PROJECT_SOURCE_DIR}/engine/prochub.h first)
file(READ ${PROJECT_SOURCE_DIR}/ipc/prochub.h second)
string(FIND "${first}" "#ifdef __cplusplus" first_end REVERSE)
string(FIND "${second}" "/* ---- " second_begin)
string(SUBSTRING "${first}" 0 ${first_end} first)
string(SUBSTRING "${second}" ${second_begin} -1 second)
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/include/prochub.h
  CONTENT "@first@@strategies@\n\n@second@" @ONLY)
target_include_directories(libprochub INTERFACE
  $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
