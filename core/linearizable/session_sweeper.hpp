// Removes what the rows of the lanes no longer need to hold.

#pragma once

#include "covey/core/base/uuid.hpp"
#include "covey/core/linearizable/leader_rows.hpp"

#include <map>
#include <string>
#include <vector>

namespace covey::core {

/// A lane's row has the results of its last batch, which may be deleted values.
/// A row that has not changed between two passes loses them, and keeps only the
/// number that fences off a late copy of the batch. Such a row of a former
/// member is deleted, because nodes accept nothing from that member.
class session_sweeper {
public:
  /// `rows` outlives the sweeper. No batch is resent for as long as
  /// `period_ms`. Times are monotonic.
  session_sweeper(leader_rows& rows, uint64_t period_ms, uint64_t now_ms)
    : rows_(rows), period_ms_(period_ms), next_pass_ms_(now_ms + period_ms) {}

  bool is_due(uint64_t now_ms) const {
    return now_ms >= next_pass_ms_;
  }
  /// Continues the pass if it is due. `members` is sorted.
  void step(const std::vector<uuid>& members, uint64_t now_ms);

private:
  /// The encoded batch numbers of the rows that may be changed, by row.
  using number_map = std::map<std::string, std::string, std::less<>>;

  leader_rows& rows_;
  uint64_t period_ms_;
  uint64_t next_pass_ms_;
  std::string cursor_{row_key::sessions};
  number_map last_pass_;
  number_map this_pass_;
};

} // namespace covey::core
