// The rows that a leader's plain reads see
// (docs/internals/design/linearizable.md).

#pragma once

#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/raft/group_state.hpp"

namespace covey::core {

/// Reads the applied rows, below the leader's *pending* writes. No client knows
/// the outcome of those, so a read can come before them and need not wait. This
/// class tracks the exceptions. It lasts for one term.
class applied_view final : public row_reader {
public:
  /// `overlay` has the pending writes, and outlives this object.
  applied_view(row_layer& overlay, raft::planted_bug planted)
    : overlay_(overlay), planted_(planted) {}

  /// The open entry changes this row.
  void note_change(std::string_view key) {
    if (key.front() != 'd')
      note_bookkeeping(key);
  }
  /// The view must not be used until the open entry is applied.
  void block() {
    blocked_until_ = open_entry;
  }
  /// The open entry has got this index.
  void seal(uint64_t index);
  void applied(uint64_t index) {
    applied_ = index;
  }

  /// False while the applied rows hold half an operation, or do not match what
  /// the leader keeps in memory, such as its range.
  bool is_usable() const {
    return blocked_until_ <= applied_;
  }
  /// The same for readers that see neither the pending writes nor the locks.
  bool is_usable_elsewhere() const {
    return is_usable() && !may_be_acknowledged();
  }
  /// Makes operations read the applied rows, or the overlay again.
  void set_open(bool is_open, leader_notes& notes);
  row_reader& rows_of_operations() {
    return is_open_ ? static_cast<row_reader&>(*this) : overlay_;
  }
  /// Call it at the end of an operation. True if that has read the applied
  /// rows, but changes a row or depends on a pending write. Whatever its
  /// outcome, it must then run again on the overlay.
  bool must_defer(database& db) {
    return is_open_ && has_dependency(db);
  }

  std::optional<std::string_view> get(std::string_view key) override;
  void scan(std::string_view from, std::string_view to,
            const row_visitor& visit) override;
  void scan_backwards(std::string_view from, std::string_view to,
                      const row_visitor& visit) override;
  bool failed() const override {
    return overlay_.failed();
  }

private:
  static constexpr uint64_t open_entry = UINT64_MAX;

  bool has_dependency(database& db);
  void note_bookkeeping(std::string_view key);
  /// A transaction across partitions is acknowledged before its part here is
  /// applied, and its locks end with the pending write.
  bool may_be_acknowledged() const {
    return resolving_until_ > applied_;
  }
  void check_range(std::string_view from, std::string_view to);
  row_reader& rows();

  row_layer& overlay_;
  raft::planted_bug planted_;
  uint64_t applied_ = 0;
  uint64_t blocked_until_ = 0;
  /// The last entry that changes the intent of a transaction.
  uint64_t resolving_until_ = 0;
  bool is_open_ = false;
  bool has_dependency_ = false;
};

} // namespace covey::core
