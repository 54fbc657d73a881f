// Writes sorted rows to as many files as they need.

#pragma once

#include "covey/client/backup/row_file.hpp"

#include <optional>

namespace covey::client {

/// Where and how the files of one keyspace are written.
struct part_target {
  object_store& store;
  std::string folder;
  /// The start of the files' names.
  std::string stem;
  row_format format = row_format::with_parts;
  bool encrypts = false;
};

class part_writer {
public:
  /// Writers with the same target have different numbers.
  explicit part_writer(part_target to, size_t number = 0)
    : to_(std::move(to)), number_(number) {}

  /// Begins a file unless one is open. Without this, no rows give no file.
  row_writer& open();
  void add(const backup_row& row);
  std::vector<backup_part> finish();

private:
  void close();

  part_target to_;
  size_t number_;
  std::optional<row_writer> file_;
  std::vector<backup_part> finished_;
};

} // namespace covey::client
