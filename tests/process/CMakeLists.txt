# Tests with real processes, disks and sockets; each file is one ctest, unless ../tiers.txt divides it.
find_package(Python3 COMPONENTS Interpreter REQUIRED)

add_library(covey_held_reads MODULE held_reads.c)
target_compile_options(covey_held_reads PRIVATE -fno-sanitize=all)
target_link_options(covey_held_reads PRIVATE -fno-sanitize=all)
target_link_libraries(covey_held_reads PRIVATE ${CMAKE_DL_LIBS})

# covey_process_test(<label> <name> <interpreter> <argument>...): the test <label>.<name>.
function(covey_process_test label name python)
  add_test(NAME ${label}.${name} COMMAND ${python} -B ${ARGN})
  set_tests_properties(${label}.${name} PROPERTIES
    LABELS ${label} TIMEOUT 450
    ENVIRONMENT "COVEY_BIN=$<TARGET_FILE_DIR:coveyd>;PYTHONPATH=${PROJECT_SOURCE_DIR}")
  # These compare the replies to thousands of single writes, and would mostly wait for syncs.
  if(name MATCHES "_compare$" AND IS_DIRECTORY /dev/shm)
    set_property(TEST ${label}.${name} APPEND PROPERTY
      ENVIRONMENT TMPDIR=/dev/shm COVEYD_STORAGE_MIN_FREE_MB=0)
  endif()
endfunction()

# covey_process_file(<name> <interpreter> <file>): one test process.<name>.<part> for each part in
# ../tiers.txt, and the test process.<name> for the rest of the file.
function(covey_process_file name python file)
  set(part_row "^[a-z]+ process[.](${name}[.][^ ]+) (.+)$")
  set(rows ${tier_rows})
  list(FILTER rows INCLUDE REGEX "${part_row}")
  if(NOT rows)
    covey_process_test(process ${name} ${python} ${file})
    return()
  endif()
  # unittest can select methods but cannot exclude them, so the rest is selected by name too.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  file(READ ${file} text)
  string(REGEX MATCHALL "def test[A-Za-z0-9_]*" rest "${text}")
  list(TRANSFORM rest REPLACE "^def " "")
  set(parts)
  foreach(row IN LISTS rows)
    string(REGEX REPLACE "${part_row}" "\\1" part ${row})
    string(REGEX REPLACE "${part_row}" "\\2" method ${row})
    if(NOT method IN_LIST rest)
      message(FATAL_ERROR "tests/tiers.txt names ${method}, which ${file} does not define")
    endif()
    list(REMOVE_ITEM rest ${method})
    list(APPEND parts ${part})
    list(APPEND options_of_${part} -k*.${method})
  endforeach()
  list(REMOVE_DUPLICATES parts)
  foreach(part IN LISTS parts)
    covey_process_test(process ${part} ${python} ${file} ${options_of_${part}})
  endforeach()
  list(TRANSFORM rest PREPEND -k*.)
  covey_process_test(process ${name} ${python} ${file} ${rest})
endfunction()

file(GLOB_RECURSE files CONFIGURE_DEPENDS *_test.py)
foreach(file IN LISTS files)
  get_filename_component(name ${file} NAME)
  string(REPLACE "_test.py" "" name ${name})
  set(python ${Python3_EXECUTABLE})
  # Debian's interpreter finds Debian's boto3.
  if(name MATCHES "^archive_|^rollback$|^dynamodb_" AND EXISTS /usr/bin/python3)
    set(python /usr/bin/python3)
  endif()
  if(name STREQUAL released_data)
    covey_process_test(process released_data ${python} ${file} -k *reads_the_same)
    covey_process_test(process released_data_shards ${python} ${file} -k more_shards)
  else()
    covey_process_file(${name} ${python} ${file})
  endif()
  if(COVEY_SANITIZE AND process.${name} IN_LIST sampled_tests)
    covey_process_test(sanitized process.${name} ${python} ${file})
    set_tests_properties(sanitized.process.${name} PROPERTIES TIMEOUT 900 COST 100)
    set_property(TEST sanitized.process.${name} APPEND PROPERTY
      ENVIRONMENT ${without_leak_check} COVEY_COMMANDS=1000)
  endif()
endforeach()
set_tests_properties(process.archive_faults process.package process.moves process.dynamodb_copy_faults
  process.dynamodb_opentofu process.dynamodb_opentofu.default_mode PROPERTIES TIMEOUT 900)
# Compiles in the background unless it is cached. Skipped if the history lacks the commit.
add_test(NAME process.release_from_git_history
  COMMAND ${low_priority} ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/harness/releases.py)
set_tests_properties(process.release_from_git_history PROPERTIES
  LABELS process TIMEOUT 3000 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR})
covey_process_test(process chores /usr/bin/python3 ${PROJECT_SOURCE_DIR}/tests/containers/chores_test.py)
set_tests_properties(process.chores PROPERTIES DEPENDS process.release_from_git_history TIMEOUT 1500)
set_tests_properties(process.upgrade process.rollback PROPERTIES
  DEPENDS process.release_from_git_history TIMEOUT 900)
set_property(TEST process.release_from_git_history process.chores process.rollback process.upgrade
  APPEND PROPERTY LABELS last_release)
# It compares what is served in one phase with another one.
set_tests_properties(process.overload PROPERTIES RUN_SERIAL ON)
# Waiting for a processor counts as utilisation, so a busy machine never retires a node.
set_tests_properties(process.autoscale PROPERTIES RUN_SERIAL ON)
# Its largest read must end within the election timeout, or the leader is replaced.
set_tests_properties(process.linearizable_redis PROPERTIES RUN_SERIAL ON)
# Their libraries keep their default timeouts of about a second.
set_tests_properties(process.memcached_clients process.memcached_faults PROPERTIES RUN_SERIAL ON)
set_property(TEST process.archive_faults process.power_loss APPEND PROPERTY ENVIRONMENT COVEY_SEED=1)
# Its six new nodes must join as one change, also on a machine that starts them slowly.
set_property(TEST process.batches.doubling APPEND PROPERTY ENVIRONMENT COVEYD_MOVES_JOIN_WINDOW_MS=10000)
# The stores of the releases have fixed ports.
set_tests_properties(process.released_data process.released_data_shards process.upgrade PROPERTIES
  RESOURCE_LOCK released_ports)

# Seconds: the longest begin first, so that none is left alone at the end.
foreach(long released_data:80 join:85 quotas:85 purge.absent_node:80 smoke:60 batches:75 forming:70 linearizable_recovery:70 data_centres:65 durability:60
        mergeable_purge:50 linearizable_members:45 linearizable_disaster:45 merge:45 ordered:45 membership:45
        availability:40 transactions:40 refusals:40 users:40 long_operations:40 redis_compare:40 clocks:35
        replication:35 tls:35 redis_scripts:35 linearizable_backup:35 package:30 memcached:30 redis_pubsub:30
        linearizable_native:30 workers:30 redis_migration:30 hints:25 startup:25 redis:25 cache:25 backup:25
        live_import:50 cluster_import:90 full_disk:25 requests:25)
  string(REPLACE ":" ";" long ${long})
  list(GET long 0 name)
  list(GET long 1 seconds)
  set_tests_properties(process.${name} PROPERTIES COST ${seconds})
endforeach()

covey_test_slots(1 process.release_from_git_history process.purge
  process.forming process.linearizable_disaster process.startup)
covey_test_slots(4 process.autoscale process.dynamodb_faults process.kill process.moves
  process.redis_apps process.redis_failover process.region_apps process.slow_links process.split process.upgrade
  process.batches.doubling process.moves.join_and_leave)
# Its requests time out after a second, and it must extend a time to live of 3 seconds in time.
covey_test_slots(4 process.mergeable_purge)

covey_default_test_slots()
