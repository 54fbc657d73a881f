// The changes of many keys, sorted in bounded memory.

#pragma once

#include "covey/client/backup/object_store.hpp"
#include "covey/core/values/collection_patch.hpp"

namespace covey::client {

/// What is known of all changes of one key since a point.
struct key_change {
  /// The key existed at the point.
  bool existed = false;
  /// Otherwise only the elements in `spans` have changed.
  bool is_whole = true;
  /// As in `core::element_changes`.
  uint64_t old_first = 0;
  core::span_set spans{};
};

/// What exceeds the memory goes to a temporary file, as sorted runs. Failures
/// throw `tool_error`.
class key_changes {
public:
  /// By place.
  using batch = std::map<std::string, key_change>;

  explicit key_changes(uint64_t max_bytes) : max_bytes_(max_bytes) {}

  /// `x` is later than the changes that were added before.
  void add(std::string place, key_change x);
  bool empty() const {
    return recent_.empty() && runs_.empty();
  }
  /// Removes the lowest places that fit into the memory. Nothing may be added
  /// afterwards.
  batch take_batch();

private:
  /// The unread part of a run in the file.
  struct run {
    uint64_t offset = 0;
    uint64_t end = 0;
    /// The entries that were read and not taken.
    batch head{};
  };

  void spill();
  void read_block(run& x);

  uint64_t max_bytes_;
  batch recent_;
  uint64_t recent_bytes_ = 0;
  file_ptr file_;
  uint64_t file_bytes_ = 0;
  /// The oldest first.
  std::vector<run> runs_;
};

} // namespace covey::client
