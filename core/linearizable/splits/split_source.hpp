// The part that the leader of the source has in a split.

#pragma once

#include "covey/core/linearizable/splits/owned_range.hpp"
#include "covey/core/linearizable/splits/range_copy.hpp"

namespace covey::core {

/// Hands out the chunks of a copy in order, and freezes the range with the last
/// one. The copy lives in memory, so it lasts for one term.
class split_source {
public:
  /// The references outlive this object. A chunk has a page of the scan, and up
  /// to eight times as much of changed rows.
  split_source(leader_rows& rows, owned_range& range, uint64_t term,
               size_t page_bytes, raft::planted_bug planted)
    : rows_(rows), range_(range), term_(term), page_bytes_(page_bytes),
      planted_(planted) {}

  /// Drops the copy of a split that has ended.
  void follow(const split_settings& settings) {
    if (is_behind(settings))
      export_.reset();
  }
  bool is_behind(const split_settings& settings) const {
    return export_ && export_->split != settings.split;
  }
  /// Returns an encoded `split_chunk`. `now_ms` is monotonic.
  std::string next_chunk(const export_request& x,
                         const execution_context& context, uint64_t now_ms);

  bool is_exporting() const {
    return export_.has_value();
  }
  /// Writes must wait while the copy advances but has fallen behind them.
  bool holds_writes(uint64_t now_ms) const;
  bool awaits_pins() const {
    return export_ && export_->is_waiting && !rows_.pins().empty();
  }
  bool awaits_locks() const {
    return export_ && export_->awaits_locks;
  }
  /// Where the scan continues; empty if there is none.
  std::string next_row() const {
    return export_ && export_->copy ? export_->copy->cursor() : std::string{};
  }
  /// Of the rows that the scan has read.
  uint64_t scanned_bytes() const {
    return export_ ? export_->scanned_bytes : 0;
  }

private:
  struct running_export {
    explicit running_export(uint64_t era) : split(era) {}

    uint64_t split;
    /// Empty once the range is frozen.
    std::optional<range_copy> copy;
    uint64_t next_sequence = 0;
    /// For a repeated request.
    std::string last_chunk;
    uint64_t last_request_ms = 0;
    uint64_t scanned_bytes = 0;
    bool is_waiting = false;
    bool awaits_locks = false;
  };

  split_chunk make_chunk(running_export& from, range_copy& copy,
                         const execution_context& context);

  leader_rows& rows_;
  owned_range& range_;
  uint64_t term_;
  size_t page_bytes_;
  raft::planted_bug planted_;
  std::optional<running_export> export_;
};

} // namespace covey::core
