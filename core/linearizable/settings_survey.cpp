#include "covey/core/linearizable/settings_survey.hpp"

#include "covey/core/cluster/ring/partition_ranges.hpp"

#include <algorithm>

namespace covey::core {

namespace {

constexpr uint64_t survey_lifetime_ms = 2000;

} // namespace

std::shared_ptr<settings_survey::survey>
settings_survey::find_or_start(const keyspace& ks, const epoch_id& epoch,
                               uint64_t now_ms) {
  for (auto known = std::atomic_load(&surveys_);;) {
    survey_list next;
    for (const auto& x : *known)
      if (x->instance == ks.instance && x->wanted == epoch)
        return x;
      else if (now_ms < x->until_ms)
        next.push_back(x);
    auto added = std::make_shared<survey>();
    added->instance = ks.instance;
    added->wanted = epoch;
    added->places = ks.places;
    added->until_ms = now_ms + survey_lifetime_ms;
    for (const auto& x : partition_ranges(ks))
      added->partitions.push_back(x.id);
    std::sort(added->partitions.begin(), added->partitions.end());
    added->confirmed = std::vector<std::atomic<bool>>(added->partitions.size());
    next.push_back(added);
    if (std::atomic_compare_exchange_strong(
          &surveys_, &known,
          std::make_shared<const survey_list>(std::move(next))))
      return added;
  }
}

uint32_t settings_survey::count_missing(const keyspace& ks,
                                        const epoch_id& epoch,
                                        uint64_t now_ms) {
  auto x = find_or_start(ks, epoch, now_ms);
  x->until_ms = now_ms + survey_lifetime_ms;
  return static_cast<uint32_t>(
    std::count(x->confirmed.begin(), x->confirmed.end(), false));
}

std::vector<partition_id>
settings_survey::open_partitions(const host_share& share, uint64_t now_ms) {
  std::vector<partition_id> result;
  auto known = std::atomic_load(&surveys_);
  for (const auto& x : *known)
    for (uint32_t i = 0; now_ms < x->until_ms && i < x->confirmed.size(); ++i)
      if (!x->confirmed[i] && share.has({x->instance, x->partitions[i]}))
        result.push_back({x->instance, x->partitions[i]});
  return result;
}

void settings_survey::note_logged(const partition_id& partition,
                                  const epoch_id& epoch) {
  auto known = std::atomic_load(&surveys_);
  for (const auto& x : *known) {
    const auto& ids = x->partitions;
    auto i = std::lower_bound(ids.begin(), ids.end(), partition.index);
    if (x->instance == partition.instance
        && !(epoch < x->places.changed_in(partition.index, x->wanted))
        && i != ids.end() && *i == partition.index)
      x->confirmed[static_cast<size_t>(i - ids.begin())] = true;
  }
}

} // namespace covey::core
