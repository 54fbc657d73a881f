# Tests with real processes, disks and sockets; each file is one ctest.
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

# The gate runs these against the sanitized coveyd, and `make test-slow` against the release build.
set(port_tests dynamodb_http memcached_compare redis_compare redis_scripts)

file(GLOB_RECURSE files CONFIGURE_DEPENDS *_test.py)
foreach(file IN LISTS files)
  get_filename_component(name ${file} NAME)
  string(REPLACE "_test.py" "" name ${name})
  set(python ${Python3_EXECUTABLE})
  # Debian's interpreter finds Debian's boto3.
  if(name MATCHES "^archive_|^dynamodb_(access|backup|clients|faults|regions)$" AND EXISTS /usr/bin/python3)
    set(python /usr/bin/python3)
  endif()
  if(name STREQUAL released_data)
    covey_process_test(process released_data ${python} ${file} -k *reads_the_same)
    covey_process_test(process released_data_shards ${python} ${file} -k more_shards)
  else()
    covey_process_test(process ${name} ${python} ${file})
  endif()
  if(COVEY_SANITIZE AND name IN_LIST port_tests)
    covey_process_test(sanitized ${name} ${python} ${file})
    set_tests_properties(sanitized.${name} PROPERTIES TIMEOUT 900 COST 100)
    set_property(TEST sanitized.${name} APPEND PROPERTY
      ENVIRONMENT ${without_leak_check} COVEY_COMMANDS=1000)
  endif()
endforeach()
set_tests_properties(process.archive_faults process.package process.moves PROPERTIES TIMEOUT 900)
# Compiles in the background unless it is cached. Skipped if the history lacks the commit.
add_test(NAME process.release_from_git_history
  COMMAND ${low_priority} ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/tests/harness/releases.py)
set_tests_properties(process.release_from_git_history PROPERTIES
  LABELS process TIMEOUT 3000 ENVIRONMENT PYTHONPATH=${PROJECT_SOURCE_DIR})
set_tests_properties(process.upgrade process.upgrade_backup process.conversion process.region_upgrade PROPERTIES
  DEPENDS process.release_from_git_history TIMEOUT 900)
# It compares what is served in one phase with another one.
set_tests_properties(process.overload PROPERTIES RUN_SERIAL ON)
# Waiting for a processor counts as utilisation, so a busy machine never retires a node.
set_tests_properties(process.autoscale PROPERTIES RUN_SERIAL ON)
# Its largest read must end within the election timeout, or the leader is replaced.
set_tests_properties(process.linearizable_redis PROPERTIES RUN_SERIAL ON)
# Its libraries keep their default timeouts of about a second.
set_tests_properties(process.memcached_clients PROPERTIES RUN_SERIAL ON)
set_property(TEST process.power_loss APPEND PROPERTY ENVIRONMENT COVEY_SEED=1)
# The stores of the releases have fixed ports.
set_tests_properties(process.released_data process.released_data_shards process.upgrade PROPERTIES
  RESOURCE_LOCK released_ports)

# Seconds: the longest begin first, so that none is left alone at the end.
foreach(long released_data:50 join:85 quotas:85 purge:80 batches:75 forming:70 linearizable_recovery:70 data_centres:65 durability:60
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

covey_test_slots(1 process.release_from_git_history process.purge process.mergeable_purge
  process.forming process.linearizable_disaster process.startup)
covey_test_slots(4 process.autoscale process.dynamodb_faults process.kill process.moves
  process.redis_apps process.redis_failover process.region_apps process.slow_links process.split process.upgrade)

# They need the programs of an earlier release.
covey_slow_tests(process.release_from_git_history process.conversion process.region_upgrade process.upgrade
  process.upgrade_backup)
# The longest scenarios, and those that leave little of the machine to other tests.
foreach(name archive_faults archive_retention archive_tools
        autoscale availability balance batches clocks cluster_import data_centres disaster durability dynamodb_faults
        dynamodb_regions failing_files forming join kill linearizable_backup linearizable_disaster linearizable_members
        linearizable_recovery linearizable_redis load_split long_operations memcached_clients membership merge
        mergeable_purge moves ordered overload package purge quota_faults quotas redis_apps
        redis_failover region_apps region_leaders released_data_shards replication reshard restored
        slow_links split ${port_tests})
  covey_slow_tests(process.${name})
endforeach()
covey_default_test_slots()
