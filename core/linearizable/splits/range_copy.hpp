// Reads the rows of a range of slots while they change.

#pragma once

#include "covey/core/linearizable/leader_rows.hpp"
#include "covey/core/raft/group_state.hpp"

#include <array>

namespace covey::core {

/// Scans the rows once, and repeats each row that changes behind the scan. An
/// element's row does not name its key, so all collections are copied, and the
/// target trims those of other slots.
class range_copy {
public:
  /// Observes `rows`, which outlive this object. The context has the split.
  range_copy(leader_rows& rows, const execution_context& context,
             raft::planted_bug planted);
  ~range_copy();
  range_copy(const range_copy&) = delete;
  range_copy& operator=(const range_copy&) = delete;

  /// Appends the changed rows, up to about `max_bytes`.
  void add_changes(std::string& effects, size_t max_bytes);
  /// Appends the next rows of the scan, and returns the bytes that it has read.
  size_t add_page(std::string& effects, size_t max_bytes);

  /// The effects so far add up to the current rows.
  bool is_complete() const {
    return section_ == sections_.size() && changed_.empty();
  }
  /// The keys were flushed, or too many changes have piled up.
  bool is_broken() const {
    return has_overflowed_ || rows_.totals().generation != generation_;
  }
  const std::string& cursor() const {
    return cursor_;
  }
  size_t changed_bytes() const {
    return changed_bytes_;
  }
  /// Of the slots, once the scan has ended.
  uint64_t keys() const {
    return keys_;
  }

private:
  bool is_key_in_range(std::string_view row) const;
  bool is_foreign_expiry(std::string_view row) const;
  bool is_copied(std::string_view row, std::string_view value) const;
  bool is_behind_scan(std::string_view row) const;
  /// The target may have rows with this prefix, so it gets it as garbage.
  void note_drop(std::string_view prefix);
  void note_change(std::string_view row,
                   const std::optional<std::string>& value);

  leader_rows& rows_;
  key_span places_;
  bool hash_tags_;
  bool is_ordered_;
  raft::planted_bug planted_;
  uint32_t generation_;
  /// The prefixes of the data, its garbage and the request IDs, in order.
  std::array<std::string, 3> sections_;
  size_t section_ = 0;
  /// The first row of the section that is not scanned.
  std::string cursor_;
  /// With the size of each row.
  std::map<std::string, size_t, std::less<>> changed_;
  size_t changed_bytes_ = 0;
  bool has_overflowed_ = false;
  uint64_t keys_ = 0;
};

} // namespace covey::core
