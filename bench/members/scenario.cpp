#include "covey/bench/members/scenario.hpp"

#include "covey/bench/members/simulated_cluster.hpp"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <iterator>
#include <stdexcept>

namespace covey::bench {

namespace {

using core::health;
using core::member_index;
using counters = core::membership_counters;
using group = std::vector<member_index>;

constexpr double max_idle_frames_per_s = 120;
constexpr uint64_t false_report_window_ms = 60'000;

void show(const char* what, double value, const char* unit) {
  std::printf("  %-58s %8.1f %s\n", what, value, unit);
  std::fflush(stdout);
}

void require(bool holds, const char* what) {
  if (!holds)
    throw std::runtime_error{std::string{"check failed: "} + what};
}

template <class Predicate>
group select(const group& from, Predicate wanted) {
  group result;
  std::copy_if(from.begin(), from.end(), std::back_inserter(result), wanted);
  return result;
}

bool contains(const group& sorted, member_index m) {
  return std::binary_search(sorted.begin(), sorted.end(), m);
}

group without(const group& all, const group& some) {
  return select(all, [&some](member_index m) {
    return !contains(some, m);
  });
}

group in_racks(const group& all, size_t first, size_t last) {
  return select(all, [first, last](member_index m) {
    auto rack = m % simulated_cluster::racks;
    return rack >= first && rack <= last;
  });
}

core::add_keyspace new_keyspace(const char* name) {
  core::add_keyspace result;
  result.what.name = name;
  result.what.replication.total = 3;
  return result;
}

class scenario {
public:
  explicit scenario(const scenario_options& options)
    : cluster_(options.members, options.seed, options.loss_percent),
      measure_ms_(2 * core::longest_idle_ms(options.members - 1)) {}

  void form();
  void stay_idle();
  void count_false_reports();
  void spread_heartbeat();
  void spread_failure();
  void isolate_one();
  void kill_rack();
  void add_members();
  void partition_and_heal();

private:
  /// Whether the predicate holds for each observer's view of each subject.
  template <class Predicate>
  bool all_views(const group& observers, const group& subjects,
                 Predicate holds) {
    for (auto observer : observers)
      for (auto m : subjects)
        if (!holds(cluster_.at(observer).membership().view(), m))
          return false;
    return true;
  }
  bool all_see(const group& observers, const group& subjects, health state) {
    return all_views(observers, subjects,
                     [state](const auto& view, member_index m) {
                       return view.is_met(m) && view.state_of(m) == state;
                     });
  }
  bool have_epoch(const group& members, const decided_epoch& x);
  /// Those of `failed` with two watchers among `observers`. Only these can be
  /// marked down.
  group reportable(const group& failed, const group& observers) const;
  double wait_until_whole();
  void move_to_side(const group& members, uint8_t side);
  /// Sums over the running members.
  uint64_t total(uint64_t counters::*counter);
  uint64_t downs() {
    return total(&counters::downs);
  }
  size_t reports_about(member_index subject);
  void require_fast_spread(const char* what, double seconds);

  simulated_cluster cluster_;
  /// Two ping intervals of an idle link.
  uint64_t measure_ms_;
  group killed_;
};

bool scenario::have_epoch(const group& members, const decided_epoch& x) {
  return std::all_of(members.begin(), members.end(),
                     [this, &x](member_index m) {
                       return &cluster_.at(m).voter().newest() == &x;
                     });
}

group scenario::reportable(const group& failed, const group& observers) const {
  std::vector<core::uuid> ids;
  for (const auto& x : cluster_.newest().view.epoch().members)
    ids.push_back(x.id);
  const core::watch_circle circle{ids};
  return select(failed, [&circle, &observers](member_index m) {
    return without(circle.watchers_of(m), observers).size() + 2
           <= core::max_watchers;
  });
}

double scenario::wait_until_whole() {
  auto all = cluster_.running();
  auto dead = reportable(killed_, all);
  auto is_linked = [this, &all](member_index m) {
    return cluster_.at(m).links().connected().size() + 1 == all.size();
  };
  return cluster_.run_until("all members are linked and agree", [&] {
    return std::all_of(all.begin(), all.end(), is_linked)
           && have_epoch(all, cluster_.newest())
           && all_see(all, all, health::up) && all_see(all, dead, health::down);
  });
}

void scenario::move_to_side(const group& members, uint8_t side) {
  for (auto m : members)
    cluster_.net().set_side(m, side);
}

uint64_t scenario::total(uint64_t counters::*counter) {
  uint64_t result = 0;
  for (auto m : cluster_.running())
    result += cluster_.at(m).membership().counters().*counter;
  return result;
}

size_t scenario::reports_about(member_index subject) {
  size_t result = 0;
  for (auto m : cluster_.running()) {
    const auto& table = cluster_.at(m).membership().table();
    for (const auto& report : table.row(m).accuses)
      result += report.member == table.row(subject).id ? 1 : 0;
  }
  return result;
}

void scenario::require_fast_spread(const char* what, double seconds) {
  auto round_ms = static_cast<double>(core::membership_config{}.heartbeat_ms);
  auto rounds = seconds * 1000 / round_ms;
  show(what, rounds, "rounds");
  require(rounds <= 3 * std::log2(cluster_.running().size()),
          "gossip spreads within 3 log2 n rounds");
}

void scenario::form() {
  // Spread over one second, so that gossip rounds are not in step.
  auto n = cluster_.newest().view.members();
  for (size_t m = 0; m < n; ++m) {
    cluster_.start(static_cast<member_index>(m));
    cluster_.run_for((m + 1) * 1000 / n - m * 1000 / n);
  }
  show("form: all links are up after", 1 + wait_until_whole(), "s");
  cluster_.run_for(measure_ms_);
  wait_until_whole();
}

void scenario::stay_idle() {
  auto& net = cluster_.net();
  auto before = net.sent();
  auto downs_before = downs();
  net.counts_gossip_bytes = true;
  cluster_.run_for(measure_ms_);
  net.counts_gossip_bytes = false;
  auto rate = [this](uint64_t count) {
    return static_cast<double>(count) * 1000
           / static_cast<double>(measure_ms_ * cluster_.running().size());
  };
  const auto& after = net.sent();
  show("idle: frames sent per node", rate(after.all - before.all), "/s");
  show("idle: pings and pongs among them",
       rate(after.pings_and_pongs - before.pings_and_pongs), "/s");
  show("idle: gossip payload per node",
       rate(after.gossip_bytes - before.gossip_bytes) / 1000, "kB/s");
  require(rate(after.all - before.all) <= max_idle_frames_per_s,
          "an idle node sends at most 120 frames per second");
  require(after.dials == before.dials, "idle links stay up");
  require(downs() == downs_before, "no idle member is marked down");
}

void scenario::count_false_reports() {
  auto suspects_before = total(&counters::suspects);
  auto reports_before = total(&counters::accusations);
  auto downs_before = downs();
  cluster_.run_for(false_report_window_ms);
  show("idle: false suspicions on all nodes in one minute",
       static_cast<double>(total(&counters::suspects) - suspects_before), "");
  require(total(&counters::accusations) == reports_before,
          "no live member is reported as failed");
  require(downs() == downs_before, "no live member is marked down");
}

void scenario::spread_heartbeat() {
  auto known_to = [this](member_index m) {
    return cluster_.at(m).membership().table().life_of(0).heartbeat;
  };
  auto old = known_to(0);
  auto has_newer = [&known_to, old](member_index m) {
    return known_to(m) > old;
  };
  cluster_.run_until("the next heartbeat", [&has_newer] {
    return has_newer(0);
  });
  auto all = cluster_.running();
  auto seconds = cluster_.run_until("all nodes have the heartbeat", [&] {
    return std::all_of(all.begin(), all.end(), has_newer);
  });
  require_fast_spread("heartbeat: on all nodes after", seconds);
}

void scenario::spread_failure() {
  const group silent{0};
  auto others = without(cluster_.running(), silent);
  move_to_side(silent, 1);
  auto reported = cluster_.run_until("the silent member is reported", [&] {
    return reports_about(silent.front()) >= std::min<size_t>(2, others.size());
  });
  auto spread = cluster_.run_until("the silent member is down", [&] {
    return all_see(others, silent, health::down);
  });
  show("one silent member: down on all nodes after", reported + spread, "s");
  require_fast_spread("one silent member: its failure reports spread in",
                      spread);
}

void scenario::isolate_one() {
  const group silent{7};
  auto others = without(cluster_.running(), silent);
  move_to_side(silent, 1);
  auto seconds = cluster_.run_until("the silent member is down", [&] {
    return all_see(others, silent, health::down);
  });
  show("one silent member: down on all nodes after", seconds, "s");
  move_to_side(silent, 0);
  show("one silent member: linked and up again after", wait_until_whole(), "s");
}

void scenario::kill_rack() {
  killed_ = in_racks(cluster_.running(), 0, 0);
  for (auto m : killed_)
    cluster_.kill(m);
  auto all = cluster_.running();
  auto downs_before = downs();
  auto avoided = cluster_.run_until("the killed rack is avoided", [&] {
    return all_views(all, killed_, [](const auto& view, member_index m) {
      return view.state_of(m) != health::up;
    });
  });
  show("killed rack: suspect or down on all nodes after", avoided, "s");
  show("killed rack: down on all nodes after", avoided + wait_until_whole(),
       "s");
  require(downs() - downs_before
            == all.size() * reportable(killed_, all).size(),
          "only killed members are marked down, and each only once");
}

void scenario::add_members() {
  auto old = cluster_.running();
  auto first = cluster_.newest().view.members();
  auto bytes_before = cluster_.net().sent().epoch_bytes;
  auto number_before = cluster_.newest().view.id().number;
  for (auto m = first; m < first + joining_members; ++m)
    cluster_.at(old.back())
      .voter()
      .propose(core::add_member{simulated_cluster::describe(m)});
  auto listed = cluster_.run_until("all nodes list the new members", [&] {
    return cluster_.newest().view.members() == first + joining_members
           && have_epoch(old, cluster_.newest());
  });
  show("join: new members are in the epoch of all nodes after", listed, "s");
  for (auto m = first; m < first + joining_members; ++m)
    cluster_.start(static_cast<member_index>(m));
  auto finished = cluster_.run_until("the join is finished", [this] {
    const auto& members = cluster_.newest().view.epoch().members;
    return std::all_of(members.begin(), members.end(), core::votes);
  });
  show("join: finished on all nodes after",
       listed + finished + wait_until_whole(), "s");
  auto epochs
    = static_cast<double>(cluster_.newest().view.id().number - number_before);
  auto bytes
    = static_cast<double>(cluster_.net().sent().epoch_bytes - bytes_before);
  require(epochs == joining_members + 2, "the new members join as one change");
  show("join: epochs decided", epochs, "");
  show("join: size of an epoch",
       static_cast<double>(cluster_.newest().bytes.size()) / 1000, "kB");
  show("join: sent by all nodes per epoch", bytes / epochs / 1e6, "MB");
}

void scenario::partition_and_heal() {
  auto minority = in_racks(cluster_.running(), 1, 2);
  auto majority = without(cluster_.running(), minority);
  auto lost = reportable(minority, majority);
  const auto& before = cluster_.newest();
  move_to_side(minority, 1);
  cluster_.at(minority.front()).voter().propose(new_keyspace("minority"));
  // Two proposers compete for the same epoch.
  cluster_.at(majority.front()).voter().propose(new_keyspace("first"));
  cluster_.at(majority.back()).voter().propose(new_keyspace("second"));
  auto has = [this](const char* name) {
    return cluster_.newest().view.find_keyspace(name) != nullptr;
  };
  auto seconds
    = cluster_.run_until("the majority sees the minority as down", [&] {
        return all_see(majority, lost, health::down);
      });
  show("partition: two racks are down on the majority side after", seconds,
       "s");
  cluster_.run_until("the majority has decided both changes", [&] {
    return has("first") && has("second")
           && have_epoch(majority, cluster_.newest());
  });
  require(all_see(majority, majority, health::up),
          "the majority sees itself as up");
  require(have_epoch(minority, before) && !has("minority"),
          "a minority decides nothing");
  move_to_side(minority, 0);
  seconds = cluster_.run_until("the minority's change is decided", [&has] {
    return has("minority");
  });
  show("healed: all nodes are linked, up and in one epoch after",
       seconds + wait_until_whole(), "s");
}

} // namespace

void run_gossip_scenario(const scenario_options& options) {
  scenario x{options};
  x.form();
  x.count_false_reports();
  x.spread_heartbeat();
  x.spread_failure();
}

void run_scenario(const scenario_options& options) {
  scenario x{options};
  x.form();
  x.stay_idle();
  x.isolate_one();
  x.kill_rack();
  x.add_members();
  x.partition_and_heal();
}

} // namespace covey::bench
