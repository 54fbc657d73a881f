#include "covey/tests/simulation/faults/merge_scenario.hpp"

#include "covey/tests/simulation/faults/draws.hpp"
#include "covey/tests/simulation/faults/epoch_operator.hpp"
#include "covey/tests/simulation/faults/recovery.hpp"
#include "covey/tests/simulation/world/merge_workload.hpp"

namespace covey::simulation {

namespace {

/// Long enough for a watermark to advance twice.
constexpr std::chrono::seconds merge_outage{45};
constexpr std::chrono::seconds merge_purge_limit{180};

cluster_options draw_merge_cluster(sim_net& net, scenario_options options) {
  options.purge = options.purge || options.seed % 10 == 0;
  auto result = draw_cluster(net, options);
  // The checker needs a bound on clock errors.
  result.wrong_clocks = false;
  auto epoch = std::make_shared<core::epoch>(*result.shape.epoch);
  for (auto& keyspace : epoch->keyspaces)
    if (keyspace.name == siblings_keyspace)
      keyspace.policy = core::conflict_policy::mergeable;
  result.shape.epoch = epoch;
  result.shape.view = std::make_shared<const core::cluster_view>(epoch);
  return result;
}

class merge_run {
public:
  merge_run(caf::actor_system& sys, sim_net& net,
            const scenario_options& options)
    : net_(net), options_(options),
      cluster_(sys, net, draw_merge_cluster(net, options), guard_),
      storm_(net, cluster_, options.clement),
      epochs_(net, cluster_, options.clement), members_(sys, net, cluster_),
      load_(sys, net, cluster_, [this] {
        storm_.answered();
      }) {}

  scenario_result go() {
    net_.run_until(
      [this] {
        return cluster_.connected();
      },
      settling_time(cluster_));
    run_load();
    auto purges = cluster_.options().purges;
    // Nothing may be purged that a node which is down or cut off can revive.
    if (purges && net_.chance(50))
      net_.run_for(merge_outage);
    if (settle() && purges && await_purge()) {
      run_load();
      settle();
    }
    for (auto& line : load_.check())
      fail(std::move(line));
    for (const auto& line : guard_.violations())
      fail(line);
    result_.acknowledged = load_.count(false, outcome::acknowledged);
    result_.puts = result_.acknowledged + load_.count(false, outcome::unknown)
                   + load_.count(false, outcome::refused);
    result_.gets = load_.count(true, outcome::acknowledged);
    result_.crashes = storm_.crashes();
    result_.restarts = cluster_.restarts();
    result_.replanned = cluster_.replanned();
    result_.digest = net_.digest();
    result_.steps = net_.steps();
    result_.virtual_us = net_.now_us();
    return std::move(result_);
  }

private:
  bool fail(std::string what) {
    result_.violations.push_back(std::move(what));
    return false;
  }

  void run_load() {
    load_.start();
    for (auto end = net_.now() + options_.duration; net_.now() < end;) {
      auto power_fails = net_.run_until(
        [this] {
          return storm_.power_is_failing();
        },
        storm_.pause());
      cluster_.bury();
      if (power_fails)
        storm_.fail_power();
      else if (!options_.clement && net_.chance(15))
        storm_.split_network();
      else if (!options_.clement)
        storm_.strike();
      epochs_.act();
      members_.act();
    }
    load_.stop();
  }

  /// Ends the faults and reads every key. False after a violation.
  bool settle() {
    storm_.calm();
    load_.drain();
    for (int attempt = 0; attempt < 10; ++attempt) {
      cluster_.bury();
      if (!await_recovery(net_, cluster_, storm_, members_))
        return fail("the cluster does not recover" + cluster_.hints());
      // Anti-entropy repair must not depend on reads.
      if (cluster_.options().exchanges && !converges("repair"))
        return false;
      if (load_.read_settled())
        return converges("reads at ALL");
      net_.run_for(std::chrono::milliseconds{500});
    }
    return fail("keys cannot be read at ALL after the faults");
  }

  bool converges(const std::string& cause) {
    auto different = await_convergence(net_, cluster_, storm_);
    return different.empty()
           || fail("replicas of " + different.front() + " differ after "
                   + cause);
  }

  /// One of `keys` that a node still stores; empty if there is none.
  std::string find_stored(const std::set<std::string>& keys) {
    for (host n = 0; n < cluster_.size(); ++n)
      for (const auto& row : cluster_.records(n))
        if (storage::record_position at;
            storage::parse_record_key(row.first, at)
            && keys.count(std::string{at.key}) > 0)
          return std::string{at.key};
    return {};
  }

  bool await_purge() {
    auto keys = load_.missing_keys();
    auto limit = net_.now() + merge_purge_limit;
    std::string stored;
    do {
      cluster_.bury();
      storm_.calm();
      net_.run_for(std::chrono::seconds{2});
      stored = find_stored(keys);
    } while (!stored.empty() && net_.now() < limit);
    return stored.empty()
           || fail(stored + " is deleted or expired, but is never purged");
  }

  sim_net& net_;
  scenario_options options_;
  /// Stays empty; the witness looks up the deadlines of plain puts in it.
  history puts_{history_rules{}};
  witness guard_{puts_};
  sim_cluster cluster_;
  faults storm_;
  epoch_operator epochs_;
  member_operator members_;
  merge_workload load_;
  scenario_result result_;
};

} // namespace

bool breaks_merges(planted_bug bug) {
  return bug >= planted_bug::join_context
         && bug <= planted_bug::retry_increment;
}

scenario_result run_merge_scenario(caf::actor_system& sys, sim_net& net,
                                   const scenario_options& options) {
  return merge_run{sys, net, options}.go();
}

} // namespace covey::simulation
