# Crash tests of the store: processes that are killed, and simulated power loss.
add_library(covey_power_loss MODULE power_loss.c)
target_compile_options(covey_power_loss PRIVATE -fno-sanitize=all)
target_link_options(covey_power_loss PRIVATE -fno-sanitize=all)
target_link_libraries(covey_power_loss PRIVATE ${CMAKE_DL_LIBS})

add_executable(covey_crash_test crash_main.cpp writer.cpp checker.cpp power_loss_undo.cpp)
target_link_libraries(covey_crash_test PRIVATE covey_storage covey_options Threads::Threads)

function(covey_crash_test mode rounds)
  add_test(NAME storage.crash.${mode}
           COMMAND covey_crash_test ${mode} ${rounds} $<TARGET_FILE:covey_power_loss>)
  # The preloaded library stands before the sanitizer's.
  set_tests_properties(storage.crash.${mode} PROPERTIES LABELS "process;storage" TIMEOUT 120
    ENVIRONMENT "ASAN_OPTIONS=verify_asan_link_order=0:detect_leaks=0")
endfunction()

covey_crash_test(kill 10)
covey_crash_test(power_loss 10)
covey_crash_test(control 5)
covey_crash_test(lsm_kill 5)
covey_crash_test(lsm_power_loss 5)
covey_crash_test(first_start 30)
covey_crash_test(periodic_kill 5)
covey_crash_test(periodic_power_loss 5)
# It dies at each of the writes and syncs of a start, however long they take. Of the zeros that
# the engine fills its log files with, there are fewer then.
if(IS_DIRECTORY /dev/shm)
  set_property(TEST storage.crash.first_start APPEND PROPERTY
    ENVIRONMENT "TMPDIR=/dev/shm" "WIREDTIGER_CONFIG=log=(file_max=1MB)")
endif()

covey_default_test_slots()
