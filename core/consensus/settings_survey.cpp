#include "covey/core/consensus/settings_survey.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr uint64_t survey_lifetime_ms = 2000;

} // namespace

uint32_t settings_survey::count_missing(const keyspace& ks,
                                        const epoch_id& epoch,
                                        uint64_t now_ms) {
  std::lock_guard<std::mutex> lock{mutex_};
  auto& x = surveys_[ks.instance];
  x.wanted = std::max(x.wanted, epoch);
  x.until_ms = now_ms + survey_lifetime_ms;
  x.logged.resize(ks.partitions);
  return static_cast<uint32_t>(std::count_if(x.logged.begin(), x.logged.end(),
                                             [&](const epoch_id& logged) {
                                               return logged < epoch;
                                             }));
}

std::vector<partition_id>
settings_survey::open_partitions(const host_share& share, uint64_t now_ms) {
  std::lock_guard<std::mutex> lock{mutex_};
  std::vector<partition_id> result;
  for (auto i = surveys_.begin(); i != surveys_.end();) {
    const auto& [instance, x] = *i;
    if (now_ms >= x.until_ms) {
      i = surveys_.erase(i);
      continue;
    }
    for (uint32_t index = 0; index < x.logged.size(); ++index)
      if (x.logged[index] < x.wanted && share.has({instance, index}))
        result.push_back({instance, index});
    ++i;
  }
  return result;
}

void settings_survey::note_logged(const partition_id& partition,
                                  const epoch_id& epoch) {
  std::lock_guard<std::mutex> lock{mutex_};
  auto i = surveys_.find(partition.instance);
  if (i == surveys_.end() || partition.index >= i->second.logged.size())
    return;
  auto& logged = i->second.logged[partition.index];
  logged = std::max(logged, epoch);
}

} // namespace covey::core
