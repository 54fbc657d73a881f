#include "covey/actors/node/partition_signals.hpp"

#include "covey/actors/node/clients/audience_slot.hpp"
#include "covey/actors/node/clients/change_queue.hpp"
#include "covey/actors/node/clients/published_views.hpp"
#include "covey/actors/node/doubt_state.hpp"
#include "covey/actors/node/operation_queue.hpp"
#include "covey/core/linearizable/host_share.hpp"
#include "covey/core/linearizable/replica_budget.hpp"
#include "covey/core/linearizable/settings_survey.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace covey {

void voting_permit::grant(uint64_t voter, uint64_t doubts) {
  if (voter_ == voter && doubts_ == doubts)
    return;
  // `allows` reads in the opposite order, so it never pairs a new number of
  // doubts with an old voter ID.
  voter_ = voter;
  doubts_ = doubts;
}

bool voting_permit::allows(uint64_t voter, const doubt_state& doubt) const {
  auto granted_at = doubts_.load();
  return voter_ == voter && doubt.times_raised() == granted_at;
}

partition_signals::partition_signals()
  : budget(std::make_shared<core::replica_budget>()),
    survey(std::make_shared<core::settings_survey>()),
    changes(std::make_shared<change_queue>()),
    audience(std::make_shared<audience_slot>()),
    large_queue(std::make_shared<operation_queue>()),
    views(std::make_shared<node_views>()), hosts_(core::max_partition_hosts) {}

std::vector<replica_report> partition_signals::replicas() const {
  std::vector<replica_report> result;
  for (const auto& x : hosts_)
    if (auto part = std::atomic_load(&x.replicas))
      result.insert(result.end(), part->begin(), part->end());
  std::sort(result.begin(), result.end(), [](const auto& x, const auto& y) {
    return std::tie(x.keyspace, x.partition)
           < std::tie(y.keyspace, y.partition);
  });
  return result;
}

void partition_signals::replace_replicas(uint32_t worker,
                                         std::vector<replica_report> next,
                                         uint64_t new_until_us) {
  std::map<uint32_t, const replica_report*> by_space;
  auto before = std::atomic_load(&hosts_.at(worker).replicas);
  if (before)
    for (const auto& x : *before)
      by_space[x.space] = &x;
  for (auto& x : next)
    if (const auto* old = by_space[x.space];
        old != nullptr && old->leader == x.leader)
      x.leader_new_until_us = old->leader_new_until_us;
    else if (x.term > 1) // The first leader has no predecessor.
      x.leader_new_until_us = new_until_us;
  std::atomic_store(
    &hosts_.at(worker).replicas,
    std::make_shared<const std::vector<replica_report>>(std::move(next)));
}

bool partition_signals::is_stranded(uint64_t instance) const {
  if (!has_stranded_)
    return false;
  auto all = stranded_.lock();
  return std::any_of(all->begin(), all->end(), [instance](const auto& x) {
    return x.second.count(instance) != 0;
  });
}

void partition_signals::replace_stranded(uint32_t worker,
                                         const std::set<uint64_t>& next) {
  auto all = stranded_.lock();
  if (next.empty())
    all->erase(worker);
  else
    all->insert_or_assign(worker, next);
  has_stranded_ = !all->empty();
}

bool partition_signals::note_configured(uint32_t worker, uint32_t workers,
                                        uint64_t epoch) {
  hosts_.at(worker).configured = epoch;
  return std::all_of(hosts_.begin(), hosts_.begin() + workers,
                     [epoch](const host& x) {
                       return x.configured == epoch;
                     });
}

} // namespace covey
