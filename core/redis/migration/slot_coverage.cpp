#include "covey/core/redis/migration/slot_coverage.hpp"

namespace covey::core::migration {

bool slot_coverage::suggests_one_shard() const {
  // So many random slots miss a third of the range with a probability of 1e-20.
  constexpr size_t min_used_slots = 128;
  if (used_.count() < min_used_slots)
    return false;
  size_t gap = 0;
  // The second round finds a gap that spans the last and the first slot.
  for (size_t i = 0; i < 2 * used_.size() && gap < used_.size() / 3; ++i)
    gap = used_[i % used_.size()] ? 0 : gap + 1;
  return gap >= used_.size() / 3;
}

} // namespace covey::core::migration
