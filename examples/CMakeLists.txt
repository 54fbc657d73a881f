# Programs that use covey. A part of covey's build, and a project of their own
# that finds an installed covey:
#   cmake -S examples -B build/examples -DCMAKE_PREFIX_PATH=PREFIX
cmake_minimum_required(VERSION 3.25)
if(NOT PROJECT_NAME)
  project(covey_examples LANGUAGES CXX)
  set(CMAKE_CXX_STANDARD 17)
  find_package(covey 0.1 REQUIRED)
endif()

foreach(name shopping_cart leader_election watching_actor supervising_actor counting_actor
        following_transfers)
  add_executable(${name} ${name}.cpp)
  target_link_libraries(${name} PRIVATE covey::client)
endforeach()
