# Programs that measure. They stand beside coveyd and covey in the build folder.
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

if(COVEY_FUZZ)
  return()
endif()

# covey-bench; the library is what its tests link.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
list(FILTER sources EXCLUDE REGEX "/(main|storm)\\.cpp$")
add_library(covey_load STATIC ${sources})
set_target_properties(covey_load PROPERTIES UNITY_BUILD ${COVEY_UNITY})
target_link_libraries(covey_load PUBLIC covey_command PRIVATE covey_options)
add_executable(covey_bench main.cpp)
set_target_properties(covey_bench PROPERTIES OUTPUT_NAME covey-bench)
target_link_libraries(covey_bench PRIVATE covey_load covey_options)

# A cheap load generator for other stores, and for the Redis and DynamoDB ports.
file(GLOB sources CONFIGURE_DEPENDS peer_load/*.cpp)
add_executable(covey_peer_load ${sources} cpu.cpp histogram.cpp)
target_link_libraries(covey_peer_load PRIVATE covey_dynamodb OpenSSL::SSL covey_options)

# More clients than a cluster can serve, for the test process.overload.
add_executable(covey_storm storm.cpp)
target_link_libraries(covey_storm PRIVATE covey_client CLI11::CLI11 covey_options)

# For bench/counts.py, bench/workloads.py and bench/applications.py.
add_library(covey_counts_shim MODULE counts_shim.c)
target_include_directories(covey_counts_shim SYSTEM PRIVATE ${WIREDTIGER_INCLUDE_DIR})
target_compile_options(covey_counts_shim PRIVATE -fno-sanitize=all)
target_link_options(covey_counts_shim PRIVATE -fno-sanitize=all)
target_link_libraries(covey_counts_shim PRIVATE ${CMAKE_DL_LIBS})
set_target_properties(covey_counts_shim PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})

# Links, gossip and epochs of a large cluster in virtual time (docs/reference/sizing.md).
file(GLOB sources CONFIGURE_DEPENDS members/*.cpp)
add_executable(covey_members_sim ${sources})
set_target_properties(covey_members_sim PROPERTIES UNITY_BUILD ${COVEY_UNITY})
target_link_libraries(covey_members_sim PRIVATE covey_messages CLI11::CLI11 covey_options)
if(NOT COVEY_SANITIZE)
  target_link_options(covey_members_sim PRIVATE -Wl,--no-as-needed)
  target_link_libraries(covey_members_sim PRIVATE ${MIMALLOC})
endif()
