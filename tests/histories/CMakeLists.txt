# Linearizability of Redis commands on real nodes under faults (docs/internals/developing.md).
add_test(NAME histories.checker
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/checker_test.py)
set_tests_properties(histories.checker PROPERTIES LABELS "unit;histories" TIMEOUT 60)

add_test(NAME histories.short
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/histories.py --seconds 4 --cut-if-able)
add_test(NAME histories.kill
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/histories.py --seconds 4 --faults kill)
add_test(NAME histories.cut
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/histories.py --seconds 12 --faults cut
          --policies linearizable --rate 30)
add_test(NAME histories.cache
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/cache_histories.py --seconds 1)
set_tests_properties(histories.short histories.kill histories.cut histories.cache PROPERTIES
  LABELS "process;histories" TIMEOUT 600 COST 60
  ENVIRONMENT "COVEY_BIN=$<TARGET_FILE_DIR:coveyd>")

covey_test_slots(4 histories.short histories.kill histories.cut)
covey_default_test_slots()
