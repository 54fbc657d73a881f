// What a keyspace held when a backup was made.

#pragma once

#include "covey/client/backup/manifest.hpp"

#include <deque>

namespace covey::client {

/// Reads a keyspace from a chain of backups, each row in its newest state, in
/// the order of scans.
class chain_reader {
public:
  struct selection {
    std::string keyspace;
    /// Only the files that overlap these places are read.
    core::key_span places{};
    /// Also returns the rows without a record, for a chain of increments.
    bool keeps_deletions = false;
    /// Reads all valid rows, and `damage` lists the rest.
    bool skips_damage = false;
  };

  /// A backup of `chain` that does not have the keyspace tells nothing of it.
  chain_reader(object_store& store, const backup_chain& chain,
               selection wanted);

  /// False at the end, and at damage unless that is skipped.
  bool next(backup_row& row);
  /// Likewise, but damage throws a `backup_error`.
  bool next_or_throw(backup_row& row);
  /// One line for each damaged file that has been read.
  const std::vector<std::string>& damage() const {
    return damage_;
  }
  uint64_t damaged_blocks() const {
    return damaged_blocks_;
  }

private:
  struct source {
    std::string folder;
    /// The unread files, the last one first.
    std::vector<backup_part> files;
    uint64_t bytes = 0;
    std::optional<row_reader> reader{};
    backup_row head{};
  };

  bool read_head(source& x);
  /// Reads the next row of a source that is not in the heap, and adds it.
  void advance(size_t index);
  bool comes_later(size_t x, size_t y) const;

  object_store& store_;
  selection wanted_;
  /// The oldest backup first.
  std::deque<source> sources_;
  uint64_t total_bytes_ = 1;
  /// The indexes of the sources that have a head.
  std::vector<size_t> heap_;
  /// The last row that was chosen, without its record.
  backup_row last_;
  /// The earlier sources have only outdated parts of the key of `last_`.
  size_t first_current_ = 0;
  std::vector<std::string> damage_;
  uint64_t damaged_blocks_ = 0;
};

} // namespace covey::client
