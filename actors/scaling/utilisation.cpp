#include "covey/actors/scaling/utilisation.hpp"

#include <algorithm>

namespace covey {

utilisation utilisation_between(const process_time& from,
                                const process_time& to, uint64_t ms) {
  auto share = [ms](uint64_t before_us, uint64_t after_us) {
    return static_cast<double>(after_us - std::min(after_us, before_us))
           / static_cast<double>(ms * 1000);
  };
  utilisation result;
  auto processors = share(from.used_us, to.used_us);
  for (size_t i = 0; i < to.loops.size(); ++i) {
    // A thread that has started since counts from 0.
    auto before = i < from.loops.size() ? from.loops[i] : loop_time{};
    const auto& after = to.loops[i];
    auto ran = share(before.used_us, after.used_us);
    auto polled = std::min(share(before.polled_us, after.polled_us), ran);
    auto available
      = std::max(1 - share(before.queued_us, after.queued_us), ran);
    processors -= polled;
    result.workers.push_back(ran > 0 ? (ran - polled) / available : 0);
    result.node = std::max(result.node, result.workers.back());
  }
  result.node = std::max(result.node, processors / to.cores);
  return result;
}

} // namespace covey
