// A cluster that is scaled, as its members see it, without any node.

#pragma once

#include "covey/core/cluster/changes/join_gatherer.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/scaling/scaler.hpp"
#include "covey/tests/core/cluster/changes/epoch_changes.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace covey::core::test {

inline scaling_policy quick() {
  scaling_policy result;
  result.patience = {20, 60, 10};
  result.limit_s = 100;
  result.retry_s = 5;
  result.takeover_s = 10;
  result.farewell_s = 10;
  result.goals.least_nodes = 3;
  return result;
}

/// A cluster as its members see it: epochs are decided at once, machines join
/// when the operator's program has started them.
class cluster {
public:
  explicit cluster(size_t n, const scaling_policy& policy = quick())
    : policy_(policy) {
    epoch first;
    first.id = {1, 1};
    first.cluster = "c";
    first.version = newest_epoch_format;
    for (size_t i = 0; i < n; ++i)
      first.members.push_back(node(i));
    first.keyspaces.push_back(make_keyspace("default", 3));
    now = std::make_shared<epoch>(first);
    scalers.resize(n, scaler{policy});
    dead.resize(n);
  }

  static member node(size_t i) {
    auto result = make_member("n" + std::to_string(100 + i));
    result.rack = "r" + std::to_string(i % 3);
    result.is_autoscaled = i >= 3;
    result.port = static_cast<uint16_t>(1000 + i);
    return result;
  }

  std::vector<node_load> loads() const {
    std::vector<node_load> result;
    auto holders = static_cast<double>(
      std::count_if(now->members.begin(), now->members.end(), holds_slots));
    for (size_t i = 0; i < now->members.size(); ++i) {
      if (!holds_slots(now->members[i]))
        continue;
      node_load x;
      x.who = static_cast<member_index>(i);
      x.up = !dead[i];
      x.down = dead[i];
      x.busy = std::min(1.0, work / holders);
      x.disk_used = 10;
      x.disk_free = 90;
      result.push_back(x);
    }
    return result;
  }

  std::vector<member_index> down() const {
    std::vector<member_index> result;
    for (size_t i = 0; i < dead.size(); ++i)
      if (dead[i] && now->members[i].state != member_state::removed)
        result.push_back(static_cast<member_index>(i));
    return result;
  }

  /// Ten seconds: everybody looks, and what they ask for happens.
  void step() {
    t += 10;
    for (size_t i = 0; i < scalers.size(); ++i) {
      if (dead[i] || now->members[i].state == member_state::removed)
        continue;
      auto look = scaling_look{t,       t, *now,  static_cast<member_index>(i),
                               loads(), t, down()};
      auto proposed = scalers[i].look(look);
      if (proposed.change)
        scalers[i].decided(decide(*proposed.change), t);
      if (proposed.call) {
        ++calls;
        last = *proposed.call;
        scalers[i].called(program(*proposed.call), t);
      }
      for (auto& event : scalers[i].news()) {
        warnings += event.warns ? 1 : 0;
        news.push_back(std::move(event.text));
      }
    }
    joins_.adopt(*now, t * 1000);
    auto is_up = [this](member_index m) {
      return !dead[m];
    };
    if (auto batch = joins_.due(is_up, t * 1000);
        batch && now->changes.empty()) {
      decide(*batch);
      batches.push_back(batch->ids.size());
    }
    if (!now->changes.empty() && slots_move == 0)
      decide(finish(*now));
    slots_move -= slots_move > 0 ? 1 : 0;
  }

  std::string decide(const epoch_change& change) {
    auto x = make_next(*now, change);
    if (x.next) {
      now = std::make_shared<epoch>(std::move(*x.next));
      slots_move = 2;
    }
    return x.error;
  }

  std::string start_machine(const std::string& id) {
    if (machines.insert(id).second) {
      auto who = node(now->members.size());
      add_member admission{who};
      admission.is_batched = gathers_joins;
      if (decide(admission).empty()) {
        // Late and duplicate machines count as ordered here; core.room tests
        // which members are marked.
        auto marked = *now;
        marked.members.back().is_autoscaled = true;
        now = std::make_shared<epoch>(std::move(marked));
        scalers.emplace_back(policy_);
        dead.push_back(false);
        joined[id] = who.id;
      }
    }
    return {};
  }

  /// Whether the machine that was started as `id` is that of a member.
  bool is_member(const std::string& id) const {
    auto who = joined.find(id);
    auto m = who == joined.end() ? std::nullopt : now->find_member(who->second);
    return m && now->members[*m].state == member_state::up;
  }

  size_t up() const {
    size_t result = 0;
    for (size_t i = 0; i < now->members.size(); ++i)
      result += now->members[i].state == member_state::up && !dead[i] ? 1 : 0;
    return result;
  }

  /// By index; nobody: the number of members.
  size_t who() const {
    auto m = now->find_member(now->scales.who);
    return m ? *m : now->members.size();
  }

  void run(size_t steps) {
    for (size_t i = 0; i < steps; ++i)
      step();
  }

  void run_until(const std::string& part) {
    for (size_t i = 0; i < 100 && !told(part); ++i)
      step();
    CAF_CHECK(told(part));
  }

  bool told(const std::string& part) const {
    return std::any_of(news.begin(), news.end(), [&](const auto& x) {
      return x.find(part) != std::string::npos;
    });
  }

  std::shared_ptr<epoch> now;
  /// They stay where they are when others join.
  std::deque<scaler> scalers;
  std::vector<bool> dead;
  /// In nodes that are busy all the time.
  double work = 1;
  uint64_t t = 1000;
  size_t slots_move = 0;
  /// Otherwise some member is too old for batches.
  bool gathers_joins = true;
  /// The sizes of the batches that have started.
  std::vector<size_t> batches;
  size_t calls = 0;
  scaling_call last;
  std::set<std::string> machines;
  std::map<std::string, uuid> joined;
  std::vector<std::string> news;
  size_t warnings = 0;
  std::function<std::string(const scaling_call&)> program
    = [this](const scaling_call& x) {
        return x.at("COVEY_SCALING") == "add"
                 ? start_machine(x.at("COVEY_SCALING_ID"))
                 : std::string{};
      };

private:
  scaling_policy policy_;
  join_gatherer joins_;
};

} // namespace covey::core::test
