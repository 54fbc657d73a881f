#include "covey/core/linearizable/feed_waits.hpp"

namespace covey::core {

void feed_waits::add(const partition_id& partition, uint64_t ticket,
                     uint64_t until_ms) {
  waits_[{partition, ticket}].until_ms = until_ms;
}

bool feed_waits::begin(const partition_id& partition, uint64_t ticket,
                       feed_page* page) {
  auto& x = waits_.at({partition, ticket});
  if (page != nullptr && x.is_woken)
    page->is_at_end = false;
  if (page != nullptr && page->is_at_end) {
    x.page = *page;
    return true;
  }
  waits_.erase({partition, ticket});
  return false;
}

std::vector<feed_waits::ended_wait>
feed_waits::wake(const partition_id& partition) {
  std::vector<ended_wait> result;
  for (auto i = waits_.lower_bound({partition, 0});
       i != waits_.end() && !(partition < i->first.first);) {
    auto& x = i->second;
    if (!x.page) {
      x.is_woken = true;
      ++i;
      continue;
    }
    x.page->is_at_end = false;
    result.emplace_back(i->first.second, std::move(*x.page));
    i = waits_.erase(i);
  }
  return result;
}

std::vector<feed_waits::ended_wait> feed_waits::expire(uint64_t now_ms) {
  std::vector<ended_wait> result;
  for (auto i = waits_.begin(); i != waits_.end();) {
    auto& x = i->second;
    if (!x.page || x.until_ms > now_ms) {
      ++i;
      continue;
    }
    result.emplace_back(i->first.second, std::move(*x.page));
    i = waits_.erase(i);
  }
  return result;
}

} // namespace covey::core
