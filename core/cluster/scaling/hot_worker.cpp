#include "covey/core/cluster/scaling/hot_worker.hpp"

#include "covey/core/cluster/scaling/scaling_advice.hpp"

#include <algorithm>
#include <numeric>

namespace covey::core {

std::string describe_hot_worker(const std::vector<double>& utilisation,
                                uint64_t shards, double target) {
  auto workers = utilisation.size();
  if (workers < 2)
    return {};
  auto busiest = std::max_element(utilisation.begin(), utilisation.end());
  auto sum = std::accumulate(utilisation.begin(), utilisation.end(), 0.0);
  auto others = (sum - *busiest) / static_cast<double>(workers - 1);
  if (*busiest <= target || *busiest <= 2 * others)
    return {};
  auto figures = "worker " + std::to_string(busiest - utilisation.begin())
                 + " is at " + percent(*busiest)
                 + " while the other workers average " + percent(others);
  if (shards < workers)
    return figures + ": only " + std::to_string(shards) + " of "
           + std::to_string(workers)
           + " workers can have a storage shard; raise storage.shards before "
             "adding nodes";
  return figures
         + ": look for a hot key, a hot partition or a single busy "
           "connection; more nodes may not help";
}

} // namespace covey::core
