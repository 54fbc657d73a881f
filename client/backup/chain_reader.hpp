// What a keyspace held when a backup was made.

#pragma once

#include "covey/client/backup/row_source.hpp"
#include "covey/core/values/patch_merger.hpp"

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
    /// For a chain of increments: also returns the rows without a record, and
    /// the patches of collections that the chain does not have whole.
    bool keeps_deletions = false;
    /// Reads all valid rows, and `damage` lists the rest.
    bool skips_damage = false;
  };

  /// A backup of `chain` that does not have the keyspace tells nothing of it.
  chain_reader(object_store& store, const backup_chain& chain,
               selection wanted);
  chain_reader(const chain_reader&) = delete;
  chain_reader& operator=(const chain_reader&) = delete;

  /// False at the end, and at damage unless that is skipped.
  bool next(backup_row& row);
  /// Likewise, but damage throws a `tool_error`.
  bool next_or_throw(backup_row& row);
  /// One line for each damaged file that has been read.
  const std::vector<std::string>& damage() const {
    return damage_;
  }
  uint64_t damaged_blocks() const;

private:
  bool is_stopped() const {
    return !damage_.empty() && !wanted_.skips_damage;
  }
  bool comes_later(size_t x, size_t y) const;
  /// Call it after a source that is not in the heap has tried to advance.
  void requeue(size_t index, bool has_head);
  /// The source has a row of the current key.
  bool has_key(size_t index) const;
  /// Returns that row.
  backup_row take_row(size_t index);
  void skip_key(size_t index);
  /// Makes the next key the current one. False at the end.
  bool begin_key();
  void begin_patches();
  /// Both are false once the current key has no further row.
  bool next_stored_row(backup_row& row);
  bool next_patched_row(backup_row& row);

  selection wanted_;
  /// The oldest backup first.
  std::deque<row_source> sources_;
  /// The indexes of the sources whose heads follow the current key.
  std::vector<size_t> heap_;
  /// Those whose heads have the current key, the newest first.
  std::vector<size_t> current_;
  /// The current key. If it has patches, this has the newest one's record and
  /// the number of the next part.
  backup_row key_;
  std::optional<core::patch_merger> merger_;
  /// The first part of a patched collection, while the row before it is used.
  std::optional<backup_row> waiting_;
  std::vector<std::string> damage_;
};

} // namespace covey::client
