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
endfunction()

# covey_suites(<folder> <library>...): one binary per folder, one ctest per
# suite, a suite being one file <name>_test.cpp with CAF_SUITE <folder>.<name>.
function(covey_suites folder)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${folder}/*_test.cpp)
  file(GLOB helpers CONFIGURE_DEPENDS ${folder}/*.cpp)
  # The other files of the simulation are a library.
  if(folder STREQUAL simulation)
    set(helpers ${sources})
  endif()
  list(FILTER helpers EXCLUDE REGEX "_main\\.cpp$")
  add_executable(${folder}_test ${helpers})
  target_link_libraries(${folder}_test PRIVATE ${ARGN} covey_options)
  covey_test_unity(${folder}_test)
  foreach(source IN LISTS sources)
    get_filename_component(name ${source} NAME_WE)
    string(REGEX REPLACE "_test$" "" name ${name})
    covey_suite_option(suite ${folder}.${name})
    add_test(NAME ${folder}.${name} COMMAND ${folder}_test -s "${suite}" -r 600)
    set_tests_properties(${folder}.${name} PROPERTIES
      LABELS "unit;${folder}" TIMEOUT 900 FAIL_REGULAR_EXPRESSION "suites: +0")
  endforeach()
endfunction()

find_package(Python3 COMPONENTS Interpreter REQUIRED)

if(COVEY_FUZZ)
  file(GLOB fuzzers CONFIGURE_DEPENDS fuzz/*_fuzz.cpp)
  foreach(source IN LISTS fuzzers)
    get_filename_component(name ${source} NAME_WE)
    add_executable(${name} ${source})
    target_link_libraries(${name} PRIVATE covey_core covey_storage covey_options)
    target_compile_options(${name} PRIVATE -fsanitize=fuzzer)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    add_test(NAME fuzz.${name} COMMAND ${name} -runs=50000 -max_total_time=30)
    set_tests_properties(fuzz.${name} PROPERTIES LABELS fuzz TIMEOUT 120)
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

covey_suites(core covey_core covey_test_plain_main)
covey_suites(storage covey_storage covey_test_plain_main)
# They open hundreds of stores, and none loses power: syncs and log files are
# what they wait for.
if(IS_DIRECTORY /dev/shm)
  set_tests_properties(storage.engine storage.data_directory PROPERTIES
    ENVIRONMENT "TMPDIR=/dev/shm;WIREDTIGER_CONFIG=log=(file_max=1MB)")
endif()

file(GLOB_RECURSE sources CONFIGURE_DEPENDS simulation/*.cpp)
list(FILTER sources EXCLUDE REGEX "(_test|main)\\.cpp$")
add_library(covey_simulation STATIC ${sources})
set_target_properties(covey_simulation PROPERTIES UNITY_BUILD ${COVEY_UNITY})
target_link_libraries(covey_simulation PUBLIC covey_runtime PRIVATE covey_options)
add_executable(covey_simulate simulation/main.cpp)
target_link_libraries(covey_simulate PRIVATE covey_simulation CLI11::CLI11 covey_options)
if(NOT COVEY_SANITIZE)
  # As coveyd has it: a seventh of the time is malloc's.
  target_link_options(covey_simulate PRIVATE -Wl,--no-as-needed)
  target_link_libraries(covey_simulate PRIVATE ${MIMALLOC})
endif()
covey_suites(simulation covey_simulation covey_test_plain_main)

add_test(NAME simulation.seeds COMMAND covey_simulate --seeds 250)
add_test(NAME simulation.rounds COMMAND covey_simulate --rounds --seeds 60)
add_test(NAME simulation.replay COMMAND covey_simulate --seed 7)
# Tests that cannot fail are none: these defects must be found. The bounds are
# several times what is needed (docs/internals/design/simulation.md).
foreach(planted ack-before-flush:250 send-before-commit:400 lease-counters:300 reuse-incarnation:50
    forget-requests:50 ignore-deadline:800 error-is-absence:200 read-unflushed:6000 join-sent-read:1000 older-sibling:200 drop-hint:100
    repair-backwards:100 purge-by-time:20 purge-despite-hints:100
    read-ahead:150 write-one-set:150 copy-from-any:100 forget-votes:50
    copy-from-one:20 keep-identity:20 trust-old-copy:40 forget-origin:20 believe-clock:100
    reuse-at-once:20 local-elsewhere:100 trust-carrier:200
    two-copies-cross:20 lose-hand-on:100
    accept-stale:300 rerun-adopted:300 rerun-retried:300
    refuse-unknown:300 trust-unsettled:300 ignore-contested-read:300 ignore-contested-write:300)
  string(REPLACE ":" ";" planted ${planted})
  list(GET planted 0 bug)
  list(GET planted 1 seeds)
  add_test(NAME simulation.finds_${bug}
    COMMAND covey_simulate --seeds ${seeds} --bug ${bug} --until-found --expect 1)
  set_tests_properties(simulation.finds_${bug} PROPERTIES LABELS simulation TIMEOUT 600)
endforeach()
set_tests_properties(simulation.seeds simulation.rounds simulation.replay
  PROPERTIES LABELS simulation TIMEOUT 600)
# The longest begin first.
set_tests_properties(simulation.seeds PROPERTIES COST 90)

# Gossip of many members; `covey_gossip_sim` alone runs a thousand.
add_test(NAME simulation.gossip
  COMMAND covey_gossip_sim --members 2,10,100 --loss 0,5 --seconds 60 --check)
set_tests_properties(simulation.gossip PROPERTIES LABELS simulation TIMEOUT 600)

covey_suites(messages covey_messages covey_test_actor_main)
covey_suites(actors covey_actors covey_storage covey_test_actor_main)
covey_suites(network covey_network covey_test_actor_main)
set_tests_properties(network.dialer PROPERTIES TIMEOUT 120)
covey_suites(client covey_command covey_test_actor_main)
# Whole systems are started and stopped here: a hang must show early.
set_tests_properties(client.client PROPERTIES TIMEOUT 60)
covey_suites(bench covey_load covey_test_plain_main)
covey_suites(runtime covey_runtime covey_client covey_test_plain_main)
set_tests_properties(runtime.supervision PROPERTIES TIMEOUT 120)

# CAF's templates cost the optimizer minutes.
foreach(name messages actors network client runtime)
  target_compile_options(${name}_test PRIVATE -O0)
endforeach()
# __FILE__ may be relative, with ccache for one.
foreach(name network runtime)
  target_compile_definitions(${name}_test PRIVATE COVEY_SOURCE_FOLDER="${PROJECT_SOURCE_DIR}")
endforeach()

add_subdirectory(storage/crash)
add_subdirectory(storage/faults)
add_subdirectory(chaos)
add_subdirectory(process)
add_subdirectory(histories)

add_test(NAME tidy.layers COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tidy/layers.sh)
set_tests_properties(tidy.layers PROPERTIES LABELS tidy WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
add_test(NAME tidy.docs COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/tidy/docs_check.py)
set_tests_properties(tidy.docs PROPERTIES LABELS tidy)
add_test(NAME tidy.reference COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/scripts/generate_reference.py
  ${PROJECT_BINARY_DIR} --check)
set_tests_properties(tidy.reference PROPERTIES LABELS tidy)
foreach(name class_sizes class_sizes_test clang_tidy_test)
  add_test(NAME tidy.${name} COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/tidy/${name}.py)
  set_tests_properties(tidy.${name} PROPERTIES LABELS tidy)
endforeach()
