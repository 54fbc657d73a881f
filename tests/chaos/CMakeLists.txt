# Chaos: real processes under faults, a load, and a checker of its history.
add_library(covey_chaos STATIC load.cpp recorder.cpp second_counts.cpp
  ../simulation/checks/history.cpp)
target_link_libraries(covey_chaos PUBLIC covey_client PRIVATE covey_options)
add_executable(covey_chaos_load load_main.cpp)
target_link_libraries(covey_chaos_load PRIVATE covey_chaos CLI11::CLI11 covey_options)

add_library(covey_hindrance MODULE hindrance.c)
target_compile_options(covey_hindrance PRIVATE -fno-sanitize=all)
target_link_options(covey_hindrance PRIVATE -fno-sanitize=all)
target_link_libraries(covey_hindrance PRIVATE ${CMAKE_DL_LIBS})

add_executable(chaos_test history_test.cpp recorder_test.cpp)
target_link_libraries(chaos_test PRIVATE covey_chaos covey_test_plain_main covey_options)
foreach(name history recorder)
  covey_suite_option(suite chaos.${name})
  add_test(NAME chaos.${name} COMMAND chaos_test -s "${suite}" -r 600)
  set_tests_properties(chaos.${name} PROPERTIES
    LABELS "unit;chaos" TIMEOUT 900 FAIL_REGULAR_EXPRESSION "suites: +0")
endforeach()

find_package(Python3 COMPONENTS Interpreter REQUIRED)
function(covey_chaos_run name script)
  add_test(NAME chaos.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
  set_tests_properties(chaos.${name} PROPERTIES
    LABELS "process;chaos" TIMEOUT 300 COST 60
    ENVIRONMENT "COVEY_BIN=$<TARGET_FILE_DIR:coveyd>")
endfunction()
covey_chaos_run(hindrances hindrance_test.py)
covey_chaos_run(merge_checks merge_checks_test.py)
covey_chaos_run(raft_checks raft_checks_test.py)
covey_chaos_run(soak_checks ../soak/checks_test.py)
set_tests_properties(chaos.merge_checks chaos.raft_checks chaos.soak_checks PROPERTIES COST 1)
covey_chaos_run(short chaos.py --short)
covey_chaos_run(datacentres datacentres.py --short --refused-percent 1)
# It needs root, and a kernel with network namespaces and tap devices.
# Beside others six nodes would be late, and judged for it.
set_tests_properties(chaos.datacentres PROPERTIES SKIP_RETURN_CODE 77 RUN_SERIAL ON)
# A test that cannot fail is none: what was not synced must be missed.
covey_chaos_run(finds_lost_writes chaos.py --short --only power,power --durability periodic
  --expect-lost --patience-s 10)
covey_chaos_run(power_cuts power_cuts_test.py)
set_tests_properties(chaos.power_cuts PROPERTIES TIMEOUT 600 COST 120)

covey_test_slots(4 chaos.short)
covey_default_test_slots()
