// A cluster with simulated disks, which follows the planner's decisions.

#pragma once

#include "covey/core/cluster/changes/disk_model.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/scaling/cost_history.hpp"
#include "covey/core/cluster/scaling/scaling_advice.hpp"
#include "covey/tests/core/cluster/changes/placed_cluster.hpp"

#include <numeric>
#include <set>

namespace covey::core::test {

inline constexpr uint64_t mb = 1 << 20;

struct machine {
  uint64_t disk_mb = 0;
  std::string rack = "r1";
  std::string data_centre = "a";
};

/// It has the linearizable keyspace `default` and the leaderless one `slots`. A
/// copy takes one round, and its source deletes the data in the round after.
class disk_cluster {
public:
  disk_cluster(const std::vector<machine>& machines, uint32_t partitions,
               const std::string& replication = "3")
    : partition_bytes(partitions), copied(machines.size()) {
    epoch x;
    x.id = {1, 1};
    x.cluster = "test";
    x.version = newest_epoch_format;
    for (const auto& m : machines) {
      x.members.push_back(member_for(m, capacities.size()));
      capacities.push_back(m.disk_mb * mb);
    }
    auto& slots = x.keyspaces.emplace_back();
    slots.name = "slots";
    slots.replication = parse_replication(replication).value();
    x.keyspaces.insert(x.keyspaces.begin(),
                       make_linearizable("default", partitions, replication));
    view_ = std::make_shared<cluster_view>(std::make_shared<const epoch>(x));
    CAF_REQUIRE_EQUAL(try_to_decide(found_keyspace{}), "");
    voters_ = wanted_voters();
  }

  const cluster_view& view() const {
    return *view_;
  }
  const epoch& now() const {
    return view_->epoch();
  }
  const placed_keyspace& ks(const std::string& name = "default") const {
    return *view_->find_keyspace(name);
  }
  const std::vector<member_index>& voters(uint32_t partition) const {
    return voters_.at(partition);
  }

  /// Without the data that awaits its deletion.
  uint64_t held(member_index m) const {
    auto result
      = slot_bytes * ks("slots").slots->before->slots_of(m) / slot_count;
    for (uint32_t id = 0; id < voters_.size(); ++id)
      result += has(voters_[id], m) ? partition_bytes[id] : 0;
    return result;
  }
  double fill(member_index m) const {
    return static_cast<double>(held(m)) / static_cast<double>(capacities[m]);
  }
  double peak() const {
    double result = 0;
    for (member_index m = 0; m < view_->members(); ++m)
      result = std::max(result, fill(m));
    return result;
  }

  cluster_space space() const {
    cluster_space result;
    for (member_index m = 0; m < capacities.size(); ++m) {
      auto used = held(m) + (m < leftovers_.size() ? leftovers_[m] : 0);
      result.disks.push_back(
        {capacities[m], capacities[m] - std::min(capacities[m], used), used});
    }
    for (uint32_t id = 0; id < partition_bytes.size(); ++id)
      result.partition_bytes[{ks().instance, id}] = partition_bytes[id];
    if (slot_bytes != 0)
      result.group_bytes[ks("slots").group] = slot_bytes;
    return result;
  }

  /// Returns why the change is refused, or an empty string.
  std::string try_to_decide(const epoch_change& change) {
    auto made = make_next(now(), change, space());
    if (made.next)
      view_ = std::make_shared<cluster_view>(
        *view_, std::make_shared<const epoch>(std::move(*made.next)));
    return made.error;
  }
  /// The member waits to join.
  uuid admit(const machine& m) {
    auto who = member_for(m, capacities.size());
    CAF_REQUIRE_EQUAL(try_to_decide(add_member{who, {}, now().version, true}),
                      "");
    capacities.push_back(m.disk_mb * mb);
    copied.push_back(0);
    return who.id;
  }
  /// Carries the change out, unless it is refused.
  std::string try_change(const epoch_change& change) {
    auto error = try_to_decide(change);
    if (error.empty())
      finish();
    return error;
  }
  std::string try_join(const machine& m) {
    return try_change(start_joins{{admit(m)}});
  }
  void finish() {
    copy();
    CAF_REQUIRE_EQUAL(try_to_decide(finish_change{view_->change()->member,
                                                  view_->change()->since}),
                      "");
  }

  /// Runs the balancer until it has been idle for longer than a partition
  /// rests. Returns the number of its epochs.
  size_t balance() {
    constexpr size_t max_epochs = 400;
    size_t epochs = 0;
    for (int idle = 0; idle < 3;) {
      now_ms_ += idle == 0 ? 10'000 : cost_history::rest_ms;
      auto has_moved = round();
      idle = has_moved ? 0 : idle + 1;
      epochs += has_moved ? 1 : 0;
      CAF_REQUIRE_LESS(epochs, max_epochs);
    }
    return epochs;
  }

  /// What the autoscaler advises while the processors are idle.
  scaling_advice advice(const scaling_goals& goals,
                        const std::string& missing_copy = {}) const {
    scaling_outlook outlook;
    outlook.space = space();
    outlook.missing_copy = missing_copy;
    std::vector<node_load> loads;
    for (member_index m = 0; m < view_->members(); ++m)
      if (holds_slots(view_->at(m))) {
        auto& x = loads.emplace_back();
        x.who = m;
        x.disk_used = outlook.space.disks[m].used;
        x.disk_free = outlook.space.disks[m].room;
      }
    return advise(now(), loads, goals, outlook);
  }

  std::vector<uint64_t> partition_bytes;
  /// Of one copy of the leaderless keyspace.
  uint64_t slot_bytes = 0;
  /// These two are by member.
  std::vector<uint64_t> capacities;
  std::vector<uint64_t> copied;

private:
  static bool has(const std::vector<member_index>& xs, member_index m) {
    return std::count(xs.begin(), xs.end(), m) != 0;
  }
  static member member_for(const machine& m, size_t index) {
    auto result = make_member("n" + std::to_string(100 + index), m.data_centre);
    result.rack = m.rack;
    return result;
  }

  /// Once the active change has finished.
  std::vector<std::vector<member_index>> wanted_voters() const {
    std::vector<std::vector<member_index>> result;
    for (uint32_t id = 0; id < partition_bytes.size(); ++id) {
      auto list = ks().slots->after->at(slot_of_partition(ks(), id));
      result.emplace_back(list.first, list.first + list.homes);
    }
    return result;
  }

  /// Fails the test if a disk overflows.
  void copy() {
    auto before = space();
    auto wanted = wanted_voters();
    leftovers_.assign(capacities.size(), 0);
    const auto& rings = *ks("slots").slots;
    for (member_index m = 0; m < capacities.size(); ++m) {
      uint64_t gained = 0;
      for (uint16_t slot = 0; rings.moves() && slot < slot_count; ++slot)
        if (rings.after->at(slot).is_home(m)
            && !rings.before->at(slot).is_home(m))
          gained += slot_bytes / slot_count;
      for (uint32_t id = 0; id < wanted.size(); ++id)
        if (has(wanted[id], m) != has(voters_[id], m))
          (has(wanted[id], m) ? gained : leftovers_[m]) += partition_bytes[id];
      CAF_REQUIRE_LESS_OR_EQUAL(gained, before.disks[m].room);
      copied[m] += gained;
    }
    voters_ = std::move(wanted);
  }

  bool round() {
    balance_input in{
      std::vector<member_capacity>(view_->members()), {}, space()};
    leftovers_.clear();
    for (member_index m = 0; m < view_->members(); ++m)
      in.members[m].is_full = in.space.disks[m].room == 0;
    for (uint32_t id = 0; id < voters_.size(); ++id)
      in.partitions[{ks().instance, id}]
        = {partition_placement{view()}.members(ks(), id).voters.front(),
           voters_[id]};
    history_.update(view(), in, now_ms_);
    auto plan = plan_balance(view(), in);
    if (plan.adjusts_shares)
      return try_change(adjust_ring_shares{}).empty();
    if (!plan.change)
      return false;
    history_.note_moves(view(), plan, now_ms_);
    CAF_REQUIRE_EQUAL(try_to_decide(*plan.change), "");
    copy();
    return true;
  }

  std::shared_ptr<const cluster_view> view_;
  /// By partition.
  std::vector<std::vector<member_index>> voters_;
  std::vector<uint64_t> leftovers_;
  cost_history history_;
  uint64_t now_ms_ = 0;
};

} // namespace covey::core::test
