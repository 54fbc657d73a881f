# Decides the tier of each test, and which tests run at the same time.
#
# The label `gate` selects the tests of `make test`: the process tests of the release build, and
# the unit tests, simulations and port tests of the sanitized build. The label `slow` selects
# those of `make test-slow`, which are all in the release build.
#
# ctest runs with 7 job slots, sized for 2 cores, and each test occupies some of them:
#
#   1  tests that run at low priority, or that wait most of the time
#   2  all other tests, so three run at once
#   4  tests that assert on error rates or CPU use under load
#
# ctest starts the test with the highest COST that fits. The tests at low priority have the
# lowest, so they run in the seventh slot and use the CPU time that the others leave.

# Command prefix for CPU-bound tests that do not depend on real time.
set(low_priority nice -n 10)

# covey_test_slots(<slots> <test>...)
function(covey_test_slots slots)
  set_tests_properties(${ARGN} PROPERTIES PROCESSORS ${slots})
  if(slots GREATER 2)
    # Start these first: smaller tests rarely leave enough slots free at once.
    set_tests_properties(${ARGN} PROPERTIES COST 1000)
  endif()
endfunction()

# covey_background_tests(<test>...): tests whose command starts with ${low_priority}.
function(covey_background_tests)
  set_tests_properties(${ARGN} PROPERTIES PROCESSORS 1 COST 0.1)
endfunction()

# covey_slow_tests(<test>...): `make test-slow` runs them, and `make test` does not.
# Call it after setting their other labels.
function(covey_slow_tests)
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS slow)
endfunction()

# Gives the tests of the current directory their tier, and the default slots and cost.
function(covey_default_test_slots)
  get_directory_property(tests TESTS)
  foreach(test IN LISTS tests)
    get_test_property(${test} PROCESSORS slots)
    if(NOT slots)
      covey_test_slots(2 ${test})
    endif()
    get_test_property(${test} COST cost)
    if(NOT cost)
      set_tests_properties(${test} PROPERTIES COST 10)
    endif()
    set_tests_properties(${test} PROPERTIES SKIP_RETURN_CODE 77)
    get_test_property(${test} LABELS labels)
    set(needs_sanitizers OFF)
    if("unit" IN_LIST labels OR "sanitized" IN_LIST labels)
      set(needs_sanitizers ON)
    endif()
    if(COVEY_SANITIZE AND needs_sanitizers)
      set_property(TEST ${test} APPEND PROPERTY LABELS gate)
    elseif(NOT COVEY_SANITIZE AND NOT needs_sanitizers AND NOT "slow" IN_LIST labels)
      set_property(TEST ${test} APPEND PROPERTY LABELS gate)
    endif()
  endforeach()
endfunction()

# covey_add_programs(<target> <directory>...): the target builds all programs of the directories.
function(covey_add_programs target)
  foreach(directory IN LISTS ARGN)
    get_directory_property(programs DIRECTORY ${directory} BUILDSYSTEM_TARGETS)
    add_dependencies(${target} ${programs})
  endforeach()
endfunction()
