// Finds keys that are among the least used of a partition.

#pragma once

#include "covey/core/linearizable/leader_rows.hpp"
#include "covey/core/linearizable/rows/use_table.hpp"

namespace covey::core {

/// Goes round the keys in their stored order, and picks those that are more
/// idle than three quarters of the recent samples.
class victim_sampler {
public:
  struct victim {
    /// A lower value later means that the key has been used.
    uint64_t idleness = 0;
    std::string key;
  };

  struct sample {
    /// The most idle key is last.
    std::vector<victim> victims;
    /// Rows that were read.
    size_t work = 0;
    /// The policy allows no key to be evicted.
    bool is_exhausted = false;
  };

  /// The references outlive this object.
  victim_sampler(leader_rows& rows, const use_table& uses)
    : rows_(rows), uses_(uses) {}

  sample next(const execution_context& context);

private:
  using visitor = std::function<void(std::string_view, std::string_view)>;

  /// Visits the next few rows with this prefix, and returns their number.
  size_t read_next(const std::string& prefix, std::string& cursor,
                   const visitor& visit);
  void keep_most_idle(std::vector<victim>& keys);

  leader_rows& rows_;
  const use_table& uses_;
  std::string head_cursor_;
  std::string expiry_cursor_;
  /// Keys with one hash tag are adjacent, so one sample may have only busy
  /// keys.
  std::deque<uint64_t> recent_idleness_;
};

} // namespace covey::core
