#include "covey/tests/simulation/faults/mixed_scenario.hpp"

#include "covey/tests/simulation/checks/leftovers.hpp"
#include "covey/tests/simulation/faults/change_operator.hpp"
#include "covey/tests/simulation/faults/deposed_leader.hpp"
#include "covey/tests/simulation/faults/disk_mishaps.hpp"
#include "covey/tests/simulation/faults/filled_disks.hpp"
#include "covey/tests/simulation/faults/mechanism_mix.hpp"
#include "covey/tests/simulation/faults/merged_backup.hpp"
#include "covey/tests/simulation/faults/mixed_draw.hpp"
#include "covey/tests/simulation/faults/recovery.hpp"
#include "covey/tests/simulation/faults/recreated_keys.hpp"
#include "covey/tests/simulation/faults/restored_replica.hpp"
#include "covey/tests/simulation/faults/split_emptying.hpp"
#include "covey/tests/simulation/world/mixed_load.hpp"

#include <algorithm>

namespace covey::simulation {

namespace {

constexpr std::chrono::milliseconds lease_interval{30};
constexpr std::chrono::milliseconds max_fault_pause{400};
constexpr std::chrono::seconds cleanup_limit{180};
/// `merge_workload` continues its histories, which have room for two periods.
constexpr size_t max_periods = 2;

history_rules mixed_rules(const cluster_options& x) {
  return {x.shape.overlaps, 2 * x.skew_us, x.purges,
          x.losses || x.has_bad_blocks};
}

class mixed_run {
public:
  mixed_run(caf::actor_system& sys, sim_net& net,
            const scenario_options& options, feature_set drawn)
    : net_(net), options_(options), drawn_(std::move(drawn)),
      shape_(draw_mixed_cluster(net, drawn_, options.planted)),
      log_(mixed_rules(shape_)), guard_(log_),
      cluster_(sys, net, shape_, guard_), storm_(net, cluster_, false),
      members_(sys, net, cluster_), caller_(sys, net, cluster_),
      changes_(net, cluster_, members_, scratch_, drawn_),
      mishaps_(net, cluster_, members_, drawn_),
      load_(sys, net, cluster_, log_, drawn_, [this] {
        if (!is_in_lull())
          storm_.answered();
      }) {
    storm_.set_kinds(fault_kinds_in(drawn_));
    auto clock_error_us = shape_.wrong_clocks ? UINT64_MAX : 4 * shape_.skew_us;
    guard_.set_slack(clock_error_us / 2);
    for (auto policy : policies_in(drawn_)) {
      policies_.insert(feature_of(policy));
      scratch_.emplace_back(net, cluster_, caller_, policy)
        .set_clock_error(clock_error_us);
    }
    for (auto [policy, name] : {std::pair{feature::siblings, siblings_keyspace},
                                {feature::lww, lww_keyspace},
                                {feature::mergeable, mergeable_keyspace}})
      if (shape_.purges && drawn_.count(policy) > 0)
        recreated_.emplace_back(net, cluster_, caller_, name);
    if (has_mechanisms(drawn_)) {
      mechanisms_.emplace(net, cluster_, caller_, drawn_);
      // A relay or a split needs seconds to get under way.
      options_.duration *= 2;
    }
  }

  scenario_result go() {
    // The last two steps would only slow down the search for a planted bug.
    if (live_through_faults() && !mechanisms_ && run_episodes()
        && options_.planted == planted_bug::none && fill_disks())
      await_nodes("after the faults", &mixed_run::find_leftovers);
    for (size_t i = 0; i < log_.puts().size(); ++i)
      log_.put(i).stamps = guard_.stamps_of(log_.puts()[i].value);
    for (const auto& line : log_.check())
      passes(line);
    for (const auto& line : guard_.violations())
      passes(line);
    result_.puts = load_.sent();
    result_.acknowledged = load_.acknowledged();
    if (mechanisms_) {
      result_.puts += mechanisms_->transfers().sent();
      result_.acknowledged += mechanisms_->transfers().acknowledged();
    }
    result_.gets = log_.gets();
    result_.crashes = storm_.crashes();
    result_.restarts = cluster_.restarts();
    result_.replanned = cluster_.replanned();
    result_.digest = net_.digest();
    result_.steps = net_.steps();
    result_.virtual_us = net_.now_us();
    return std::move(result_);
  }

private:
  /// Records the violation unless it is empty.
  bool passes(const std::string& violation) {
    if (!violation.empty())
      result_.violations.push_back(violation);
    return result_.violations.empty();
  }

  bool live_through_faults() {
    net_.run_until(
      [this] {
        return cluster_.connected();
      },
      settling_time(cluster_));
    auto periods = shape_.purges || mishaps_.count() > 1 ? max_periods : 1;
    for (size_t period = 0; period < periods; ++period) {
      if (period > 0 && !await_first_purge())
        return false;
      if (mechanisms_ && period == 0 && !passes(mechanisms_->prepare()))
        return false;
      load_.start();
      if (period == 0)
        mishaps_.take_copies();
      run_faults();
      load_.stop();
      if (!recover())
        return false;
      for (const auto& line : load_.check())
        passes(line);
      if (mechanisms_)
        passes(mechanisms_->check());
    }
    for (auto& x : scratch_)
      passes(x.check());
    for (auto& x : recreated_)
      passes(x.check());
    for (const auto& key : await_convergence(net_, cluster_, storm_))
      passes("replicas of " + key + " differ after all were read");
    return result_.violations.empty();
  }

  /// Deletes keys at a steady rate until the first are purged, so that purging
  /// goes on during the next faults.
  bool await_first_purge() {
    auto limit = net_.now() + cleanup_limit;
    for (int step = 0; !recreated_.empty() && !watch_purges(); ++step) {
      if (net_.now() >= limit)
        return passes("deleted keys are never purged");
      for (auto& x : recreated_)
        if (step % 8 == 0)
          x.add_key();
      net_.run_for(lease_interval);
    }
    return true;
  }

  bool watch_purges() {
    auto result = false;
    for (auto& x : recreated_)
      result = x.watch() || result;
    return result;
  }

  /// Mechanisms make little progress in a constant storm, so it then rests for
  /// two seconds in every three.
  bool is_in_lull() const {
    return mechanisms_ && net_.now_us() / 1'000'000 % 3 != 0;
  }

  void run_faults() {
    // Many faults would keep any change from being decided.
    changes_.begin_period();
    mishaps_.begin_period(options_.duration);
    if (mechanisms_)
      mechanisms_->begin_period(options_.duration);
    auto next_strike = net_.now();
    for (auto end = net_.now() + options_.duration; net_.now() < end;) {
      auto power_fails = net_.run_until(
        [this] {
          return storm_.power_is_failing();
        },
        lease_interval);
      cluster_.bury();
      if (power_fails)
        storm_.fail_power();
      if (net_.now() >= next_strike) {
        is_in_lull() ? storm_.recover() : storm_.strike();
        next_strike = net_.now() + std::min(storm_.pause(), max_fault_pause);
      }
      changes_.act();
      mishaps_.act();
      if (mechanisms_)
        mechanisms_->act();
      for (auto& x : scratch_)
        x.take_lease();
      note_coverage();
    }
  }

  void note_coverage() {
    feature_set struck;
    for (auto kind : storm_.in_effect())
      struck.insert(feature_of(kind));
    if (auto mishap = mishaps_.in_effect())
      struck.insert(*mishap);
    if (mechanisms_)
      struck.merge(mechanisms_->take_active(mishaps_.restored_node()));
    changes_.cover(policies_, struck, result_.covered);
    if (!watch_purges())
      return;
    struck.insert(policies_.begin(), policies_.end());
    for (auto x : struck)
      result_.covered.note({x, feature::purge});
  }

  /// Only the faults end: the cluster must repair everything else itself,
  /// except for a restored disk that holds purged values.
  bool recover() {
    storm_.calm();
    load_.drain();
    caller_.await_replies();
    if (!await_nodes("after the faults", &mixed_run::find_unfinished_repair))
      return false;
    log_.handed_over(net_.now_us());
    return true;
  }

  std::string find_unfinished_repair(host n) {
    for (auto& x : scratch_) {
      x.recreate();
      if (!x.exists() || x.is_resetting(true))
        return "cannot add " + x.name() + " again";
    }
    auto found = mechanisms_ ? mechanisms_->find_unfinished(n) : "";
    return found.empty() ? find_damage(cluster_.context(n)) : found;
  }

  std::string find_leftovers(host n) {
    // A power failure can lose the last deletions of an idle node.
    for (host other = 0; other < cluster_.size(); ++other)
      if (cluster_.is_up(other))
        cluster_.engine(other).flush();
    watch_purges();
    // A tombstone from a fast clock stays until that time has come.
    for (const auto& x : recreated_)
      if (!x.is_done() && !shape_.wrong_clocks)
        return "or another node never purges a deleted key";
    auto held = find_held_memory(cluster_.context(n));
    return !held.empty()
             ? held
             : find_garbage(cluster_.disk(n), cluster_.view_of(n)->epoch(),
                            shape_.purges);
  }

  /// Waits until the cluster is whole and `find` reports nothing for any node.
  bool await_nodes(const std::string& when,
                   std::string (mixed_run::*find)(host)) {
    std::string found;
    auto limit = net_.now() + cleanup_limit;
    // A block of a sparse table can span most slots of every keyspace, and its
    // repair takes a round trip for each 32 of them. It may go on while the
    // damaged ranges change.
    auto last_limit = limit + 3 * cleanup_limit;
    do {
      net_.run_for(std::chrono::seconds{1});
      cluster_.bury();
      mishaps_.replace_outdated_copy();
      if (!await_recovery(net_, cluster_, storm_, members_))
        return passes("the cluster does not recover " + when
                      + cluster_.hints());
      auto before = std::exchange(found, {});
      for (host n = 0; n < cluster_.size() && found.empty(); ++n)
        if (auto what = cluster_.is_up(n) ? (this->*find)(n) : "";
            !what.empty())
          found = "node " + std::to_string(n) + " " + what;
      if (found != before)
        limit = std::min(last_limit, net_.now() + cleanup_limit);
    } while (!found.empty() && net_.now() < limit);
    return found.empty() || passes(found + " " + when);
  }

  /// Conditions that take longer to build up than a period of faults, or that
  /// random faults rarely produce.
  bool run_episodes() {
    using policy = core::conflict_policy;
    auto has = [this](feature x) {
      return drawn_.count(x) > 0;
    };
    auto survives = [this](const std::string& violation) {
      return passes(violation)
             && await_nodes("after an episode",
                            &mixed_run::find_unfinished_repair);
    };
    restored_replica restored{net_, cluster_, caller_};
    for (const auto& x : scratch_) {
      auto is_mergeable = x.policy() == policy::mergeable;
      auto is_linearizable = x.policy() == policy::linearizable;
      if (has(feature::split)
          && (is_mergeable || x.policy() == policy::siblings)
          && !passes(restore_merged_key(net_, cluster_, caller_, x.name())))
        return false;
      if (has(feature::split) && has(feature::empty_keyspace) && is_linearizable
          && !survives(empty_during_split(net_, cluster_, caller_, x.name())))
        return false;
      if (has(feature::split) && has(feature::freeze) && is_linearizable
          && !survives(
            read_at_deposed_leader(net_, cluster_, caller_, x.name())))
        return false;
      if (has(feature::clean_copy) && (is_mergeable || is_linearizable)
          && !survives(is_mergeable
                         ? restored.remove_element(x.name())
                         : restored.repeat_boot_generation(x.name())))
        return false;
    }
    return true;
  }

  bool fill_disks() {
    if (drawn_.count(feature::nearly_full) == 0)
      return true;
    const auto& target = scratch_[net_.random()() % scratch_.size()];
    return await_nodes("before disks fill", &mixed_run::find_leftovers)
           && passes(
             filled_disks{net_, cluster_, caller_, members_, target.name()}
               .run());
  }

  sim_net& net_;
  scenario_options options_;
  feature_set drawn_;
  feature_set policies_;
  cluster_options shape_;
  history log_;
  witness guard_;
  sim_cluster cluster_;
  faults storm_;
  member_operator members_;
  sim_caller caller_;
  std::deque<scratch_keyspace> scratch_;
  std::deque<recreated_keys> recreated_;
  change_operator changes_;
  disk_mishaps mishaps_;
  mixed_load load_;
  std::optional<mechanism_mix> mechanisms_;
  scenario_result result_;
};

} // namespace

bool needs_mixed_scenario(planted_bug bug) {
  return !features_needed_by(bug).empty();
}

scenario_result run_mixed_scenario(caf::actor_system& sys, sim_net& net,
                                   const scenario_options& options) {
  auto needed = features_needed_by(options.planted);
  auto drawn = options.mechanisms || has_mechanisms(needed)
                 ? draw_features_with_mechanisms(net)
                 : draw_features(net);
  if (!std::includes(drawn.begin(), drawn.end(), needed.begin(), needed.end()))
    return {};
  std::string names;
  for (auto x : drawn)
    names.append(" ").append(to_string(x));
  net.note("the seed draws" + names);
  auto result = mixed_run{sys, net, options, std::move(drawn)}.go();
  if (!result.violations.empty())
    result.violations.push_back("the seed drew" + names);
  return result;
}

} // namespace covey::simulation
