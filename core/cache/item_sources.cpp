#include "covey/core/cache/item_sources.hpp"

#include <algorithm>

namespace covey::core {

namespace {

/// Beyond this, the oldest two periods are joined, which only causes misses.
constexpr size_t max_avoided_periods = 16;

} // namespace

void item_sources::port_history::set_avoided(bool is_avoided,
                                             uint64_t next_version) {
  if (is_avoided == (avoided.back().end == UINT64_MAX))
    return;
  if (is_avoided)
    avoided.push_back({next_version});
  else
    avoided.back().end = next_version;
  limit_periods();
}

void item_sources::port_history::end_idleness(uint64_t next_version) {
  is_idle = false;
  avoided.insert(avoided.end() - 1, {used_until, next_version});
  limit_periods();
}

void item_sources::port_history::limit_periods() {
  if (avoided.size() <= max_avoided_periods)
    return;
  avoided[1] = {std::min(avoided[0].first, avoided[1].first),
                std::max(avoided[0].end, avoided[1].end)};
  avoided.erase(avoided.begin());
}

bool item_sources::port_history::was_avoided(uint64_t version) const {
  return (is_idle && version >= used_until)
         || std::any_of(avoided.begin(), avoided.end(),
                        [version](const period& x) {
                          return x.first <= version && version < x.end;
                        });
}

bool item_sources::update(item_source port, const port_status& status,
                          uint64_t next_version) {
  history_of(std::max(port, status.predecessor));
  auto& x = ports_[port];
  auto old = x.status;
  auto is_replaced = status.occupant != old.occupant;
  if (is_replaced)
    x = {};
  if (status.predecessor != 0
      && (is_replaced || status.predecessor != old.predecessor))
    x.avoided = ports_[status.predecessor].avoided;
  x.status = status;
  x.set_avoided(status.is_avoided, next_version);
  x.is_idle = x.is_idle || status.idlings != old.idlings;
  if (status.restarts != old.restarts)
    x.min_own_version = next_version;
  if (status.is_returning)
    x.returned_at = UINT64_MAX;
  else if (status.returns != old.returns || x.returned_at == UINT64_MAX)
    x.returned_at = next_version;
  if (!is_replaced && status.drops == old.drops)
    return false;
  x.min_version = next_version;
  x.items = 0;
  return true;
}

bool item_sources::is_hidden(item_source source, uint64_t version,
                             item_source reader) const {
  if (source == 0 || reader == 0)
    return false;
  if (source == reader)
    return version < ports_[source].min_own_version;
  return ports_[source].status.is_hidden
         || (reader < ports_.size() && version < ports_[reader].returned_at
             && ports_[reader].was_avoided(version));
}

void item_sources::reset_counts() {
  for (auto& x : ports_)
    x.items = 0;
}

void item_sources::add_share(item_source port, port_share& total) const {
  for (size_t i = 0; i < ports_.size(); ++i) {
    (i == port ? total.own : total.others) += ports_[i].items;
    (i == port ? total.own_calls : total.other_calls) += ports_[i].calls;
  }
}

} // namespace covey::core
