# The CTestTestfile.cmake of build/gate, in which `make test` runs the tests of two builds on one
# schedule. The sanitized programs compile at low priority while the first process tests run.
subdirs(../release ../asan)

add_test(sanitized.build nice -n 19 make -C ../.. sanitized)
set_tests_properties(sanitized.build PROPERTIES
  LABELS gate FIXTURES_SETUP sanitized_programs COST 10000 TIMEOUT 5400)
