pkg_check_modules(CMOCKA REQUIRED IMPORTED_TARGET cmocka)

# What the sanitizers are told, for every test of this directory.
set(PH_TEST_TOOLS ${PROJECT_SOURCE_DIR}/tests/tools)
set(PH_TEST_ENVIRONMENT PH_BUILD_DIR=${PROJECT_BINARY_DIR} PH_SOURCE_DIR=${PROJECT_SOURCE_DIR})
if(PH_SANITIZE STREQUAL "address")
  list(APPEND PH_TEST_ENVIRONMENT
    ASAN_OPTIONS=detect_stack_use_after_return=1:strict_string_checks=1
    LSAN_OPTIONS=suppressions=${PH_TEST_TOOLS}/lsan.supp:print_suppressions=0
    UBSAN_OPTIONS=print_stacktrace=1)
elseif(PH_SANITIZE STREQUAL "thread")
  # At its end a program waits for races of its other threads: 1 s by default, hundreds of times.
  list(APPEND PH_TEST_ENVIRONMENT
    TSAN_OPTIONS=suppressions=${PH_TEST_TOOLS}/tsan.supp:second_deadlock_stack=1:atexit_sleep_ms=50)
endif()

# Tests with a single thread, in which ThreadSanitizer has nothing to find: it does not run them.
# lib/one_thread.c ends one that starts a thread after all.
set(PH_ONE_THREAD
  unit/block_hashes unit/command_read unit/conflicts unit/each unit/error unit/expr unit/frame
  unit/gate unit/grid unit/hub_options unit/ids unit/json unit/keys unit/line unit/log_lines
  unit/logring unit/mesh unit/mesh_hostile unit/pack unit/paste unit/prng unit/rendezvous unit/row
  unit/script unit/settings unit/spec unit/spec_pack unit/text unit/view unit/views unit/wheel
  cluster/handover cluster/leaving cluster/quorum cluster/titles)

# ph_test_command(KIND NAME COMMAND...): the test KIND/NAME, run in a fresh directory of its own with
# PH_BUILD_DIR (the programs) and PH_SOURCE_DIR (the tree) in its environment.
function(ph_test_command kind name)
  add_test(NAME ${kind}/${name}
    COMMAND ${PH_TEST_TOOLS}/in_dir.sh ${PROJECT_BINARY_DIR}/tests/run/${kind}-${name} ${ARGN})
  set_tests_properties(${kind}/${name} PROPERTIES
    LABELS ${kind} TIMEOUT 600 ENVIRONMENT "${PH_TEST_ENVIRONMENT}")
endfunction()

# ph_test(KIND NAME [LIBRARIES...]): tests/KIND/test_NAME.c becomes the test KIND/NAME.
function(ph_test kind name)
  add_executable(test_${kind}_${name} ${kind}/test_${name}.c)
  target_link_libraries(test_${kind}_${name} PRIVATE ${ARGN} PkgConfig::CMOCKA)
  set_target_properties(test_${kind}_${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  if(${kind}/${name} IN_LIST PH_ONE_THREAD)
    target_sources(test_${kind}_${name} PRIVATE lib/one_thread.c)
    if(PH_SANITIZE STREQUAL "thread")
      set_target_properties(test_${kind}_${name} PROPERTIES EXCLUDE_FROM_ALL TRUE)
      return()
    endif()
  endif()
  ph_test_command(${kind} ${name} $<TARGET_FILE:test_${kind}_${name}>)
endfunction()

# The tree itself: how it is formatted, layered and sized. Once, not under every sanitizer.
if(PH_SANITIZE STREQUAL "")
  ph_test_command(tidy tree ${PH_TEST_TOOLS}/tidy.sh ${PROJECT_BINARY_DIR})
  ph_test_command(tidy selftest ${PH_TEST_TOOLS}/test_tidy.sh)
  ph_test_command(tidy wire_page ${PH_TEST_TOOLS}/wire_page.py ${PROJECT_SOURCE_DIR})
  ph_test_command(tidy clang-tidy ${PH_TEST_TOOLS}/clang_tidy.sh ${PROJECT_BINARY_DIR})
  set_tests_properties(tidy/selftest PROPERTIES TIMEOUT 300) # a tree for each rule
  set_tests_properties(tidy/clang-tidy PROPERTIES PROCESSORS 2 TIMEOUT 600)
endif()

# The console.
ph_test(unit activity ph_ipc)
ph_test(unit grid ph_tui)
ph_test(unit json ph_tui)
ph_test(unit paste ph_tui)
add_library(ph_test_canned STATIC lib/canned.c)
target_link_libraries(ph_test_canned PUBLIC ph_ipc PkgConfig::CMOCKA)
ph_test(unit views ph_tui ph_test_canned)
pkg_check_modules(VTERM REQUIRED IMPORTED_TARGET vterm)
add_library(ph_test_vt STATIC lib/vt.c)
target_link_libraries(ph_test_vt PUBLIC ph_engine PkgConfig::CMOCKA PkgConfig::VTERM util)
ph_test(e2e console ph_test_vt)
add_dependencies(test_e2e_console prochub prochub-keeper)
ph_test(e2e screens ph_test_vt ph_test_canned)
add_dependencies(test_e2e_screens prochub prochub-keeper)
ph_test(e2e stories ph_test_vt ph_test_canned)
add_dependencies(test_e2e_stories prochub prochub-keeper)

ph_test(unit birth ph_engine)
ph_test(unit error ph_engine)
ph_test(unit fifo ph_engine)
ph_test(torture rcu ph_engine)
ph_test(torture slab ph_engine)
ph_test(torture table ph_engine)
ph_test(unit block_hashes ph_engine)
ph_test(unit blocking ph_engine)
ph_test(unit text ph_engine)
ph_test(unit spec ph_engine)
ph_test(unit ids ph_engine)

# Tests of the command language have a table of their own; as objects it comes before the real one.
add_library(ph_test_lang OBJECT lib/lang_fake.c)
target_link_libraries(ph_test_lang PUBLIC ph_ipc PkgConfig::CMOCKA)
ph_test(unit command_read ph_test_lang)
ph_test(unit expr ph_test_lang)
ph_test(unit each ph_ipc)
ph_test(unit row ph_ipc)
ph_test(unit run ph_test_lang)
ph_test(unit script ph_test_lang)
ph_test(unit settings ph_ipc)
ph_test(unit hub_options ph_engine)

# Targets and the control socket, on a real node.
ph_test(unit control ph_ipc)
ph_test(unit frame ph_ipc)
ph_test(unit log_lines ph_ipc)
ph_test(unit subject ph_ipc)
ph_test(unit target ph_ipc)

pkg_check_modules(MSGPACK REQUIRED IMPORTED_TARGET msgpack)
ph_test(unit pack ph_engine PkgConfig::MSGPACK)
ph_test(unit prng ph_engine)
ph_test(unit conflicts ph_engine)
ph_test(unit directory ph_engine)
ph_test(unit directory_log ph_engine)
ph_test(unit directory_memory ph_engine)
ph_test(unit members ph_engine)
ph_test(unit spec_pack ph_engine)
ph_test(torture directory ph_engine)
ph_test(unit rendezvous ph_engine)
ph_test(unit view ph_engine)
ph_test(unit wheel ph_engine)
ph_test(unit gate ph_engine)
ph_test(unit host_link ph_engine)
ph_test(unit history ph_engine)
ph_test(unit timer ph_engine)
ph_test(unit waiter ph_engine)
ph_test(torture history ph_engine)
ph_test(torture timer ph_engine)
ph_test(torture queue ph_engine)
ph_test(torture pool ph_engine)
ph_test(unit line ph_engine)
ph_test(unit look ph_engine)
ph_test(unit schedule ph_engine)
ph_test(unit logring ph_engine)
ph_test(contract child_protocol ph_engine)
ph_test(contract journal ph_engine)

# Contract tests of OS processes drive the real keeper.
add_library(ph_test_place STATIC lib/dead_mount.c lib/place.c)
target_link_libraries(ph_test_place PUBLIC ph_engine PkgConfig::CMOCKA)
target_compile_definitions(ph_test_place PUBLIC PH_KEEPER_PATH="$<TARGET_FILE:prochub-keeper>")
add_dependencies(ph_test_place prochub-keeper)
ph_test(contract check ph_test_place)
ph_test(contract dead_mount ph_test_place)
ph_test(contract monitor ph_test_place)
ph_test(contract process_fds ph_test_place)
ph_test(contract log_file ph_test_place)
ph_test(contract process_settings ph_test_place)
ph_test(contract process_systemd ph_test_place)
ph_test(contract process_tree ph_test_place)

# The program itself, from outside.
function(ph_e2e name)
  ph_test_command(e2e ${name} ${PROJECT_SOURCE_DIR}/tests/e2e/test_${name}.sh)
endfunction()
ph_e2e(cluster)
ph_e2e(descriptors)
ph_e2e(diff)
ph_e2e(follow)
ph_e2e(gate)
ph_e2e(health)
ph_e2e(hooks)
ph_e2e(lease)
ph_e2e(listen)
ph_e2e(memory)
ph_e2e(logs)
ph_e2e(whole_hub)
ph_e2e(no_twice)
ph_e2e(quorum_rules)
ph_e2e(configuration)
ph_e2e(node)
ph_e2e(node_log)
ph_e2e(processes)
ph_e2e(readers)
ph_e2e(repeat)
ph_e2e(runtime_dir)
ph_e2e(script)
ph_e2e(verbs)
ph_e2e(sockets)
ph_e2e(state)
ph_e2e(start)

# The engine's core, on virtual time.
add_library(ph_fakehub STATIC lib/fakehub.c)
target_link_libraries(ph_fakehub PUBLIC ph_engine PkgConfig::CMOCKA)
ph_test(unit after ph_fakehub)
ph_test(unit configured ph_fakehub)
ph_test(unit repeat ph_fakehub)
ph_test(unit retry ph_fakehub)
ph_test(unit super ph_fakehub)
ph_test(unit grace ph_fakehub)
ph_test(unit hub ph_fakehub)
ph_test(unit hub_random ph_fakehub)
ph_test(unit past ph_fakehub)
ph_test(unit hooks ph_fakehub)
ph_test(torture registry ph_engine)
ph_test(torture sched ph_engine)

# Several hubs on virtual time, joined by pipes of the test.
add_library(ph_fakedisk STATIC lib/fakedisk.c)
target_link_libraries(ph_fakedisk PUBLIC ph_engine)
add_library(ph_fakecluster STATIC lib/ballast.c lib/fakecluster.c lib/fakecluster_look.c
  lib/fakecluster_quorum.c)
target_compile_definitions(ph_fakecluster PUBLIC FC_NODES_MAX=5)
target_link_libraries(ph_fakecluster PUBLIC ph_fakehub ph_fakedisk)
ph_test(cluster alter ph_fakecluster)
ph_test(cluster children ph_fakecluster)
ph_test(cluster fit ph_fakecluster)
ph_test(cluster hooks ph_fakecluster)
ph_test(cluster withdraw ph_fakecluster)
ph_test(cluster placement ph_ipc ph_fakecluster)
ph_test(cluster leaving ph_fakecluster)
ph_test(cluster membership ph_fakecluster)
ph_test(cluster needs ph_fakecluster)
ph_test(cluster options ph_fakecluster)
ph_test(cluster merges ph_fakecluster)
ph_test(cluster moves ph_fakecluster)
ph_test(cluster partitions ph_fakecluster)
ph_test(cluster precopy ph_fakecluster)
ph_test(cluster quorum ph_ipc ph_fakecluster)
target_sources(test_cluster_quorum PRIVATE sim/rcu.c)
get_target_property(PH_FAKECLUSTER_SOURCES ph_fakecluster SOURCES)
add_library(ph_fakecluster_large STATIC ${PH_FAKECLUSTER_SOURCES})
target_compile_definitions(ph_fakecluster_large PUBLIC FC_NODES_MAX=10)
target_link_libraries(ph_fakecluster_large PUBLIC ph_fakehub ph_fakedisk)
ph_test(cluster quorum_rules ph_ipc ph_fakecluster_large)
ph_test(cluster titles ph_fakecluster)
target_sources(test_cluster_titles PRIVATE sim/rcu.c)
ph_test(cluster voters ph_fakecluster)
target_sources(test_cluster_voters PRIVATE sim/rcu.c)
target_sources(test_cluster_leaving PRIVATE sim/rcu.c)
ph_test(cluster series ph_fakecluster)
ph_test(cluster sessions ph_fakecluster)
ph_test(cluster takeover ph_fakecluster)
ph_test(cluster versions ph_fakecluster)
target_link_options(test_cluster_versions PRIVATE -Wl,--wrap=ph_spec_key_protocol)
ph_test(cluster hot ph_fakecluster)
ph_test(cluster order ph_fakecluster)
ph_test(cluster remembered ph_fakecluster)
ph_test(cluster repeats ph_fakecluster)
ph_test(cluster rivals ph_fakecluster)
ph_test(cluster locks ph_fakecluster)
ph_test(cluster meeting ph_fakecluster)
ph_test(cluster handover ph_fakecluster)
# Thousands of clusters end, each after some grace periods: one thread needs none.
target_sources(test_cluster_handover PRIVATE sim/rcu.c)
ph_test(cluster journals ph_fakecluster)
ph_test(cluster called_back ph_fakecluster)
ph_test(cluster batches ph_fakecluster)
ph_test(cluster redistribution ph_ipc ph_fakecluster)
ph_test(cluster random ph_fakecluster)

# Real nodes, with modules of the tests' own. A module takes the engine's functions from the program
# that loads it.
set(PH_TEST_MODULES_DIR ${PROJECT_BINARY_DIR}/tests/modules)
function(ph_test_module name source)
  add_library(ph_test_module_${name} MODULE modules/${source}.c)
  target_link_libraries(ph_test_module_${name} PRIVATE ph_flags)
  target_compile_definitions(ph_test_module_${name} PRIVATE ${ARGN})
  set_target_properties(ph_test_module_${name} PROPERTIES
    PREFIX "" OUTPUT_NAME ${name} LIBRARY_OUTPUT_DIRECTORY ${PH_TEST_MODULES_DIR})
  set(PH_TEST_MODULES ${PH_TEST_MODULES} ph_test_module_${name} PARENT_SCOPE)
endfunction()
ph_test_module(probe probe)
ph_test_module(good good)
ph_test_module(note note)
ph_test_module(ledger ledger)
ph_test_module(wrong_abi variant VARIANT_ABI=99)
ph_test_module(wrong_size variant VARIANT_SIZE=8)
ph_test_module(no_symbol variant VARIANT_SYMBOL=another_symbol)
ph_test_module(slash_name variant VARIANT_NAME="a/b")
ph_test_module(no_name variant VARIANT_NAME=0)
ph_test_module(no_init variant VARIANT_INIT=0)
ph_test_module(no_handle variant VARIANT_HANDLE=0)
ph_test_module(named_counter variant VARIANT_NAME="counter")
ph_test_module(other_name variant)
add_library(ph_realnode STATIC lib/realnode.c)
target_link_libraries(ph_realnode PUBLIC ph_engine PkgConfig::CMOCKA)
target_compile_definitions(ph_realnode PUBLIC
  PH_KEEPER_PATH="$<TARGET_FILE:prochub-keeper>" PH_TEST_MODULES_DIR="${PH_TEST_MODULES_DIR}")
add_dependencies(ph_realnode prochub-keeper ${PH_TEST_MODULES})
ph_test(torture batches ph_realnode)
ph_test(torture mailbox ph_realnode)
ph_test(torture forward ph_realnode)
target_sources(test_torture_forward PRIVATE contract/kind_contract.c)
ph_test(unit node ph_realnode)
ph_test(unit remote ph_ipc ph_realnode)
ph_test(contract kind_module ph_realnode)
ph_test(contract module_merges ph_realnode)
ph_test(contract module_moves ph_realnode)
foreach(test kind_module module_merges module_moves)
  target_sources(test_contract_${test} PRIVATE
    contract/kind_contract.c contract/module_diary.c lib/sched_seeded.c)
endforeach()
ph_test(contract kind_process ph_realnode)
# The samples of docs/examples are programs of this test.
add_executable(counter_child ${PROJECT_SOURCE_DIR}/docs/examples/counter_child.c)
target_link_libraries(counter_child PRIVATE ph_flags)
set_target_properties(counter_child PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
ph_test(contract kind_protocol ph_realnode)
target_sources(test_contract_kind_protocol PRIVATE contract/kind_contract.c)
target_compile_definitions(test_contract_kind_protocol PRIVATE
  PH_COUNTER_CHILD="$<TARGET_FILE:counter_child>"
  PH_EXAMPLES_DIR="${PROJECT_SOURCE_DIR}/docs/examples")
add_dependencies(test_contract_kind_protocol counter_child)
ph_test(contract lease ph_test_place ph_realnode)
target_sources(test_contract_kind_process PRIVATE contract/kind_contract.c)
ph_test(contract modules ph_realnode)
set_target_properties(test_contract_modules PROPERTIES ENABLE_EXPORTS ON)

# Every suite of `prochub bench`, as small as it gets. Nothing is held against its figures.
ph_test(unit bench ph_bench)
target_compile_definitions(test_unit_bench PRIVATE
  PH_KEEPER_PATH="$<TARGET_FILE:prochub-keeper>")
add_dependencies(test_unit_bench prochub prochub-keeper)

if(NOT PH_SANITIZE STREQUAL "thread")
  ph_e2e(bench)
endif()

# The instructions of fixed work. Their budgets hold for the compiler and the flags of CI.
if(PH_SANITIZE STREQUAL "" AND CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo" AND
    "${CMAKE_C_COMPILER_ID} ${CMAKE_C_COMPILER_VERSION}" MATCHES "^GNU 12")
  add_executable(fixed_work cost/fixed_work.c sim/rcu.c)
  target_link_libraries(fixed_work PRIVATE ph_fakecluster)
  add_executable(fixed_messages cost/fixed_messages.c)
  target_link_libraries(fixed_messages PRIVATE ph_engine)
  set_target_properties(fixed_work fixed_messages PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  ph_test_command(cost instructions ${CMAKE_CURRENT_SOURCE_DIR}/cost/test_instructions.sh)
  ph_test_command(cost reload ${CMAKE_CURRENT_SOURCE_DIR}/cost/test_reload.sh)
endif()

# The program as its users see it. Under a sanitizer their sizes are divided by PH_SCALE. Those that
# measure times have the machine for themselves.
set(PH_ACCEPT_ENVIRONMENT ${PH_TEST_ENVIRONMENT})
if(NOT PH_SANITIZE STREQUAL "")
  list(APPEND PH_ACCEPT_ENVIRONMENT PH_SCALE=10)
endif()
# ph_scaled(KIND NAME): tests/KIND/test_NAME.sh, which sources tests/lib/accept.sh. The label e2e
# selects all that drive the program from outside, those of tests/accept too.
function(ph_scaled kind name)
  ph_test_command(${kind} ${name} bash ${CMAKE_CURRENT_SOURCE_DIR}/${kind}/test_${name}.sh)
  set(labels e2e ${kind})
  list(REMOVE_DUPLICATES labels)
  set_tests_properties(${kind}/${name} PROPERTIES
    LABELS "${labels}" TIMEOUT 900 ENVIRONMENT "${PH_ACCEPT_ENVIRONMENT}")
endfunction()
ph_scaled(accept services)
ph_scaled(accept stack)
ph_scaled(accept many)
ph_scaled(accept mass_kill)
ph_scaled(accept kill9)
ph_scaled(accept locks)
ph_scaled(accept language)
ph_scaled(accept node)
ph_scaled(accept idle)
ph_scaled(accept noise)
ph_scaled(accept hostile)
ph_scaled(accept blocked)
# Several nodes over libzmq, which does not run under ThreadSanitizer (see below).
if(NOT PH_SANITIZE STREQUAL "thread")
  ph_scaled(accept cluster_grow)
  ph_scaled(accept cluster_anywhere)
  ph_scaled(accept cluster_rolling)
  ph_scaled(accept cluster_stack)
  ph_scaled(accept cluster_hubs)
  ph_scaled(accept hosts)
  ph_scaled(accept host_names)
  ph_scaled(accept host_faults)
  ph_scaled(accept host_nat)
  ph_scaled(accept twenty_hosts)
  set_property(TEST accept/host_faults accept/twenty_hosts APPEND PROPERTY LABELS slow)
  ph_scaled(e2e hub_options)
  ph_scaled(e2e placement)
  ph_scaled(accept cluster_pause)
  ph_scaled(accept cluster_partition)
  ph_scaled(accept cluster_cuts)
  ph_scaled(accept cluster_heal)
  set_property(TEST accept/cluster_heal APPEND PROPERTY ENVIRONMENT
    PH_TEST_MODULES_DIR=${PH_TEST_MODULES_DIR})
  ph_scaled(accept state)
  ph_scaled(accept cluster_bytes)
  ph_scaled(accept cluster_steps)
  ph_scaled(accept cluster_hot)
  ph_scaled(accept cluster_processes)
  ph_scaled(accept cluster_blobs)
  ph_scaled(e2e upgrade)
  # The first run builds the old program, so it begins early.
  set_tests_properties(e2e/upgrade PROPERTIES TIMEOUT 1500 COST 100)
  ph_scaled(e2e cluster_fit)
  ph_scaled(e2e cluster_configuration)
  set_tests_properties(accept/cluster_grow accept/cluster_pause accept/cluster_partition
    accept/cluster_heal accept/cluster_bytes accept/cluster_steps PROPERTIES RUN_SERIAL TRUE)
endif()
set_tests_properties(accept/many accept/idle accept/blocked PROPERTIES RUN_SERIAL TRUE)

# The library as embedders get it, the node as a service, and what is installed.
ph_test(contract abi ph_flags)
ph_test(contract library ph_flags libprochub)
target_compile_definitions(test_contract_library PRIVATE
  PH_KEEPER_PATH="$<TARGET_FILE:prochub-keeper>")
ph_test(contract reference ph_flags libprochub)
ph_test(contract results ph_flags libprochub)
foreach(name reference results)
  target_compile_definitions(test_contract_${name} PRIVATE
    PH_KEEPER_PATH="$<TARGET_FILE:prochub-keeper>")
endforeach()
ph_e2e(service)
ph_e2e(metrics)
if(NOT PH_SANITIZE STREQUAL "thread")
  ph_test(contract library_links ph_flags libprochub)
  target_compile_definitions(test_contract_library_links PRIVATE
    PH_KEEPER_PATH="$<TARGET_FILE:prochub-keeper>")
  ph_test(contract results_links ph_flags libprochub)
  target_compile_definitions(test_contract_results_links PRIVATE
    PH_KEEPER_PATH="$<TARGET_FILE:prochub-keeper>")
  ph_e2e(cluster_metrics)
endif()
ph_e2e(completion)
if(PH_SANITIZE STREQUAL "")
  ph_scaled(accept install)
  ph_scaled(accept package) # fetches a Debian system
  set_tests_properties(accept/package PROPERTIES LABELS slow TIMEOUT 1800
    ENVIRONMENT_MODIFICATION PH_DOWNLOADS=set:1)
endif()

# What the pages tell users to type, taken out of them. It holds the pages, not the memory: once.
if(PH_SANITIZE STREQUAL "")
  ph_test_command(accept examples
    ${CMAKE_CURRENT_SOURCE_DIR}/accept/examples.py ${PROJECT_SOURCE_DIR})
endif()

# The links between nodes: their protocol on virtual time.
add_library(ph_simwire STATIC lib/simwire.c lib/link_loop.c lib/numbered.c)
target_link_libraries(ph_simwire PUBLIC ph_ipc PkgConfig::CMOCKA)
ph_test(unit mesh ph_simwire)
ph_test(unit mesh_hostile ph_simwire)
ph_test(unit discover ph_simwire ph_realnode)
ph_test(unit links ph_simwire)
ph_test(unit keys ph_ipc)
ph_test(unit link_guard ph_ipc)

# One contract for all that carries links. libzmq does not run under ThreadSanitizer: it reports the
# library's own synchronisation as races.
add_library(ph_test_links OBJECT contract/link_contract.c contract/link_nodes.c lib/proxy.c)
target_link_libraries(ph_test_links PUBLIC ph_simwire)
ph_test(contract link_sim ph_test_links)
ph_test(contract link_loop ph_test_links)
if(NOT PH_SANITIZE STREQUAL "thread")
  ph_test(contract link_zmq ph_test_links)
  ph_test(torture hostile_links ph_ipc PkgConfig::ZMQ)
endif()

# Anything at all as what a node hears. -DPH_FUZZ=ON -DCMAKE_C_COMPILER=clang builds the fuzzers for
# libFuzzer: tests/fuzz_frames CORPUS_DIR. Always built: each corpus and its variants as a test.
set(PH_FUZZ_VARIANTS 10000)
if(NOT PH_SANITIZE STREQUAL "")
  set(PH_FUZZ_VARIANTS 1000)
endif()
function(ph_fuzz name corpus)
  add_executable(fuzz_replay_${name} fuzz/fuzz_replay.c fuzz/fuzz_${name}.c)
  target_link_libraries(fuzz_replay_${name} PRIVATE ph_ipc)
  set_target_properties(fuzz_replay_${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  ph_test_command(fuzz ${name} $<TARGET_FILE:fuzz_replay_${name}>
    ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/${corpus} ${PH_FUZZ_VARIANTS})
  if(PH_FUZZ)
    add_executable(fuzz_${name} fuzz/fuzz_${name}.c)
    target_link_libraries(fuzz_${name} PRIVATE ph_ipc)
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    set_target_properties(fuzz_${name} PROPERTIES
      RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  endif()
endfunction()
ph_fuzz(frames corpus)
ph_fuzz(handshake corpus_handshake)
ph_fuzz(requests corpus_requests)

# The simulator: a fixed set of seeds, and the program itself. Seeds that were failures once belong
# to the set. It has one thread, so ThreadSanitizer has nothing to find in it.
if(NOT PH_SANITIZE STREQUAL "thread")
  set(PH_SIM_SEEDS 700)
  set(PH_SIM_RULE_SEEDS 30) # of each of the worlds `static` and `dynamic`
  set(PH_SIM_SHARE 29) # every 29th case of the handovers
  if(NOT PH_SANITIZE STREQUAL "")
    set(PH_SIM_SEEDS 60)
    set(PH_SIM_RULE_SEEDS 4)
    set(PH_SIM_SHARE 97)
  endif()
  ph_test_command(sim seeds $<TARGET_FILE:prochub-sim> --seed 1 --seeds ${PH_SIM_SEEDS})
  ph_test_command(sim handovers $<TARGET_FILE:prochub-sim> --handovers --share ${PH_SIM_SHARE})
  set_tests_properties(sim/seeds sim/handovers PROPERTIES TIMEOUT 600)
  foreach(world static dynamic)
    ph_test_command(sim ${world} $<TARGET_FILE:prochub-sim> --seed 1 --seeds ${PH_SIM_RULE_SEEDS}
      --world ${world})
  endforeach()
  ph_test_command(sim program ${CMAKE_CURRENT_SOURCE_DIR}/sim/test_program.sh)
  ph_test_command(sim costs ${CMAKE_CURRENT_SOURCE_DIR}/sim/test_costs.sh 30)
  ph_test_command(sim costs_200 ${CMAKE_CURRENT_SOURCE_DIR}/sim/test_costs.sh 200)
  set_tests_properties(sim/costs_200 PROPERTIES LABELS "sim;slow" TIMEOUT 3600)
  # Bugs that are planted on purpose still fit the code; that each is found takes minutes.
  ph_test_command(sim mutants_fit ${CMAKE_CURRENT_SOURCE_DIR}/sim/mutants.py --check)
  ph_test_command(sim mutants ${CMAKE_CURRENT_SOURCE_DIR}/sim/mutants.py)
  set_tests_properties(sim/mutants PROPERTIES LABELS "sim;slow" TIMEOUT 3600)
endif()
