#include "covey/tests/simulation/faults/scenario.hpp"

#include "covey/messages/registration.hpp"
#include "covey/tests/simulation/faults/absent_carrier.hpp"
#include "covey/tests/simulation/faults/deletions.hpp"
#include "covey/tests/simulation/faults/draws.hpp"
#include "covey/tests/simulation/faults/epoch_operator.hpp"
#include "covey/tests/simulation/faults/far_puts.hpp"
#include "covey/tests/simulation/faults/faults.hpp"
#include "covey/tests/simulation/faults/identities.hpp"
#include "covey/tests/simulation/faults/lost_disk.hpp"
#include "covey/tests/simulation/faults/member_operator.hpp"
#include "covey/tests/simulation/faults/merge_scenario.hpp"
#include "covey/tests/simulation/faults/mixed_scenario.hpp"
#include "covey/tests/simulation/faults/moved_slots.hpp"
#include "covey/tests/simulation/faults/recovery.hpp"
#include "covey/tests/simulation/faults/refused_writes.hpp"
#include "covey/tests/simulation/faults/replacements.hpp"
#include "covey/tests/simulation/faults/sick_scenario.hpp"
#include "covey/tests/simulation/faults/update_scenario.hpp"
#include "covey/tests/simulation/world/sim_client.hpp"
#include "covey/tests/simulation/world/transaction_workload.hpp"
#include "covey/tests/simulation/world/update_workload.hpp"

#include <caf/actor_system.hpp>

#include <memory>
#include <optional>

namespace covey::simulation {

namespace {

using std::chrono::milliseconds;

/// How well a node knows the clocks of others at worst.
constexpr uint64_t hearing_us = 2'000'000;

struct test_config : system_config {
  test_config() {
    set("scheduler.policy", caf::atom("testing"));
    set("logger.inline-output", true);
  }
};

history_rules rules_of(const cluster_options& shape) {
  history_rules result;
  result.overlaps = shape.shape.overlaps;
  result.clock_spread_us = 2 * shape.skew_us;
  // Who goes by the clocks of others knows them as well as it hears them.
  if (shape.wrong_clocks)
    result.clock_spread_us += hearing_us;
  result.purges = shape.purges;
  result.losses = shape.losses;
  return result;
}

/// How much later a deadline may become when the clock that it was given on
/// jumps. Without jumps by nothing.
uint64_t deadline_slack_us(const cluster_options& shape, const faults& storm) {
  auto jumps = storm.strikes(faults::kind::clock_jump);
  return (jumps ? 2 * shape.skew_us : 0)
         + (shape.wrong_clocks ? hearing_us : 0);
}

class run {
public:
  explicit run(const scenario_options& options)
    : options_(options), sys_(cfg_), net_(sys_, options.seed) {
    net_.set_trace(options.trace);
  }

  scenario_result go() {
    if (options_.absent_carrier || breaks_carriers(options_.planted))
      return run_absent_carrier(sys_, net_, options_);
    if (options_.sick || options_.planted == planted_bug::ignore_fitness)
      return run_sick_scenario(sys_, net_, options_);
    if (options_.mixed || options_.mechanisms
        || needs_mixed_scenario(options_.planted))
      return run_mixed_scenario(sys_, net_, options_);
    if (options_.rounds || breaks_updates(options_.planted))
      return run_update_scenario(sys_, net_, options_);
    if (options_.mergeable || breaks_merges(options_.planted))
      return run_merge_scenario(sys_, net_, options_);
    auto shape = draw_cluster(net_, options_);
    auto load = draw_workload(net_, options_);
    // Fewer copies than a majority may be lost with a disk, and be left out by
    // another replication.
    if (shape.losses || shape.replicates)
      load.other_levels_percent = 0;
    history log{rules_of(shape)};
    witness guard{log};
    sim_cluster cluster{sys_, net_, shape, guard};
    faults storm{net_, cluster, options_.clement};
    epochs_.emplace(net_, cluster, options_.clement);
    members_.emplace(sys_, net_, cluster);
    guard.set_slack(deadline_slack_us(shape, storm));
    load.answered = [&storm] {
      storm.answered();
    };
    std::optional<update_workload> updates;
    if (load.update_percent > 0)
      updates.emplace(sys_, net_, cluster, update_mix{});
    std::optional<transaction_workload> transactions;
    if (options_.linearizable)
      transactions.emplace(sys_, net_, cluster, load.answered);
    live_through(cluster, storm, log, load, updates, transactions);
    if (shape.purges) {
      // What the storm has left is purged, and what it held back comes.
      net_.run_for(milliseconds(30'000));
      clients_begun_ += options_.clients;
      live_through(cluster, storm, log, load, updates, transactions);
    }
    hand_over(cluster, storm, log, "hints of the storm are not handed over");
    if (out_.violations.empty() && shape.exchanges)
      become_equal(cluster, storm);
    if (out_.violations.empty() && updates)
      out_.violations = updates->check();
    if (out_.violations.empty() && transactions)
      out_.violations = transactions->check();
    if (out_.violations.empty())
      read_everything(cluster, storm, log, sim_client::keys());
    if (out_.violations.empty() && shape.wrong_clocks)
      out_.violations = refused_writes(sys_, net_, cluster, log);
    auto must_move = options_.moves || breaks_moves(options_.planted);
    if (out_.violations.empty() && shape.moves && !shape.joins
        && !shape.replicates && has_roles(shape.shape)
        && (must_move || net_.chance(50)))
      move_slots(cluster, storm, log);
    auto may_lose = shape.losses && shape.shape.homes.size() == 3;
    if (out_.violations.empty() && may_lose
        && (breaks_refills(options_.planted) || net_.chance(50)))
      lose_disk(cluster, storm, log);
    if (out_.violations.empty() && puts_far(options_, shape))
      put_far(cluster, storm, log);
    if (out_.violations.empty() && shape.exchanges && !shape.purges
        && (breaks_identities(options_.planted) || net_.chance(50)))
      mistake_identities(cluster, storm, log);
    if (out_.violations.empty() && shape.replaces) {
      out_.violations = replacements{net_, cluster, *members_}.act();
      hand_over(cluster, storm, log, "those who were replaced do not settle");
    }
    if (out_.violations.empty() && shape.purges)
      delete_for_good(cluster, storm, log);
    if (out_.violations.empty() && net_.chance(25))
      be_away(cluster, storm, log);
    // The steps above have moved replicas and replaced disks.
    if (out_.violations.empty() && transactions)
      out_.violations = transactions->check();
    for (size_t i = 0; i < log.puts().size(); ++i)
      log.put(i).stamps = guard.stamps_of(log.puts()[i].value);
    for (auto& line : log.check())
      out_.violations.push_back(std::move(line));
    for (const auto& line : guard.violations())
      out_.violations.push_back(line);
    account(cluster, storm, log);
    if (transactions) {
      out_.puts += transactions->sent();
      out_.acknowledged += transactions->acknowledged();
    }
    return std::move(out_);
  }

private:
  void live_through(sim_cluster& cluster, faults& storm, history& log,
                    const workload& load,
                    std::optional<update_workload>& updates,
                    std::optional<transaction_workload>& transactions) {
    if (!net_.run_until(
          [&] {
            return cluster.connected();
          },
          milliseconds(20'000)))
      out_.violations.emplace_back("the nodes do not find each other");
    if (transactions)
      transactions->start();
    std::vector<std::unique_ptr<sim_client>> clients;
    for (uint32_t i = 0; i < options_.clients; ++i)
      clients.push_back(std::make_unique<sim_client>(sys_, net_, cluster, log,
                                                     clients_begun_ + i, load));
    for (auto& client : clients)
      client->start();
    if (updates)
      updates->start();
    auto end = net_.now() + options_.duration;
    while (net_.now() < end) {
      net_.run_until(
        [&] {
          return storm.power_is_failing();
        },
        storm.pause());
      cluster.bury();
      if (storm.power_is_failing())
        storm.fail_power();
      else if (!options_.clement)
        storm.strike();
      epochs_->act();
      members_->act();
    }
    for (auto& client : clients)
      client->stop();
    if (updates)
      updates->stop();
    if (transactions)
      transactions->stop();
    auto quiet = [&] {
      for (auto& client : clients)
        if (!client->idle())
          return false;
      return cluster.connected() && members_->settled();
    };
    // Nodes that are about to stop do so, and are started again.
    auto limit = net_.now() + settling_time(cluster);
    do {
      storm.calm();
      // Actors that were struck while they could not run end only now.
      net_.run_for(milliseconds(100));
      cluster.bury();
      members_->look_after();
    } while (!quiet() && net_.now() < limit);
    if (!quiet())
      out_.violations.emplace_back("clients or links do not recover");
  }

  void hand_over(sim_cluster& cluster, faults& storm, history& log,
                 const std::string& otherwise) {
    if (!await_recovery(net_, cluster, storm, *members_))
      out_.violations.push_back(otherwise + cluster.hints());
    log.handed_over(net_.now_us());
  }

  /// The first from `n` on that was not removed.
  static host living(const sim_cluster& cluster, host n) {
    while (cluster.fate_of(n) != sim_cluster::fate::stays)
      n = (n + 1) % cluster.size();
    return n;
  }

  /// One node is away while others take writes, and nothing else goes wrong:
  /// when it is back and the hints are gone, it must have all that is at home
  /// on it, read from it alone.
  void be_away(sim_cluster& cluster, faults& storm, history& log) {
    auto away
      = living(cluster, static_cast<host>(net_.random()() % cluster.size()));
    auto holder = living(cluster, (away + 1) % cluster.size());
    cluster.crash(away);
    net_.run_until(
      [&] {
        return cluster.missed(away);
      },
      milliseconds(10'000));
    workload calm;
    calm.other_levels_percent = calm.ttl_percent = 0;
    sim_client client{sys_, net_, cluster, log, 98, calm};
    client.stop();
    auto idle = [&] {
      return client.idle();
    };
    std::vector<key_name> keys;
    for (int i = 0; i < 12; ++i) {
      keys.push_back({siblings_keyspace, "away" + std::to_string(i)});
      client.write(keys.back());
      net_.run_until(idle, milliseconds(10'000));
    }
    // What hints were acknowledged outlives their keeper's crash.
    net_.run_for(milliseconds(500));
    if (net_.chance(50)) {
      cluster.crash(holder);
      cluster.start(holder);
    }
    cluster.start(away);
    hand_over(cluster, storm, log, "hints are not handed over");
    for (const auto& key : keys) {
      if (!cluster.is_home(away, key.key))
        continue;
      client.read(key, away, core::consistency_level::one);
      net_.run_until(idle, milliseconds(5'000));
      if (!client.last_read_ok())
        out_.violations.push_back("the node that was away does not serve "
                                  + key.full());
    }
  }

  void move_slots(sim_cluster& cluster, faults& storm, history& log) {
    moved_slots moved{sys_, net_, cluster, log};
    moved.act();
    hand_over(cluster, storm, log, "slots that moved do not settle");
    if (out_.violations.empty())
      read_everything(cluster, storm, log, moved.keys());
  }

  void lose_disk(sim_cluster& cluster, faults& storm, history& log) {
    lost_disk lost{sys_, net_, cluster, *members_, log};
    lost.act();
    hand_over(cluster, storm, log, "the lost disk is not made up for");
    if (out_.violations.empty())
      read_everything(cluster, storm, log, lost.keys());
  }

  void put_far(sim_cluster& cluster, faults& storm, history& log) {
    far_puts far{sys_, net_, cluster, log};
    out_.violations = far.count_copies();
    far.lose_carrier();
    hand_over(cluster, storm, log, "puts to another data centre do not settle");
    far.read_alone();
    if (out_.violations.empty())
      read_everything(cluster, storm, log, far.keys());
  }

  void mistake_identities(sim_cluster& cluster, faults& storm, history& log) {
    // Who gives up only now is started again first.
    hand_over(cluster, storm, log, "nodes that gave up do not come back");
    identities who{sys_, net_, cluster, log};
    for (auto& line : who.act())
      out_.violations.push_back(std::move(line));
    hand_over(cluster, storm, log, "nodes do not find each other again");
    if (out_.violations.empty())
      read_everything(cluster, storm, log, who.keys());
  }

  void delete_for_good(sim_cluster& cluster, faults& storm, history& log) {
    deletions deleted{sys_, net_, cluster, log};
    deleted.make();
    hand_over(cluster, storm, log, "hints of deleted keys are not handed over");
    for (auto& line : deleted.leave_disks(storm))
      out_.violations.push_back(std::move(line));
    deleted.read();
  }

  /// Replicas must become equal without being read.
  void become_equal(sim_cluster& cluster, faults& storm) {
    for (const auto& key : await_convergence(net_, cluster, storm))
      out_.violations.push_back("replicas of " + key
                                + " differ after all were "
                                  "compared for half a minute");
  }

  /// Every node must serve every key at ALL once the faults are over; then all
  /// homes of a key have the same.
  void read_everything(sim_cluster& cluster, faults& storm, history& log,
                       const std::vector<key_name>& keys) {
    sim_client reader{sys_, net_, cluster, log, 99, {}};
    reader.stop();
    for (const auto& key : keys)
      for (host n = 0; n < cluster.size(); ++n)
        if (cluster.fate_of(n) == sim_cluster::fate::stays
            && !served(cluster, storm, reader, key, n))
          out_.violations.push_back("node " + std::to_string(n)
                                    + " cannot serve " + key.full()
                                    + " at ALL after the faults");
    // A change that was asked for in the storm may have been decided only now.
    net_.run_until(
      [&] {
        return cluster.agrees();
      },
      settling_time(cluster));
    for (const auto& key : cluster.divergence())
      out_.violations.push_back("replicas of " + key
                                + " differ after all were read");
  }

  bool served(sim_cluster& cluster, faults& storm, sim_client& reader,
              const key_name& key, host n) {
    for (int attempt = 0; attempt < 5; ++attempt) {
      reader.read(key, n, core::consistency_level::all);
      net_.run_until(
        [&] {
          return reader.idle();
        },
        milliseconds(5'000));
      if (reader.last_read_ok())
        return true;
      // A node may exit only now, for a fault from before the end of the storm.
      cluster.bury();
      storm.calm();
      // Not yet all is well: a shard looks at its disk now and then only.
      net_.run_for(milliseconds(500));
    }
    return false;
  }

  void account(const sim_cluster& cluster, const faults& storm,
               const history& log) {
    out_.digest = net_.digest();
    out_.steps = net_.steps();
    out_.virtual_us = net_.now_us();
    out_.puts = log.puts().size();
    out_.gets = log.gets();
    out_.crashes = storm.crashes();
    out_.restarts = cluster.restarts();
    out_.replanned = cluster.replanned();
    for (const auto& put : log.puts())
      out_.acknowledged += put.result == outcome::acknowledged ? 1 : 0;
  }

  scenario_options options_;
  test_config cfg_;
  caf::actor_system sys_;
  sim_net net_;
  std::optional<epoch_operator> epochs_;
  std::optional<member_operator> members_;
  uint32_t clients_begun_ = 0;
  scenario_result out_;
};

} // namespace

scenario_result run_scenario(const scenario_options& options) {
  return run{options}.go();
}

} // namespace covey::simulation
