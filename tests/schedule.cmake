# Labels each test by its tier in tiers.txt, and decides which tests run at the same time.
#
# A test has the label of its tier in the build that runs it. The sanitized build runs all unit tests
# and the tests sanitized.*, and these have the label `full`. The release build runs the unit tests of
# the tier `quick`, and all other tests.
#
# ctest runs with 7 job slots, sized for 2 cores, and each test occupies some of them:
#
#   1  tests that run at low priority, or that wait most of the time
#   2  all other tests, so three run at once
#   4  tests that assert on error rates or CPU use under load
#
# ctest starts the test with the highest COST that fits. The tests at low priority have the
# lowest, so they run in the seventh slot and use the CPU time that the others leave.
# `make test` has 4 job slots and `make test-guarantees` has 5, so they run two ordinary tests at once.

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS tiers.txt)
file(STRINGS tiers.txt tier_rows REGEX "^[^#]")
foreach(row IN LISTS tier_rows)
  if(NOT row MATCHES "^(quick|gate|full|long) ([^ ]+)( test_[^ ]+)?$")
    message(FATAL_ERROR "tests/tiers.txt has a row that is not TIER TEST [METHOD]: ${row}")
  endif()
  list(APPEND tiers ${CMAKE_MATCH_1})
  string(REPLACE "." "[.]" pattern ${CMAKE_MATCH_2})
  string(REPLACE "*" ".*" pattern ${pattern})
  list(APPEND tier_patterns "^${pattern}$")
endforeach()

# covey_test_tier(<result> <test>)
function(covey_test_tier result test)
  set(${result} gate PARENT_SCOPE)
  foreach(tier pattern IN ZIP_LISTS tiers tier_patterns)
    if(test MATCHES "${pattern}")
      set(${result} ${tier} PARENT_SCOPE)
      return()
    endif()
  endforeach()
endfunction()

# The tests that have a short version for the sanitized build.
set(sampled_tests ${tier_rows})
list(FILTER sampled_tests INCLUDE REGEX "^full sanitized[.]")
list(TRANSFORM sampled_tests REPLACE "^full sanitized[.]" "")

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

# covey_label_tier(<test>): call it after setting the other labels of the test.
function(covey_label_tier test)
  covey_test_tier(tier ${test})
  get_test_property(${test} LABELS labels)
  if(COVEY_SANITIZE)
    if("unit" IN_LIST labels OR "sanitized" IN_LIST labels)
      set_property(TEST ${test} APPEND PROPERTY LABELS full)
    endif()
  elseif(tier STREQUAL "quick" OR NOT "unit" IN_LIST labels)
    set_property(TEST ${test} APPEND PROPERTY LABELS ${tier})
  endif()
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
    covey_label_tier(${test})
    if(COVEY_SANITIZE MATCHES address)
      # Long allocation stacks and a large quarantine cost time in every test. To see the whole
      # stack of an allocation, run the failing program without ctest.
      set_property(TEST ${test} APPEND PROPERTY ENVIRONMENT_MODIFICATION
        ASAN_OPTIONS=path_list_prepend:malloc_context_size=4:quarantine_size_mb=32)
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
