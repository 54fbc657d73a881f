# Writes the definition of core::build_commit() to OUTPUT, if it has changed.
cmake_minimum_required(VERSION 3.25)
get_filename_component(root "${CMAKE_CURRENT_LIST_DIR}" DIRECTORY)

# `git archive` fills this in (.gitattributes).
set(hash "$Format:%H$")
set(modified "")
# Without a .git of our own, git would describe an enclosing repository.
if(NOT hash MATCHES "^[0-9a-f]+$" AND EXISTS "${root}/.git")
  execute_process(COMMAND git -C "${root}" rev-parse HEAD
    OUTPUT_VARIABLE hash OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  execute_process(COMMAND git -C "${root}" --no-optional-locks status --porcelain -uno
    OUTPUT_VARIABLE modified ERROR_QUIET)
endif()

set(commit unknown)
if(hash MATCHES "^[0-9a-f]+$")
  string(SUBSTRING ${hash} 0 7 commit)
  if(modified)
    string(APPEND commit -dirty)
  endif()
endif()

file(CONFIGURE OUTPUT "${OUTPUT}" @ONLY CONTENT [[
#include "covey/core/base/build.hpp"

const char* covey::core::build_commit() {
  return "@commit@";
}
]])
