# Failing disks and damaged files.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_library(covey_fault MODULE fault.c)
target_compile_options(covey_fault PRIVATE -fno-sanitize=all)
target_link_options(covey_fault PRIVATE -fno-sanitize=all)
target_link_libraries(covey_fault PRIVATE ${CMAKE_DL_LIBS})

add_executable(covey_store_under_test store_main.cpp)
target_link_libraries(covey_store_under_test PRIVATE covey_storage covey_options)

foreach(name refusals failing_disks full_disks damaged_files damaged_segments
             failing_compaction)
  add_test(NAME storage.faults.${name}
           COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py
                   $<TARGET_FILE:covey_store_under_test> $<TARGET_FILE:covey_fault>)
  set_tests_properties(storage.faults.${name} PROPERTIES LABELS "process;storage" TIMEOUT 180
    ENVIRONMENT "ASAN_OPTIONS=verify_asan_link_order=0:detect_leaks=0")
endforeach()

covey_default_test_slots()
