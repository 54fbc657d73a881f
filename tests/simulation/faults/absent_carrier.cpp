#include "covey/tests/simulation/faults/absent_carrier.hpp"

#include "covey/tests/simulation/world/sim_client.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

namespace covey::simulation {

namespace {

/// Three more than a preference list has.
constexpr uint32_t carrier_cluster_size = 3 + core::ring::max_fallbacks + 3;
constexpr uint32_t absent_weight = 2;
constexpr auto carrier_step_limit = std::chrono::seconds(90);

bool is_listed(const core::preference_list& list, host n) {
  return std::find(list.begin(), list.end(), n) != list.end();
}

layout with_weight(layout shape, host n, uint32_t weight) {
  auto changed = std::make_shared<core::epoch>(*shape.epoch);
  changed->members[n].weight = weight;
  shape.epoch = changed;
  shape.view = std::make_shared<const core::cluster_view>(shape.epoch);
  return shape;
}

cluster_options carrier_cluster(const scenario_options& options, host absent) {
  cluster_options result;
  result.planted = options.planted;
  result.shape = with_weight(make_layout(carrier_cluster_size, false, false),
                             absent, absent_weight);
  result.shards = 1 + options.seed / 2 % 2;
  result.exchanges = result.purges = true;
  return result;
}

history_rules carrier_rules(const cluster_options& shape) {
  history_rules result;
  result.overlaps = shape.shape.overlaps;
  result.clock_spread_us = 2 * shape.skew_us;
  result.purges = true;
  return result;
}

workload plain_writes() {
  workload result;
  result.other_levels_percent = result.ttl_percent = 0;
  result.delete_percent = result.strict_percent = 0;
  return result;
}

class absent_carrier {
public:
  absent_carrier(caf::actor_system& sys, sim_net& net,
                 const scenario_options& options)
    : net_(net), moves_(options.seed % 2 == 0),
      absent_(static_cast<host>(net.random()() % carrier_cluster_size)),
      shape_(carrier_cluster(options, absent_)),
      after_(with_weight(shape_.shape, absent_, 1).view),
      log_(carrier_rules(shape_)), guard_(log_),
      cluster_(sys, net, shape_, guard_),
      client_(sys, net, cluster_, log_, 97, plain_writes()) {
    client_.stop();
  }

  scenario_result run() {
    auto hinted = find_key("hinted", [this](auto before, auto after) {
      return before[before.homes] == absent_
             && (!moves_ || !is_listed(after, absent_));
    });
    auto free = find_key("free", [this](auto before, auto after) {
      return !is_listed(before, absent_) && !is_listed(after, absent_);
    });
    await("the first watermarks", [this] {
      return cluster_.connected() && cluster_.all_have_watermarks();
    });
    strand_hint(hinted);
    age_all_hints(free);
    change_epochs();
    // They must remember what the absent member cannot hold.
    auto list = homes(*shape_.shape.view, free);
    for (uint32_t i = 0; i < list.homes; ++i)
      restart(list[i]);
    write(free);
    remove(hinted);
    remove(free);
    await_purge(free);
    // Long enough for another proof.
    net_.run_for(std::chrono::seconds(20));
    if (!cluster_.has_record(hinted.keyspace, hinted.key))
      out_.violations.push_back(hinted.full()
                                + " is purged while its hint's node is down");
    cluster_.start(absent_);
    await_purge(hinted);
    for (const auto& key : {hinted, free})
      for (host n = 0; n < cluster_.size(); ++n) {
        client_.read(key, n, core::consistency_level::all);
        finish_request();
      }
    return result();
  }

private:
  static core::preference_list homes(const core::cluster_view& view,
                                     const key_name& key) {
    return view.find_keyspace(key.keyspace)->at(core::slot_of(key.key, true));
  }

  /// A key whose preference lists, before and after the absent member's weight
  /// is lowered, satisfy `fits`.
  template <class Predicate>
  key_name find_key(const std::string& prefix, Predicate fits) {
    key_name key{siblings_keyspace, {}};
    for (uint32_t i = 0; i < 20 * core::slot_count; ++i) {
      key.key = prefix + std::to_string(net_.random()() % 1'000'000);
      if (fits(homes(*shape_.shape.view, key), homes(*after_, key)))
        return key;
    }
    out_.violations.push_back("no slot is suitable for the key " + prefix);
    return key;
  }

  template <class Predicate>
  void await(const std::string& what, Predicate done) {
    auto limit = net_.now() + carrier_step_limit;
    while (out_.violations.empty() && !done()) {
      if (net_.now() >= limit)
        out_.violations.push_back("timed out waiting for " + what);
      net_.run_for(std::chrono::milliseconds(500));
    }
  }

  void await_purge(const key_name& key) {
    await("the purge of " + key.full(), [&] {
      return !cluster_.has_record(key.keyspace, key.key);
    });
  }

  void finish_request() {
    net_.run_until(
      [this] {
        return client_.idle();
      },
      carrier_step_limit);
  }
  void write(const key_name& key) {
    client_.write(key);
    finish_request();
  }
  void remove(const key_name& key) {
    client_.remove(key);
    finish_request();
  }

  void crash(host n) {
    cluster_.crash(n);
    ++out_.crashes;
    await("a crash to be noticed", [&] {
      return cluster_.missed(n);
    });
  }
  void restart(host n) {
    crash(n);
    cluster_.start(n);
    net_.run_for(std::chrono::seconds(2));
  }

  /// The absent member goes down with the key's value in a hint.
  void strand_hint(const key_name& key) {
    auto target = homes(*shape_.shape.view, key)[0];
    crash(target);
    write(key);
    await("the hint", [&] {
      return cluster_.has_hints(absent_, target);
    });
    net_.run_for(std::chrono::milliseconds(500));
    crash(absent_);
    cluster_.start(target);
    net_.run_for(std::chrono::seconds(2));
  }

  /// Leaves hints for the absent member on carriers of `free`, so that the age
  /// of their oldest hint stops advancing.
  void age_all_hints(const key_name& free) {
    auto carriers = homes(*shape_.shape.view, free);
    for (int i = 0; i < 4; ++i)
      write(find_key("missed", [&](auto before, auto after) {
        return before.is_home(absent_) && after.is_home(absent_)
               && is_listed(carriers, before[before.homes]);
      }));
  }

  void change_epochs() {
    auto proposer = (absent_ + 1) % cluster_.size();
    auto commit = [&](const core::epoch_change& change) {
      auto before = cluster_.newest_view()->id();
      cluster_.propose(proposer, change);
      await("an epoch", [&] {
        return before < cluster_.newest_view()->id() && cluster_.agrees();
      });
    };
    core::add_keyspace added;
    added.what = *shape_.shape.epoch->find_keyspace(siblings_keyspace);
    added.what.name = "added";
    commit(added);
    if (moves_)
      commit(core::set_weight{cluster_.member(absent_).id, 1});
    net_.run_for(std::chrono::seconds(1));
  }

  scenario_result result() {
    for (size_t i = 0; i < log_.puts().size(); ++i)
      log_.put(i).stamps = guard_.stamps_of(log_.puts()[i].value);
    for (auto& line : log_.check())
      out_.violations.push_back(std::move(line));
    for (const auto& line : guard_.violations())
      out_.violations.push_back(line);
    out_.puts = log_.puts().size();
    for (const auto& put : log_.puts())
      out_.acknowledged += put.result == outcome::acknowledged ? 1 : 0;
    out_.gets = log_.gets();
    out_.digest = net_.digest();
    out_.steps = net_.steps();
    out_.virtual_us = net_.now_us();
    return std::move(out_);
  }

  sim_net& net_;
  bool moves_;
  host absent_;
  cluster_options shape_;
  /// The placement with the absent member's lower weight.
  view_ptr after_;
  history log_;
  witness guard_;
  sim_cluster cluster_;
  sim_client client_;
  scenario_result out_;
};

} // namespace

bool breaks_carriers(planted_bug bug) {
  return bug == planted_bug::purge_despite_fallback
         || bug == planted_bug::purge_despite_former;
}

scenario_result run_absent_carrier(caf::actor_system& sys, sim_net& net,
                                   const scenario_options& options) {
  return absent_carrier{sys, net, options}.run();
}

} // namespace covey::simulation
