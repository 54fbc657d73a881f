# Decides which tests run at the same time. The release test preset has 7 job
# slots, sized for 2 cores, and each test occupies some of them:
#
#   1  tests that run at low priority, or that wait most of the time
#   2  all other tests, so three run at once
#   4  tests that assert on error rates or CPU use under load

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

# Gives 2 slots to the tests of the current directory that have no other number.
function(covey_default_test_slots)
  get_directory_property(tests TESTS)
  foreach(test IN LISTS tests)
    get_test_property(${test} PROCESSORS slots)
    if(NOT slots)
      covey_test_slots(2 ${test})
    endif()
  endforeach()
endfunction()
