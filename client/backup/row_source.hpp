// The rows that one backup of a chain has of a keyspace.

#pragma once

#include "covey/client/backup/manifest.hpp"

#include <utility>

namespace covey::client {

/// Reads the backup's files one after the other.
class row_source {
public:
  /// Returns false at the end, and throws `tool_error` at damage.
  using row_function = std::function<bool(backup_row&)>;

  struct options {
    core::key_span places;
    bool skips_damage = false;
    /// If set, it opens other objects that have the same rows. It is called
    /// once a file turns out to be damaged.
    std::function<row_function()> open_substitute;
  };

  row_source(object_store& store, std::string folder,
             const backup_keyspace& keyspace, options how);

  /// Of the files that overlap the places.
  uint64_t bytes() const {
    return bytes_;
  }
  void set_read_ahead(size_t bytes) {
    read_ahead_ = bytes;
  }
  /// Reads the next row into `head`. False at the end, and at damage unless
  /// that is skipped.
  bool advance();
  /// One line for each damaged file since the last call.
  std::vector<std::string> take_damage() {
    return std::exchange(damage_, {});
  }
  uint64_t damaged_blocks() const {
    return damaged_blocks_;
  }

  backup_row head;

private:
  bool read_from_file();
  /// Whether the substitute has the rows so far, and continues them.
  bool switch_to_substitute(const std::string& problem);

  object_store& store_;
  std::string folder_;
  options how_;
  /// The unread files, the last one first.
  std::vector<backup_part> files_;
  uint64_t bytes_ = 0;
  size_t read_ahead_ = 0;
  std::optional<row_reader> reader_;
  /// Of the current file: the rows that were read, and those that an earlier
  /// reader of it has returned.
  uint64_t file_rows_ = 0;
  uint64_t skipped_rows_ = 0;
  /// Of all returned rows, while there is an unused substitute.
  uint64_t rows_ = 0;
  uint64_t hash_ = 0;
  row_function substitute_;
  std::vector<std::string> damage_;
  uint64_t damaged_blocks_ = 0;
};

} // namespace covey::client
