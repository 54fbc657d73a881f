// Data directories before their first use, and after their last.

#pragma once

#include "covey/storage/failure.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace covey::storage {

/// In a data directory that is known to lack data that it once held; says why.
inline constexpr const char* lost_file = "LOST";
/// There if somebody says so, and most others do not.
inline constexpr const char* doubt_file = "DOUBT";

/// True if `directory` is missing, or nothing of a store was ever in it.
bool is_unused(const std::string& directory);

/// The directories that `set_aside` made of `directory` and that still exist.
/// Only an operator deletes them, because they may have the only copy of a
/// write.
std::vector<std::string> list_set_aside(const std::string& directory);

inline size_t count_set_aside(const std::string& directory) {
  return list_set_aside(directory).size();
}

/// Moves what is in `directory` away, deleting nothing: to "DIRECTORY.lost-N",
/// or, where the directory itself cannot be moved (it is a link or a mount
/// point, or its parent is another user's), into "lost-N" in it. N is `now_s`
/// or the next free number. Returns where it is now, or nothing and an `error`.
std::string set_aside(const std::string& directory, uint64_t now_s,
                      failure& error);

} // namespace covey::storage
