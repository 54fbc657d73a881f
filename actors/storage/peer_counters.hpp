// The highest dots that a shard has received from other shards.

#pragma once

#include "covey/core/leaderless/records/context.hpp"
#include "covey/messages/local.hpp"

#include <cstddef>
#include <vector>

namespace covey {

/// A reconnecting peer compares these counters with its own to detect that its
/// disk has lost writes. They are kept in memory only.
class peer_counters {
public:
  static constexpr size_t capacity = 1024;

  void observe(const core::context& seen);
  /// The highest counter of each listed incarnation that was observed.
  known_counters find(const incarnation_list& list) const;

private:
  /// Sorted, with one dot for each incarnation.
  std::vector<core::dot> highest_;
};

} // namespace covey
