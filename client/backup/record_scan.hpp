// Reads a range of slots as the rows of a backup.

#pragma once

#include "covey/client/backup/partition_snapshots.hpp"
#include "covey/client/backup/row_file.hpp"

namespace covey::client {

/// What decides the slot of a key.
enum class slot_rule : uint8_t {
  whole_key,
  hash_tag,
  /// Every key has slot 0.
  ordered,
};

inline slot_rule slot_rule_of(const wire::KeyspaceStatus& x) {
  return x.ordered()     ? slot_rule::ordered
         : x.hash_tags() ? slot_rule::hash_tag
                         : slot_rule::whole_key;
}

inline uint32_t slot_by_rule(slot_rule rule, std::string_view key) {
  return rule == slot_rule::ordered
           ? 0
           : core::slot_of(key, rule == slot_rule::hash_tag);
}

/// Retries a page while nodes restart, and numbers the parts of large hashes
/// and sets.
class record_scan {
public:
  struct source {
    /// Names the keyspace.
    request_options how;
    slot_rule slots = slot_rule::whole_key;
    uint32_t first_slot = 0;
    uint32_t end_slot = core::slot_count;
    /// Null: the scan is not a snapshot.
    partition_snapshots* snapshots = nullptr;
    /// Only in an ordered keyspace.
    core::key_span keys{};
    /// Not empty: reads only the keys at these sorted places of the snapshot.
    /// An absent key gives a row without a record.
    std::vector<std::string> only{};
  };

  /// `is_stopped` ends retries. `kv` and the snapshots outlive the scan.
  record_scan(client& kv, source from, std::function<bool()> is_stopped);

  /// Replaces `rows` with the next page, which may be empty. False at the end,
  /// and after an error.
  bool next(std::vector<backup_row>& rows);
  /// All earlier slots have been read.
  uint32_t slot() const {
    return cursor_.slot;
  }
  const result& error() const {
    return error_;
  }

private:
  scan_page read_page();
  /// Moves the cursor up to the next listed key, and returns a batch of them.
  std::vector<std::string> next_listed_keys();
  /// Adds the listed keys before `place` as absent ones.
  void pass_listed_keys(const std::string& place,
                        std::vector<backup_row>& rows);
  /// Whether the page's next key is wanted. A node of 0.6.0 returns all keys
  /// until a new cluster has decided its version.
  bool take_listed_key(const backup_row& row, std::vector<backup_row>& rows);
  void add_part(backup_row row, bool is_last, std::vector<backup_row>& rows);
  bool fail(errc code, std::string text);

  client& kv_;
  source source_;
  std::function<bool()> is_stopped_;
  scan_cursor cursor_;
  /// Of the collection that the cursor is in.
  uint32_t parts_ = 0;
  /// The index of the first place in `source_.only` that has no row yet.
  size_t listed_ = 0;
  result error_;
};

} // namespace covey::client
