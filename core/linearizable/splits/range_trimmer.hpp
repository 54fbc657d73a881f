// Deletes the keys that a split has left on the wrong side.

#pragma once

#include "covey/core/linearizable/splits/owned_range.hpp"

namespace covey::core {

/// No operation sees these keys, so their deletion has no feed records.
class range_trimmer {
public:
  /// The references outlive this object.
  range_trimmer(leader_rows& rows, owned_range& range)
    : rows_(rows), range_(range) {}

  bool has_work() const {
    return range_.may_sweep() && range_.state().must_trim
           && !rows_.is_damaged();
  }
  /// Deletes up to `budget` keys, and returns how many.
  size_t trim(const split_settings& settings, size_t budget);

private:
  void remove(const std::string& row, const std::optional<key_head>& head,
              bool is_above);

  leader_rows& rows_;
  owned_range& range_;
  /// Skips the deleted rows, which are slow to seek over.
  std::string cursor_;
  /// The range that the cursor is for.
  partition_bounds kept_;
};

} // namespace covey::core
