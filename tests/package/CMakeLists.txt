# A project of somebody else's that gets covey in one of three ways.
cmake_minimum_required(VERSION 3.25)
project(outsider LANGUAGES CXX)
set(CMAKE_CXX_STANDARD 17)

if(HOW STREQUAL "package")
  find_package(covey 0.1 REQUIRED)
elseif(HOW STREQUAL "fetch")
  include(FetchContent)
  FetchContent_Declare(covey GIT_REPOSITORY ${COVEY} GIT_TAG main)
  FetchContent_MakeAvailable(covey)
else()
  add_subdirectory(${COVEY} covey)
endif()

add_executable(outsider outsider.cpp)
target_include_directories(outsider PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(outsider PRIVATE covey::client)
