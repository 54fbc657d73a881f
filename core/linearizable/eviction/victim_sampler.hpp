// Finds keys that are among the least used of a partition.

#pragma once

#include "covey/core/linearizable/leader_rows.hpp"
#include "covey/core/linearizable/rows/use_table.hpp"

namespace covey::core {

/// Goes round the keys in their stored order, and picks those that are more
/// idle than three quarters of the recent samples. It picks no fresh key.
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
    /// The policy allows one of the sampled keys to be evicted.
    bool has_evictable_keys = false;
    /// It allows none in the whole partition.
    bool is_exhausted = false;
    /// Many samples in a row had no key that is evictable and not in use.
    bool lacks_idle_keys = false;
  };

  /// The references outlive this object.
  victim_sampler(leader_rows& rows, const use_table& uses)
    : rows_(rows), uses_(uses) {}

  /// With `spares_used_keys`, it picks no key that is in use.
  sample next(const execution_context& context, bool spares_used_keys);

private:
  using visitor = std::function<void(std::string_view, std::string_view)>;

  struct cursor {
    std::string row;
    /// How often it has passed the last row since it found an evictable key.
    /// After two, it has seen all rows.
    unsigned laps = 0;
  };

  /// Visits the next few rows with this prefix, and returns their number.
  size_t read_next(const std::string& prefix, cursor& at, const visitor& visit);
  /// Visits the heads of the next few keys with a TTL, and returns the work.
  size_t read_expiring(const execution_context& context, const visitor& visit);
  void keep_most_idle(std::vector<victim>& keys);

  leader_rows& rows_;
  const use_table& uses_;
  cursor heads_;
  cursor expiries_;
  /// The `recent_writes::mark` to which the laps of the cursors apply.
  uint64_t fresh_mark_ = 0;
  size_t busy_samples_ = 0;
  /// Keys with one hash tag are adjacent, so one sample may have only busy
  /// keys.
  std::deque<uint64_t> recent_idleness_;
};

} // namespace covey::core
