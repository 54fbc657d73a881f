#include "covey/core/linearizable/splits/key_samples.hpp"

#include "covey/core/linearizable/rows/row_format.hpp"
#include "covey/core/linearizable/splits/halving_slot.hpp"

#include <map>

namespace covey::core {

namespace {

constexpr size_t max_load_samples = 4000;
constexpr uint64_t min_load_percent = 25;

template <class Weights>
const auto& heaviest_of(const Weights& x) {
  return std::max_element(x.begin(), x.end(),
                          [](const auto& y, const auto& z) {
                            return y.second < z.second;
                          })
    ->first;
}

} // namespace

void key_samples::offer(std::string_view head, uint64_t weight,
                        uint64_t interval) {
  uint64_t sampled = 0;
  // A fixed step could always meet the same key of a client that cycles.
  for (; gap_ < weight; gap_ += 1 + random_below(2 * interval - 1, random_))
    sampled += interval;
  gap_ -= weight;
  if (sampled != 0 && samples_.size() < max_load_samples)
    samples_.emplace_back(head.substr(0, max_boundary_bytes), sampled);
}

sustained_load key_samples::divide(bool is_ordered) const {
  sustained_load result;
  std::map<uint32_t, uint64_t> slots;
  for (const auto& [head, weight] : samples_)
    slots[row_key::slot_of_head(head)] += weight;
  result.advice.slot
    = halving_slot({slots.begin(), slots.end()}, min_load_percent);
  if (result.advice || slots.empty())
    return result;
  // All keys of an ordered keyspace have the same slot.
  auto slot = heaviest_of(slots);
  std::map<std::string_view, uint64_t> keys;
  std::map<std::string_view, uint64_t> groups;
  for (const auto& [head, weight] : samples_)
    if (row_key::slot_of_head(head) == slot) {
      auto key = row_key::key_at(row_key::place_of_head(head));
      keys[key] += weight;
      groups[is_ordered ? group_of_key(key) : key] += weight;
    }
  if (is_ordered)
    result.advice.key
      = halving_key({keys.begin(), keys.end()}, min_load_percent);
  if (!result.advice)
    result.hot_key = heaviest_of(groups);
  return result;
}

} // namespace covey::core
