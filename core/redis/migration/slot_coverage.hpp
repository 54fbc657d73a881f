// Recognizes the keys of one shard of a Redis Cluster. Its files do not say
// where they come from.

#pragma once

#include "covey/core/cluster/ring/slot.hpp"

#include <bitset>

namespace covey::core::migration {

class slot_coverage {
public:
  void add(std::string_view key) {
    used_.set(slot_of(key, true));
  }

  /// Whether the keys leave out a range of slots that is too wide for chance.
  /// False for few keys, and for a shard whose slots are scattered.
  bool suggests_one_shard() const;

private:
  std::bitset<slot_count> used_;
};

} // namespace covey::core::migration
