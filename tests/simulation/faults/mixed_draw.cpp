#include "covey/tests/simulation/faults/mixed_draw.hpp"

#include "covey/tests/simulation/faults/change_operator.hpp"
#include "covey/tests/simulation/faults/mechanism_mix.hpp"
#include "covey/tests/simulation/world/mixed_load.hpp"

#include <algorithm>
#include <array>

namespace covey::simulation {

namespace {

static_assert(static_cast<int>(feature::slow_clock)
                - static_cast<int>(feature::crash)
              == static_cast<int>(faults::kind::slow_clock));

void add_mixed_keyspaces(sim_net& net, const feature_set& drawn,
                         layout& shape) {
  auto epoch = std::make_shared<core::epoch>(*shape.epoch);
  auto add = [&](std::string name, core::conflict_policy policy) {
    auto ks = epoch->keyspaces.front();
    ks.name = std::move(name);
    ks.policy = policy;
    ks.partitions = ks.is_linearizable() ? 1U << net.random()() % 3 : 1;
    ks.layout.may_split = ks.is_linearizable() && has_mechanisms(drawn);
    epoch->keyspaces.push_back(ks);
  };
  for (auto policy : policies_in(drawn))
    add(scratch_keyspace::name_for(policy), policy);
  if (drawn.count(feature::mergeable) > 0)
    add(mergeable_keyspace, core::conflict_policy::mergeable);
  if (has_mechanisms(drawn))
    epoch->keyspaces.push_back(
      draw_bank_keyspace(net, epoch->keyspaces.front(), drawn));
  std::sort(epoch->keyspaces.begin(), epoch->keyspaces.end(),
            [](const auto& x, const auto& y) {
              return x.name < y.name;
            });
  shape.epoch = epoch;
  shape.view = std::make_shared<const core::cluster_view>(epoch);
}

} // namespace

feature_set draw_features(sim_net& net) {
  feature_set result;
  while (policies_in(result).empty()) {
    result.clear();
    for (size_t i = 0; i < static_cast<size_t>(feature::damage); ++i) {
      auto x = static_cast<feature>(i);
      if (net.chance(dimension_of(x) == dimension::fault ? 25 : 40))
        result.insert(x);
    }
  }
  return result;
}

feature_set draw_features_with_mechanisms(sim_net& net) {
  // By dimension.
  constexpr std::array<uint32_t, 4> percents{25, 15, 15, 75};
  feature_set result;
  while (!has_mechanisms(result)) {
    result = {feature::linearizable};
    for (size_t i = 0; i < feature_count; ++i) {
      auto x = static_cast<feature>(i);
      if (net.chance(percents.at(static_cast<size_t>(dimension_of(x)))))
        result.insert(x);
    }
  }
  if (result.count(feature::restore) > 0)
    result.insert(net.chance(50) ? feature::clean_copy : feature::live_copy);
  return result;
}

bool has_mechanisms(const feature_set& drawn) {
  return drawn.lower_bound(feature::damage) != drawn.end();
}

feature_set features_needed_by(planted_bug bug) {
  switch (bug) {
    case planted_bug::abort_parts_after_damage:
      return {feature::damage, feature::partition_split, feature::transaction};
    case planted_bug::keep_incarnation_in_doubt:
      return {feature::clean_copy};
    case planted_bug::build_on_doubt:
      return {feature::mergeable, feature::clean_copy};
    case planted_bug::inherit_expiry:
      return {feature::mergeable, feature::purge};
    case planted_bug::empty_without_closing:
      return {feature::linearizable, feature::split, feature::empty_keyspace};
    case planted_bug::keep_effects_at_limit:
      return {feature::linearizable};
    case planted_bug::share_boot_generation:
      return {feature::linearizable, feature::clean_copy};
    case planted_bug::trust_slow_clock:
      return {feature::linearizable, feature::slow_clock};
    case planted_bug::limit_restores:
      return {feature::mergeable, feature::split};
    case planted_bug::reuse_stale_term:
      return {feature::linearizable, feature::split, feature::freeze};
    default:
      return {};
  }
}

std::vector<core::conflict_policy> policies_in(const feature_set& drawn) {
  using policy = core::conflict_policy;
  std::vector<policy> result;
  for (auto x :
       {policy::siblings, policy::lww, policy::mergeable, policy::linearizable})
    if (drawn.count(feature_of(x)) > 0)
      result.push_back(x);
  return result;
}

feature feature_of(faults::kind x) {
  return static_cast<feature>(static_cast<int>(feature::crash)
                              + static_cast<int>(x));
}

std::vector<faults::kind> fault_kinds_in(const feature_set& drawn) {
  std::vector<faults::kind> result;
  for (auto x : drawn)
    if (x >= feature::crash && x <= feature::slow_clock)
      result.push_back(static_cast<faults::kind>(
        static_cast<int>(x) - static_cast<int>(feature::crash)));
  return result;
}

cluster_options draw_mixed_cluster(sim_net& net, const feature_set& drawn,
                                   planted_bug planted) {
  auto has = [&drawn](feature x) {
    return drawn.count(x) > 0;
  };
  cluster_options result;
  result.planted = planted;
  result.small_limits = true;
  result.shape = draw_layout(net.random());
  add_mixed_keyspaces(net, drawn, result.shape);
  result.shards = 1 + net.random()() % 2;
  result.max_workers = net.chance(50) ? 1 : 3;
  result.sorted_runs = net.chance(30);
  result.distance = std::chrono::milliseconds{net.chance(50) ? 0 : 20};
  result.wrong_clocks = has_wrong_clocks(drawn);
  // Smaller pieces would let few of the large values for eviction commit.
  if (has(feature::pieces))
    result.piece_bytes = has(feature::eviction) ? 2048 : 192;
  result.has_bad_blocks = has(feature::damage) || has(feature::repair);
  result.purges = has(feature::purge);
  result.exchanges = result.purges || net.chance(30);
  result.moves = has(feature::weight);
  result.replicates = has(feature::replication);
  // The episode with full disks may add a node in any seed.
  result.joins = true;
  result.losses = has(feature::lost_disk) || has(feature::clean_copy)
                  || has(feature::live_copy);
  return result;
}

} // namespace covey::simulation
