// Reads the rows of a range of slots while they change.

#pragma once

#include "covey/core/linearizable/leader_rows.hpp"
#include "covey/core/raft/group_state.hpp"

#include <array>
#include <deque>
#include <unordered_set>

namespace covey::core {

/// Scans the rows once, and repeats each row that changes behind the scan. An
/// element's row does not name its key, so the heads come first, and tell which
/// collections stay. The target trims any other collections of those slots.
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
    return section_ == sections_.size() && changed_.empty() && missed_.empty();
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
  bool is_staying_element(std::string_view row) const;
  bool is_copied(std::string_view row, std::string_view value) const;
  bool is_behind_scan(std::string_view row) const;
  /// Learns from a row whether its collection stays. Only the scan can find
  /// that it does, because no element has been copied by then.
  void note_head(std::string_view row, std::string_view value, bool is_scanned);
  /// Appends rows of `missed_`, and returns the bytes that it has read.
  size_t add_missed_rows(std::string& effects, size_t max_bytes);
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
  /// The prefixes of the heads, the elements, the expiry rows, the garbage and
  /// the request IDs, in the order of the scan.
  std::array<std::string, 5> sections_;
  size_t section_ = 0;
  /// The first row of the section that is not scanned.
  std::string cursor_;
  /// Collections whose elements are not copied.
  std::unordered_set<uint64_t> staying_;
  /// The rest of the rows of collections that were renamed into the range.
  std::deque<key_span> missed_;
  /// With the size of each row.
  std::map<std::string, size_t, std::less<>> changed_;
  size_t changed_bytes_ = 0;
  bool has_overflowed_ = false;
  uint64_t keys_ = 0;
};

} // namespace covey::core
