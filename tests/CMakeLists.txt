include(schedule.cmake)
# The unit tests that `make test` needs, all unit tests, and the release build's programs for
# `make test-gate` and for `make test-slow`.
add_custom_target(covey_quick_unit_tests)
add_custom_target(covey_unit_tests)
add_custom_target(covey_gate_programs)
add_custom_target(covey_slow_programs)
cmake_language(DEFER CALL covey_default_test_slots)

# Now and then a broker is still allocated when its actor system has shut down, so programs with
# real sockets are not checked for leaks at their exit.
set(without_leak_check ASAN_OPTIONS=detect_leaks=0)

# What CAF's tests take for one suite: a regular expression, with Clang its name.
function(covey_suite_option result name)
  if(NOT CMAKE_CXX_COMPILER_ID MATCHES Clang)
    string(REPLACE "." "\\." name "^${name}$")
  endif()
  set(${result} "${name}" PARENT_SCOPE)
endfunction()

# Each file of tests has a namespace of its own, and may be compiled with others.
function(covey_test_unity target)
  set_target_properties(${target} PROPERTIES UNITY_BUILD ${COVEY_UNITY}
    UNITY_BUILD_CODE_AFTER_INCLUDE "#undef CAF_SUITE")
  # Every batch instantiates the same templates, so full builds use large ones.
  # In the client's suites that can make the name `client` ambiguous, so they have large batches only
  # in the sanitized build, which CI compiles.
  if(COVEY_SANITIZE OR (CMAKE_BUILD_TYPE STREQUAL Release AND NOT target STREQUAL client_test))
    set_target_properties(${target} PROPERTIES UNITY_BUILD_BATCH_SIZE 32)
  endif()
endfunction()

# The linker keeps the first copy of each template. With the core first, that is the optimized copy
# and not the one that an unoptimized test instantiated.
function(covey_link_core_first target)
  target_link_options(${target} PRIVATE $<TARGET_FILE:covey_core>)
endfunction()

# covey_test_program(<name> <optimization> <sources> <library>...)
function(covey_test_program name optimization sources)
  add_executable(${name} ${sources})
  target_link_libraries(${name} PRIVATE ${ARGN} covey_options)
  target_compile_options(${name} PRIVATE ${optimization} ${light_checks})
  covey_test_unity(${name})
  covey_link_core_first(${name})
  add_dependencies(covey_unit_tests ${name})
endfunction()

# Randomized searches run long enough to be worth optimizing. All other suites take longer to
# optimize than to run.
set(search_files "_(model|seeds)_test\\.cpp$")

# covey_suites(<group> <folder> <library>...): one program for the folder and its subfolders, and one
# ctest for each file <name>_test.cpp, whose CAF_SUITE is <group>.<name>. A subfolder that is a
# group of its own must be declared before its parent.
function(covey_suites group folder)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*_test.cpp)
  list(REMOVE_ITEM sources ${grouped_sources})
  set(grouped_sources ${grouped_sources} ${sources} PARENT_SCOPE)
  file(GLOB helpers CONFIGURE_DEPENDS ${folder}/*.cpp)
  list(FILTER helpers EXCLUDE REGEX "(_main|_test|/memory_engine)\\.cpp$")
  # The other files of the simulation are a library.
  if(group STREQUAL simulation)
    set(helpers)
  endif()
  list(APPEND helpers ${sources})
  set(searches ${helpers})
  list(FILTER searches INCLUDE REGEX "${search_files}")
  list(FILTER helpers EXCLUDE REGEX "${search_files}")
  covey_test_program(${group}_test -O0 "${helpers}" ${ARGN})
  if(searches)
    covey_test_program(${group}_search_test -O1 "${searches}" ${ARGN})
  endif()
  foreach(source IN LISTS sources)
    set(program ${group}_test)
    if(source MATCHES "${search_files}")
      set(program ${group}_search_test)
    endif()
    get_filename_component(name ${source} NAME_WE)
    string(REGEX REPLACE "_test$" "" name ${name})
    covey_suite_option(suite ${group}.${name})
    set(command $<TARGET_FILE:${program}> -s "${suite}" -r 600)
    # These suites start and stop whole actor systems.
    if(${group}.${name} MATCHES "^(client.client|network.dialer|runtime.supervision)$")
      list(PREPEND command ${CMAKE_CURRENT_SOURCE_DIR}/retry_after_hang.sh 240)
    endif()
    if(group MATCHES "^(core|consensus|simulation)$")
      add_test(NAME ${group}.${name} COMMAND ${low_priority} ${command})
      covey_background_tests(${group}.${name})
    else()
      add_test(NAME ${group}.${name} COMMAND ${command})
    endif()
    set_tests_properties(${group}.${name} PROPERTIES
      LABELS "unit;${group}" TIMEOUT 900 FAIL_REGULAR_EXPRESSION "suites: +0")
    if(group MATCHES "^(client|network|runtime)$")
      set_tests_properties(${group}.${name} PROPERTIES ENVIRONMENT ${without_leak_check})
    endif()
    covey_test_tier(tier ${group}.${name})
    if(tier STREQUAL "quick")
      add_dependencies(covey_quick_unit_tests ${program})
    endif()
    # Sanitized builds try only some of the cases, so `make test-slow` repeats these suites in full.
    file(STRINGS ${source} samples REGEX "/random_cases\\.hpp")
    if(samples)
      set_property(TEST ${group}.${name} APPEND PROPERTY LABELS long)
      add_dependencies(covey_slow_programs ${program})
    endif()
  endforeach()
endfunction()

find_package(Python3 COMPONENTS Interpreter REQUIRED)

if(COVEY_FUZZ)
  file(GLOB fuzzers CONFIGURE_DEPENDS fuzz/*_fuzz.cpp)
  foreach(source IN LISTS fuzzers)
    get_filename_component(name ${source} NAME_WE)
    add_executable(${name} ${source})
    target_link_libraries(${name} PRIVATE covey_core covey_dynamodb covey_storage covey_options)
    target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    add_test(NAME fuzz.${name} COMMAND ${name} -max_total_time=30 -seed=1)
    set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz TIMEOUT 120 PROCESSORS 1)
  endforeach()
  return()
endif()

# Suites without actors need no message types, hence a main of their own.
add_library(covey_test_plain_main STATIC plain_main.cpp)
target_include_directories(covey_test_plain_main SYSTEM PUBLIC ${CAF_INCLUDE_DIR})
target_link_libraries(covey_test_plain_main PUBLIC ${CAF_CORE} PRIVATE covey_options)

# Suites with actors register our message types.
add_library(covey_test_actor_main STATIC actor_main.cpp)
target_link_libraries(covey_test_actor_main PUBLIC covey_messages PRIVATE covey_options)

add_library(covey_memory_engine STATIC storage/memory_engine.cpp)
target_link_libraries(covey_memory_engine PUBLIC covey_storage PRIVATE covey_options)

covey_suites(dynamodb core/dynamodb covey_dynamodb covey_test_plain_main)
covey_suites(core core covey_core_planted covey_test_plain_main)
covey_suites(storage storage covey_memory_engine covey_test_plain_main)
# They open hundreds of stores, and none loses power: syncs and log files are
# what they wait for.
if(IS_DIRECTORY /dev/shm)
  set_tests_properties(storage.engine storage.data_directory PROPERTIES
    ENVIRONMENT "TMPDIR=/dev/shm;WIREDTIGER_CONFIG=log=(file_max=1MB)")
endif()

file(GLOB_RECURSE sources CONFIGURE_DEPENDS simulation/*.cpp)
list(FILTER sources EXCLUDE REGEX "(_test|main)\\.cpp$")
add_library(covey_simulation STATIC ${sources})
set_target_properties(covey_simulation PROPERTIES UNITY_BUILD ${COVEY_UNITY} UNITY_BUILD_BATCH_SIZE 32)
target_link_libraries(covey_simulation PUBLIC covey_runtime covey_actors_planted covey_memory_engine
                      PRIVATE covey_options)
add_executable(covey_simulate simulation/main.cpp)
target_link_libraries(covey_simulate PRIVATE covey_simulation CLI11::CLI11 covey_options)
covey_link_core_first(covey_simulate)
if(NOT COVEY_SANITIZE)
  # As coveyd has it: a seventh of the time is malloc's.
  target_link_options(covey_simulate PRIVATE -Wl,--no-as-needed)
  target_link_libraries(covey_simulate PRIVATE ${MIMALLOC})
endif()
covey_suites(simulation simulation covey_simulation covey_test_plain_main)

# covey_simulation_test(<name> <command>...)
function(covey_simulation_test name)
  add_test(NAME ${name} COMMAND ${low_priority} ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS simulation TIMEOUT 1200)
  covey_background_tests(${name})
endfunction()

# Seed 101 is the first that can replace every member. `make test-long` runs more.
set(simulate $<TARGET_FILE:covey_simulate>)
covey_simulation_test(simulation.seeds ${simulate} --seeds 110)
covey_simulation_test(simulation.rounds ${simulate} --rounds --seeds 30)
covey_simulation_test(simulation.linearizable ${simulate} --linearizable --seeds 30)
covey_simulation_test(simulation.mergeable ${simulate} --mergeable --seeds 20)
covey_simulation_test(simulation.sick ${simulate} --sick --seeds 22)
covey_simulation_test(simulation.mixed ${simulate} --mixed --seeds 20 --coverage 60)
covey_simulation_test(simulation.mechanisms ${simulate} --mechanisms --seeds 20)
covey_simulation_test(simulation.absent_carrier ${simulate} --absent-carrier --seeds 1)
covey_simulation_test(simulation.replay ${simulate} --seed 7)
set_tests_properties(simulation.seeds simulation.absent_carrier PROPERTIES COST 0.5)
set_tests_properties(simulation.mixed simulation.mechanisms PROPERTIES COST 100 TIMEOUT 3000)

# CI always runs a few short seeds of the sampled modes with sanitizers.
if(COVEY_SANITIZE)
  set(modes ${sampled_tests})
  list(FILTER modes INCLUDE REGEX "^simulation[.]")
  list(TRANSFORM modes REPLACE "^simulation[.]" "")
  foreach(mode IN LISTS modes)
    set(flag --${mode})
    # simulation.seeds is the default mode, which has no flag.
    list(REMOVE_ITEM flag --seeds)
    covey_simulation_test(sanitized.simulation.${mode}
      ${simulate} ${flag} --seeds 2 --jobs 1 --virtual-seconds 2)
    set_tests_properties(sanitized.simulation.${mode} PROPERTIES LABELS sanitized COST 1)
  endforeach()
endif()

# Gossip converges without false failure reports, also when messages are lost.
covey_simulation_test(simulation.gossip
  $<TARGET_FILE:covey_members_sim> --gossip-only --members 2,10,100 --loss 0,5)
# `make thousand-members` runs it with a thousand.
covey_simulation_test(simulation.members $<TARGET_FILE:covey_members_sim> --members 60 --seeds 1,2,3)

covey_suites(messages messages covey_messages covey_test_actor_main)
covey_suites(consensus actors/linearizable covey_actors_planted covey_memory_engine covey_test_plain_main)
covey_suites(frontend actors/ports covey_ports covey_dynamodb_port covey_test_plain_main)
covey_suites(redis actors/redis covey_redis covey_test_plain_main)
covey_suites(actors actors covey_actors covey_memory_engine covey_test_actor_main)
covey_suites(network network covey_network covey_test_actor_main)
covey_suites(client client covey_command covey_test_actor_main)
covey_suites(bench bench covey_load covey_test_plain_main)
target_sources(bench_test PRIVATE ${PROJECT_SOURCE_DIR}/bench/peer_load/http_messages.cpp)
covey_suites(runtime runtime covey_runtime covey_client covey_memory_engine covey_test_plain_main)

# __FILE__ may be relative, with ccache for one.
foreach(name core network runtime)
  target_compile_definitions(${name}_test PRIVATE COVEY_SOURCE_FOLDER="${PROJECT_SOURCE_DIR}")
endforeach()

add_subdirectory(storage/crash)
add_subdirectory(storage/faults)
add_subdirectory(chaos)
add_subdirectory(process)
add_subdirectory(histories)

add_dependencies(covey_unit_tests chaos_test)
add_dependencies(covey_gate_programs coveyd covey covey_bench covey_counts_shim covey_hindrance)
covey_add_programs(covey_gate_programs storage/crash storage/faults process ../examples)
add_dependencies(covey_slow_programs covey_gate_programs covey_simulate covey_chaos_load)
# Some tests run the programs of the benchmarks, and the others must still compile.
covey_add_programs(covey_slow_programs ../bench)

# These targets take much longer to optimize than to run.
function(covey_optimization level)
  foreach(target IN LISTS ARGN)
    target_compile_options(${target} PRIVATE ${level} ${light_checks})
  endforeach()
endfunction()
if(CMAKE_BUILD_TYPE STREQUAL Release OR COVEY_SANITIZE)
  covey_optimization(-O0 covey_test_plain_main covey_test_actor_main chaos_test
                     shopping_cart leader_election watching_actor supervising_actor following_transfers)
endif()
if(COVEY_SANITIZE)
  covey_optimization(-O0 covey_simulation covey_simulate covey_load covey_chaos)
elseif(CMAKE_BUILD_TYPE STREQUAL Release AND NOT COVEY_SLOTS)
  covey_optimization(-O1 covey_simulation covey_simulate)
endif()

if(CMAKE_BUILD_TYPE STREQUAL Release AND NOT COVEY_SANITIZE)
  set(counts ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/bench/counts.py)
  add_test(NAME bench.counts COMMAND ${counts} --loads alone,trickle)
  add_test(NAME bench.counts_of_instructions COMMAND ${counts} --valgrind)
  add_test(NAME bench.counts_of_two_workers COMMAND ${counts} --workers 2 --loads batch)
  set(one_node ${counts} --nodes 1 --policies linearizable)
  add_test(NAME bench.counts_of_views COMMAND ${one_node} --workers 2 --loads batch)
  add_test(NAME bench.counts_of_one_node COMMAND ${one_node} --valgrind --loads pipeline)
  set(workloads ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/bench/workloads.py)
  add_test(NAME bench.workloads COMMAND ${workloads} --fast)
  add_test(NAME bench.workloads_of_instructions COMMAND ${workloads})
  set(counts bench.counts bench.counts_of_instructions bench.counts_of_two_workers
    bench.counts_of_views bench.counts_of_one_node bench.workloads bench.workloads_of_instructions)
  # Other tests would change the batches that two threads of a node form.
  set_tests_properties(${counts} PROPERTIES LABELS bench TIMEOUT 900 RUN_SERIAL ON
    ENVIRONMENT "COVEY_BIN=$<TARGET_FILE_DIR:coveyd>")
endif()

add_test(NAME bench.dynamodb
  COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/bench/dynamodb_port.py --quick)
set_tests_properties(bench.dynamodb PROPERTIES LABELS bench TIMEOUT 450
  ENVIRONMENT "COVEY_BIN=$<TARGET_FILE_DIR:coveyd>")

add_test(NAME bench.performance COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/bench/performance_test.py)
set_tests_properties(bench.performance PROPERTIES LABELS bench)

add_test(NAME bench.width COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/bench/width_test.py)
set_tests_properties(bench.width PROPERTIES LABELS bench)

add_test(NAME tidy.layers COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tidy/layers.sh)
set_tests_properties(tidy.layers PROPERTIES LABELS tidy WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.docs COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/tidy/docs_check.py)
set_tests_properties(tidy.docs PROPERTIES LABELS tidy)
add_test(NAME tidy.reference COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/scripts/generate_reference.py
  ${PROJECT_BINARY_DIR} --check)
set_tests_properties(tidy.reference PROPERTIES LABELS tidy)
foreach(name class_sizes class_sizes_test clang_tidy_test guarantees_test shared_state)
  add_test(NAME tidy.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/tidy/${name}.py)
  set_tests_properties(tidy.${name} PROPERTIES LABELS tidy)
endforeach()
