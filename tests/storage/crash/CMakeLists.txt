# Crash tests of the store: processes that are killed, and simulated power loss.
add_library(covey_power_loss MODULE disk_model.c crash_point.c)
target_compile_options(covey_power_loss PRIVATE -fno-sanitize=all)
target_link_options(covey_power_loss PRIVATE -fno-sanitize=all)
target_link_libraries(covey_power_loss PRIVATE ${CMAKE_DL_LIBS} Threads::Threads)
set(disk_model $<TARGET_FILE:covey_power_loss> ${PROJECT_SOURCE_DIR}/tests/harness/disk_model.py)

add_library(covey_crash_parts OBJECT writer.cpp checker.cpp model_disk.cpp)
target_link_libraries(covey_crash_parts PUBLIC covey_storage covey_options Threads::Threads)
add_executable(covey_crash_test crash_main.cpp)
target_link_libraries(covey_crash_test PRIVATE covey_crash_parts)
add_executable(covey_crash_steps steps_main.cpp scenario.cpp)
target_link_libraries(covey_crash_steps PRIVATE covey_crash_parts)
add_executable(covey_crash_reshard reshard_main.cpp)
target_link_libraries(covey_crash_reshard PRIVATE covey_crash_parts)

function(covey_crash_test mode rounds)
  add_test(NAME storage.crash.${mode}
           COMMAND covey_crash_test ${mode} ${rounds} ${disk_model})
endfunction()

covey_crash_test(kill 5)
covey_crash_test(power_loss 6)
covey_crash_test(control 2)
covey_crash_test(first_start 12)
covey_crash_test(periodic_kill 5)
covey_crash_test(periodic_power_loss 5)
set(many_starts storage.crash.first_start)

# Crashes at the first and last call of each kind. With COVEY_EVERY_CRASH_POINT=1, at all.
foreach(scenario flush merge recovery healing erasure)
  # The healing lies between the first and the last calls of a start.
  set(points 2)
  if(scenario STREQUAL healing)
    set(points 6)
  endif()
  add_test(NAME storage.crash.steps.${scenario}
           COMMAND covey_crash_steps ${scenario} ${points} ${disk_model})
  list(APPEND many_starts storage.crash.steps.${scenario})
endforeach()

add_test(NAME storage.crash.reshard COMMAND covey_crash_reshard sample ${disk_model})
list(APPEND many_starts storage.crash.reshard)

set(layouts ${PROJECT_SOURCE_DIR}/tests/released/aa2b48a5/layouts)
add_test(NAME storage.crash.migration COMMAND covey_crash_reshard ${layouts}/lsm-tables.tar.xz ${disk_model})
list(APPEND many_starts storage.crash.migration)
foreach(layout rows-in-btree half-converted-shard half-converted-rows)
  string(REPLACE "-" "_" name storage.crash.migration.${layout})
  add_test(NAME ${name} COMMAND covey_crash_reshard ${layouts}/${layout}.tar.xz ${disk_model})
  list(APPEND many_starts ${name})
endforeach()

get_directory_property(tests TESTS)
# The preloaded library stands before the sanitizer's.
set_tests_properties(${tests} PROPERTIES LABELS "process;storage" TIMEOUT 300
  ENVIRONMENT "ASAN_OPTIONS=verify_asan_link_order=0:detect_leaks=0")
set(migrations ${tests})
list(FILTER migrations INCLUDE REGEX migration)
set_tests_properties(${migrations} PROPERTIES TIMEOUT 900)
# Without COVEY_SEED, the programs draw a seed.
set_property(TEST ${tests} APPEND PROPERTY ENVIRONMENT COVEY_SEED=4009927869)
# These die at a given write or sync, however long it takes, so they need no real disk. Smaller
# log files mean fewer writes of zeros.
if(IS_DIRECTORY /dev/shm)
  set_property(TEST ${many_starts} APPEND PROPERTY
    ENVIRONMENT "TMPDIR=/dev/shm" "WIREDTIGER_CONFIG=log=(file_max=1MB)")
endif()

covey_default_test_slots()
