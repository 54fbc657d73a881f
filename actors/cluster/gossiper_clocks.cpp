// The gossiper's watch over clocks.

#include "covey/actors/cluster/gossiper.hpp"

#include <cstdlib>
#include <set>

namespace covey {

namespace {

/// For the links to measure the clocks of all members that are up.
constexpr uint64_t clock_survey_ms = 2'000;

/// The members of the data centres that share a keyspace with `self`.
std::vector<core::member_index>
possible_replicas(const core::cluster_view& view, core::member_index self,
                  const std::vector<core::member_index>& others) {
  std::set<std::string_view> centres;
  for (const auto& ks : view.keyspaces()) {
    const auto& places = ks.replication.per_data_centre;
    if (ks.removed)
      continue;
    if (places.empty())
      return others;
    if (places.count(view.at(self).data_centre) > 0)
      for (const auto& place : places)
        centres.insert(place.first);
  }
  std::vector<core::member_index> result;
  for (auto m : others)
    if (centres.empty() || centres.count(view.at(m).data_centre) > 0)
      result.push_back(m);
  return result;
}

} // namespace

void gossiper_state::watch_clocks() {
  if (is_planted(planted, planted_bug::believe_clock))
    return;
  std::vector<core::member_index> others;
  for (core::member_index m = 0; m < view->members(); ++m)
    if (m != node->self && view->at(m).state != core::member_state::removed)
      others.push_back(m);
  auto& clocks = node->cluster.clocks;
  auto ours_us = node->machine_ahead_us();
  clock_fallback fallback;
  clocks_watched_since_ms = clocks_watched_since_ms.value_or(now_ms());
  fallback.has_waited = now_ms() >= *clocks_watched_since_ms + clock_survey_ms;
  fallback.replicas = possible_replicas(*view, node->self, others);
  clocks.plant(planted);
  clocks.judge(others, ours_us, fallback);
  auto time_us = clocks.time(ours_us);
  clocks_off.resize(view->members());
  others.push_back(node->self);
  for (auto m : others) {
    auto ahead_us
      = m == node->self ? clocks.ahead(ours_us) : clocks.ahead_of(time_us, m);
    if (clocks.is_off(ahead_us) == clocks_off[m])
      continue;
    clocks_off[m] = !clocks_off[m];
    log_clock(m, ahead_us);
  }
}

void gossiper_state::log_clock(core::member_index m, int64_t ahead_us) const {
  auto seconds = (std::abs(ahead_us) + 500'000) / 1'000'000;
  const auto* side = ahead_us > 0 ? "ahead of" : "behind";
  auto member = name_of(m);
  if (!clocks_off[m])
    node->log->info("gossiper: the clock of {} is back in sync", member);
  else if (m == node->self)
    node->log->warn(
      "gossiper: the clock of this machine is {} s {} the other nodes; using "
      "their time until you correct the system clock",
      seconds, side);
  else
    node->log->warn("gossiper: the clock of {} is {} s {} this node's clock",
                    member, seconds, side);
}

} // namespace covey
