// The files of an append-only directory.

#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace covey::client {

/// Holds them open, so that a rewrite by a running server cannot remove them.
struct append_only_files {
  append_only_files() = default;
  ~append_only_files();
  append_only_files(const append_only_files&) = delete;
  append_only_files& operator=(const append_only_files&) = delete;

  /// `path` is the manifest, its directory, or the server's `dir`. Returns the
  /// error, or an empty string.
  std::string open(const std::filesystem::path& path);

  /// Paths and descriptors, in the order of loading.
  std::vector<std::pair<std::string, int>> files;
};

/// Whether `file` is NAME.N.base.aof or NAME.N.incr.aof.
bool is_part_of_directory(const std::filesystem::path& file);

/// Whether `file` is NAME.N.base.rdb, and there are files NAME.*.incr.aof
/// beside it, all of them empty.
bool has_only_empty_increments(const std::filesystem::path& file);

} // namespace covey::client
