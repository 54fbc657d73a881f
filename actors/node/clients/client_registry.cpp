#include "covey/actors/node/clients/client_registry.hpp"

#include "covey/messages/client_operations.hpp"

#include <algorithm>
#include <numeric>
#include <utility>

namespace covey {

namespace {

client_summary summarize(const client_identity& identity,
                         const client_activity& activity, uint64_t now_us) {
  auto requests = [&activity](client_verb verb) {
    return activity.requests[static_cast<size_t>(verb)].load();
  };
  client_summary result;
  result.process = identity.process;
  auto& row = result.row;
  row.set_address(identity.address);
  row.set_agent(identity.agent);
  row.set_user(activity.labels.get(client_label::user));
  row.set_name(activity.labels.get(client_label::name));
  row.set_library(activity.labels.get(client_label::library));
  row.set_library_version(activity.labels.get(client_label::library_version));
  row.set_connected_s((now_us - std::min(now_us, identity.opened_us))
                      / 1'000'000);
  row.set_puts(requests(client_verb::put));
  row.set_gets(requests(client_verb::get));
  row.set_scans(requests(client_verb::scan));
  row.set_failed(activity.failed);
  row.set_in_flight(activity.in_flight);
  row.set_bytes_in(activity.bytes_in);
  row.set_bytes_out(activity.bytes_out);
  return result;
}

} // namespace

client_registry::registration
client_registry::add(client_identity identity,
                     const client_activity& activity) {
  std::unique_lock<std::mutex> guard{mutex_};
  auto position
    = entries_.insert(entries_.end(), entry{std::move(identity), &activity});
  guard.unlock();
  return {nullptr, [self = shared_from_this(), position](void*) {
            std::lock_guard<std::mutex> erasing{self->mutex_};
            self->entries_.erase(position);
          }};
}

std::vector<client_summary> client_registry::busiest(size_t limit,
                                                     uint64_t now_us) const {
  if (limit == 0)
    return {};
  std::lock_guard<std::mutex> guard{mutex_};
  // The totals are copied, because the counters may change during the sort.
  std::vector<std::pair<uint64_t, const entry*>> sorted;
  sorted.reserve(entries_.size());
  for (const auto& client : entries_) {
    const auto& requests = client.activity->requests;
    sorted.emplace_back(
      std::accumulate(requests.begin(), requests.end(), uint64_t{0}), &client);
  }
  auto count = std::min(sorted.size(), limit);
  auto end = sorted.begin() + static_cast<ptrdiff_t>(count);
  std::partial_sort(sorted.begin(), end, sorted.end(),
                    [](const auto& x, const auto& y) {
                      return x.first > y.first;
                    });
  std::vector<client_summary> result;
  result.reserve(count);
  for (auto i = sorted.begin(); i != end; ++i)
    result.push_back(
      summarize(i->second->identity, *i->second->activity, now_us));
  return result;
}

} // namespace covey
