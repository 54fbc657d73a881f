#include "covey/core/cluster/changes/partition_planner.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/changes/disk_balancer.hpp"
#include "covey/core/cluster/changes/partition_placement.hpp"

#include <algorithm>
#include <array>
#include <tuple>

namespace covey::core {

namespace {

/// When partitions leave a busy worker. Both are shares of its load.
struct relief_rule {
  /// The most that the receiving worker may have afterwards.
  double ceiling;
  /// The least that the partitions which fit elsewhere must add up to.
  double gain;
};

constexpr relief_rule relief_trigger{0.8, 0.1};
/// Moves go beyond the trigger, so that noise does not reach it again.
constexpr relief_rule relief_goal{0.9, 0.05};

/// Under load, a leader moves for the sake of numbers only to a member that has
/// this many times fewer.
constexpr double loaded_leader_ratio = 3;
constexpr uint32_t split_candidates = 256;

bool has_member(const std::vector<member_index>& xs, member_index m) {
  return std::find(xs.begin(), xs.end(), m) != xs.end();
}

std::optional<member_index> first_missing(const std::vector<member_index>& xs,
                                          const std::vector<member_index>& in) {
  for (auto m : xs)
    if (!has_member(in, m))
      return m;
  return std::nullopt;
}

/// Holds the placement that the epoch wants, and changes it move by move.
class placement_planner {
public:
  /// Both outlive the planner.
  placement_planner(const cluster_view& view, const balance_input& in)
    : view_(view), in_(in), placement_(view), disks_(view, in.space),
      nodes_(view.members()) {
    for (member_index m = 0; m < view.members(); ++m) {
      nodes_[m].workers.resize(std::max(in.members.at(m).workers, 1U));
      if (!absent_ && holds_slots(view.at(m)) && !is_present(m))
        absent_ = m;
    }
    // The first proposal turns places on, so plan as if they were.
    for (const auto& ks : view.keyspaces())
      if (ks.instance != 0)
        keyspaces_.emplace_back(ks).places.since = view.id().number;
    for (const auto& ks : keyspaces_) {
      for (const auto& x : partition_ranges(ks))
        add_row(ks, x.id);
      if (ks.layout.pending && ks.layout.pending->target.era < view.id().number)
        add_row(ks, ks.layout.pending->target.id);
    }
  }

  balance_plan balance() {
    balance_plan result;
    auto is_changing = view_.change() != nullptr;
    if (!is_changing)
      review_running_moves();
    result.waiting = why_waiting();
    auto is_paused = view_.epoch().pauses_balancing;
    auto proposes = begun_ > 0;
    if (!proposes && result.waiting.empty()) {
      result.waiting = why_leaders_stay();
      auto moves_leaders = result.waiting.empty();
      auto unchanged = outlook();
      if (moves_leaders)
        spread_load();
      // This reserves the room that a fuller disk waits for.
      spread_data();
      // The numbers of leaders are uneven only until an absent member returns.
      if (moves_leaders && !absent_) {
        spread_leaders();
        result.outlook = is_paused ? unchanged : outlook();
      }
      if (moves_leaders && absent_ && begun_ == 0)
        result.waiting = view_.at(*absent_).name
                         + " is not up or not fit to lead, so partitions move "
                           "only to relieve other members; see 'covey status'";
      proposes = !is_paused && (begun_ > 0 || lacks_ranks());
      // Slots move only while all members can take part.
      result.adjusts_shares = !is_paused && !proposes && !has_unsettled_voters_
                              && !absent_
                              && by_disks_.needs_other_shares(in_.space);
    }
    if (proposes)
      result.change = move_partitions{view_.id(), changes()};
    result.moves = std::move(moves_);
    result.pending = by_disks_.pending();
    return result;
  }

  std::vector<partition_move> found(const placed_keyspace& ks) {
    is_founding_ = true;
    for (auto& x : rows_)
      x.may_move = x.ks->id == ks.id;
    spread_leaders();
    return changes();
  }

  uint16_t split_slot(const placed_keyspace& ks) const {
    std::vector<uint32_t> leaders(view_.members());
    std::vector<uint32_t> replicas(view_.members());
    for (const auto& x : rows_)
      for (auto m : x.members.voters)
        if (x.ks->id == ks.id) {
          leaders[m] += m == x.leader() ? 1 : 0;
          ++replicas[m];
        }
    const auto& target = ks.layout.pending.value().target;
    auto bytes
      = disks_
          .partitions()[disks_.row_of({ks.instance, ks.layout.pending->source})
                          .value()]
          .bytes;
    auto needed
      = static_cast<double>(space_for_copy(static_cast<uint64_t>(bytes)));
    std::array<uint32_t, 6> least{};
    least.fill(UINT32_MAX);
    uint16_t result = 0;
    for (uint32_t i = 0; i < split_candidates; ++i) {
      auto slot
        = static_cast<uint16_t>(hash64({}, target.era << 8 | i) % slot_count);
      auto voters = placement_.members_at(ks, slot).voters;
      if (voters.empty())
        continue;
      std::array load{0U, 0U, 0U, leaders[voters[0]], nodes_[voters[0]].leaders,
                      0U};
      for (auto m : voters) {
        const auto& disk = disks_.disks()[m];
        load[0] += disk.capacity != 0 && disk.room < needed ? 1 : 0;
        load[1]
          += raft::contains(target.founders, voter_of(view_.at(m))) ? 1 : 0;
        load[2] += disks_.fill(m, bytes / 2) > crowded_fill ? 1 : 0;
        load[5] += replicas[m];
      }
      if (load < least) {
        least = load;
        result = slot;
      }
    }
    return result;
  }

private:
  struct row {
    const placed_keyspace* ks = nullptr;
    uint32_t id = 0;
    uint16_t slot = 0;
    partition_members members;
    /// Null without a leader.
    const partition_load* report = nullptr;
    uint64_t cost_us = 0;
    /// In the disk model.
    size_t disk_row = 0;
    bool may_move = false;
    /// The same, if the partition's rest does not count.
    bool may_leave_full_disk = false;

    member_index leader() const {
      return members.voters.front();
    }
  };

  struct worker {
    uint64_t cost_us = 0;
    /// By the partitions that it leads now, and not those that it should.
    uint64_t reported_us = 0;
    bool is_measured = true;
  };

  struct node {
    std::vector<worker> workers;
    uint32_t leaders = 0;
    uint32_t replicas = 0;
    /// A member takes part in one copy at a time.
    bool is_copying = false;
  };

  struct place {
    member_index leader = 0;
    uint16_t slot = 0;
  };

  /// Whether the member may get leaders and replicas.
  bool is_present(member_index m) const {
    return in_.members[m].is_up && in_.members[m].is_fit;
  }

  /// As `core::worker_of`, which is in a higher layer.
  worker& worker_for(const row& x, member_index m) {
    auto& workers = nodes_[m].workers;
    return workers[(x.ks->instance + x.id) % workers.size()];
  }

  void count(const row& x, bool adds) {
    auto update = [adds](auto& total, auto amount) {
      total = adds ? total + amount : total - amount;
    };
    update(nodes_[x.leader()].leaders, 1U);
    update(worker_for(x, x.leader()).cost_us, x.cost_us);
    for (auto m : x.members.voters)
      update(nodes_[m].replicas, 1U);
  }

  double bytes_of(const row& x) const {
    return disks_.partitions()[x.disk_row].bytes;
  }

  void add_row(const placed_keyspace& ks, uint32_t id) {
    row x{&ks, id, slot_of_partition(ks, id), placement_.members(ks, id)};
    if (x.members.voters.empty())
      return;
    x.disk_row = disks_.row_of({ks.instance, id}).value();
    const auto& split = ks.layout.pending;
    auto is_target = split && split->target.id == id;
    if (auto i = in_.partitions.find({ks.instance, id});
        i != in_.partitions.end()) {
      x.report = &i->second;
      x.cost_us = x.report->cost_us;
      disks_.set_present(x.disk_row, x.report->voters);
      worker_for(x, x.report->leader).reported_us += x.cost_us;
      // The load is on the member that leads instead of an absent one.
      if (!is_present(x.leader()))
        x.members.prefer(x.report->leader);
      if (!is_present(x.leader()))
        worker_for(x, x.report->leader).is_measured = false;
      // A new leader would restart the copy of a split.
      x.may_leave_full_disk
        = is_present(x.leader()) && disks_.partitions()[x.disk_row].may_move;
      x.may_move = x.may_leave_full_disk && !x.report->is_resting;
    }
    if (x.report == nullptr || !x.report->is_measured || is_target)
      worker_for(x, x.leader()).is_measured = false;
    count(x, true);
    rows_.push_back(std::move(x));
  }

  void move(row& x, place to, move_reason reason) {
    auto members = placement_.members_at(*x.ks, to.slot);
    planned_move planned{{x.ks->name, x.id}, reason, x.leader(), to.leader};
    if (to.leader != members.voters.front())
      planned.change.leader = to.leader;
    if (to.slot != x.slot) {
      planned.change.slot = to.slot;
      planned.added = first_missing(members.voters, x.members.voters);
      planned.dropped = first_missing(x.members.voters, members.voters);
      nodes_[x.leader()].is_copying = !is_founding_;
      nodes_[planned.added.value_or(to.leader)].is_copying = !is_founding_;
    }
    members.prefer(to.leader);
    count(x, false);
    x.members = std::move(members);
    x.slot = to.slot;
    x.may_move = is_founding_;
    x.may_leave_full_disk = false;
    disks_.move(x.disk_row, to.slot);
    count(x, true);
    moves_.push_back(std::move(planned));
    ++begun_;
  }

  bool has_moves_left() const {
    return is_founding_ || begun_ < max_moves_per_epoch;
  }

  std::vector<partition_move> changes() const {
    std::vector<partition_move> result;
    for (const auto& x : moves_)
      if (x.reason != move_reason::running)
        result.push_back(x.change);
    return result;
  }

  /// Returns whether the partition goes back to the voters that it still has.
  bool cancel_if_stuck(row& x, member_index added) {
    if (!in_.members[added].is_down && !in_.members[added].is_full)
      return false;
    auto slot = disks_.slot_for(x.disk_row, member_set_key{x.report->voters});
    if (slot)
      move(x, {x.report->leader, *slot}, move_reason::cancel);
    return slot.has_value();
  }

  void review_running_moves() {
    for (auto& x : rows_) {
      has_unsettled_voters_ = has_unsettled_voters_ || x.report == nullptr;
      if (x.report == nullptr)
        continue;
      auto added = first_missing(x.members.voters, x.report->voters);
      auto dropped = first_missing(x.report->voters, x.members.voters);
      if (added && !is_recovering() && cancel_if_stuck(x, *added))
        continue;
      if (added || dropped) {
        x.may_move = x.may_leave_full_disk = false;
        has_unsettled_voters_ = true;
        nodes_[x.report->leader].is_copying = true;
        nodes_[added.value_or(x.report->leader)].is_copying = true;
      }
      if (added || dropped || x.report->leader != x.leader())
        moves_.push_back({{x.ks->name, x.id},
                          move_reason::running,
                          x.report->leader,
                          x.leader(),
                          added,
                          dropped});
    }
  }

  /// The next epoch would end the operator's consent to a forced recovery.
  bool is_recovering() const {
    return std::any_of(rows_.begin(), rows_.end(), [this](const row& x) {
      return x.report == nullptr && x.ks->recovery_era == view_.id().number;
    });
  }

  std::string why_waiting() const {
    const auto& now = view_.epoch();
    if (!now.changes.empty())
      return "a membership or replication change is in progress";
    if (std::any_of(now.keyspaces.begin(), now.keyspaces.end(),
                    awaits_founding))
      return "a keyspace is being created";
    return is_recovering() ? "a forced recovery is in progress" : "";
  }

  /// Raft moves leaders away from a full member, whatever the epoch prefers.
  std::string why_leaders_stay() const {
    for (member_index m = 0; m < view_.members(); ++m)
      if (holds_slots(view_.at(m)) && in_.members[m].is_full)
        return "the disk of " + view_.at(m).name
               + " is full; free space or add a node";
    return {};
  }

  bool lacks_ranks() const {
    return std::any_of(rows_.begin(), rows_.end(), [this](const row& x) {
      return !x.members.ranks.empty()
             && !view_.find_keyspace(x.ks->id)->places.is_on();
    });
  }

  /// A partition that already lacks a voter must not give up another one.
  bool has_all_voters(const row& x) const {
    const auto& voters = x.members.voters;
    return std::all_of(voters.begin(), voters.end(), [this](member_index m) {
      return is_present(m);
    });
  }

  bool may_begin_copy(const row& x, member_index added) const {
    return is_present(added) && !in_.members[added].is_full
           && !nodes_[added].is_copying && !by_disks_.is_reserved(added)
           && !nodes_[x.leader()].is_copying
           && disks_.has_room(added, bytes_of(x));
  }

  /// The slot that has `added` instead of `dropped`, if the copy may begin.
  /// Replicas stay in their data centres, so that ranks and distances do.
  std::optional<uint16_t> slot_after_copy(const row& x, member_index added,
                                          member_index dropped) {
    const auto& voters = x.members.voters;
    // The balancing of the disks would undo any other move.
    constexpr double minor_fill = 0.02;
    auto fill = disks_.fill(added, bytes_of(x));
    auto is_minor = fill - disks_.fill(added) <= minor_fill;
    auto max_fill = is_busy(x) ? crowded_fill : comfortable_fill;
    if (is_minor || is_busy(x))
      max_fill = std::clamp(disks_.fill(dropped), max_fill, critical_fill);
    if (!has_all_voters(x) || !may_begin_copy(x, added)
        || (bytes_of(x) != 0 && fill > max_fill)
        || !holds_slots(view_.at(added)) || has_member(voters, added)
        || view_.at(added).data_centre != view_.at(dropped).data_centre)
      return std::nullopt;
    return disks_.slot_for(x.disk_row,
                           member_set_key{voters}.replacing(dropped, added));
  }

  static bool is_busy(const row& x) {
    return x.cost_us >= busy_worker_us / 10;
  }

  /// The slot with which `m` could lead. It drops a follower if possible, and
  /// else the replica of the member that has the most.
  std::optional<uint16_t> slot_for_leader(const row& x, member_index m) {
    std::optional<uint16_t> result;
    std::pair<bool, uint32_t> best;
    for (size_t i = 0; i < x.members.count_preferred(); ++i) {
      auto dropped = x.members.voters[i];
      std::pair rank{i != 0, nodes_[dropped].replicas};
      if (auto slot = slot_after_copy(x, m, dropped); slot && best < rank) {
        best = rank;
        result = slot;
      }
    }
    return result;
  }

  /// Calls `f` with each place for a new leader that passes `is_wanted`.
  template <class Test, class F>
  void for_each_place(const row& x, bool copies, Test is_wanted, F f) {
    for (size_t i = 1; !copies && i < x.members.count_preferred(); ++i)
      if (is_present(x.members.voters[i]) && is_wanted(x.members.voters[i]))
        f(place{x.members.voters[i], x.slot});
    for (member_index m = 0; copies && m < view_.members(); ++m)
      if (auto slot = is_wanted(m) ? slot_for_leader(x, m) : std::nullopt)
        f(place{m, *slot});
  }

  /// Makes the move that lowers the higher of two workers' loads the most.
  bool relieve(const worker& from, relief_rule rule, bool copies) {
    if (from.cost_us < busy_worker_us || !from.is_measured)
      return false;
    auto load = static_cast<double>(from.cost_us);
    std::tuple best{UINT64_MAX, UINT64_MAX, UINT32_MAX};
    std::pair<row*, place> chosen;
    uint64_t gain = 0;
    for (auto& x : rows_) {
      if (!x.may_move || x.cost_us == 0 || &worker_for(x, x.leader()) != &from)
        continue;
      auto fits = [&](member_index m) {
        const auto& to = worker_for(x, m);
        return to.is_measured
               && static_cast<double>(to.cost_us + x.cost_us)
                    <= rule.ceiling * load;
      };
      auto can_leave = false;
      for_each_place(x, copies, fits, [&](place to) {
        can_leave = true;
        auto there = worker_for(x, to.leader).cost_us;
        std::tuple rank{std::max(from.cost_us - x.cost_us, there + x.cost_us),
                        there, nodes_[to.leader].leaders};
        if (rank < best) {
          best = rank;
          chosen = {&x, to};
        }
      });
      gain += can_leave ? x.cost_us : 0;
    }
    if (chosen.first == nullptr || static_cast<double>(gain) < rule.gain * load)
      return false;
    move(*chosen.first, chosen.second, move_reason::load);
    return true;
  }

  /// Those that are busy, the busiest first.
  std::vector<const worker*> busy_workers() const {
    std::vector<const worker*> result;
    for (const auto& x : nodes_)
      for (const auto& w : x.workers)
        if (w.cost_us >= busy_worker_us)
          result.push_back(&w);
    std::stable_sort(result.begin(), result.end(), [](auto* x, auto* y) {
      return x->cost_us > y->cost_us;
    });
    return result;
  }

  void spread_load() {
    auto relieve_all = [this](relief_rule rule, bool copies) {
      for (const auto* from : busy_workers())
        for (auto has_moved = true; has_moved && has_moves_left();)
          has_moved = relieve(*from, rule, copies);
    };
    relieve_all(relief_trigger, false);
    relieve_all(relief_trigger, true);
    if (begun_ > 0)
      relieve_all(relief_goal, false);
  }

  /// Makes the move that evens out the leaders the most, at the lowest cost.
  bool move_one_leader(bool copies, bool is_loaded) {
    auto per_weight = [this](member_index m, double offset) {
      return (nodes_[m].leaders + offset) / view_.at(m).weight;
    };
    // The negative gain, the cost and the size. Only a gain is below this.
    std::tuple best{0.0, uint64_t{0}, 0.0};
    std::pair<row*, place> chosen;
    for (auto& x : rows_) {
      if (!x.may_move)
        continue;
      auto rank_with = [&](member_index m) {
        return std::tuple{per_weight(m, 0.5) - per_weight(x.leader(), -0.5),
                          x.cost_us, copies ? bytes_of(x) : 0};
      };
      auto is_better = [&](member_index m) {
        auto limit
          = std::max(worker_for(x, x.leader()).cost_us, busy_worker_us);
        return rank_with(m) < best
               && worker_for(x, m).cost_us + x.cost_us <= limit + limit / 50
               && (!is_loaded
                   || loaded_leader_ratio * per_weight(m, 0)
                        < per_weight(x.leader(), 0));
      };
      for_each_place(x, copies, is_better, [&](place to) {
        best = rank_with(to.leader);
        chosen = {&x, to};
      });
    }
    if (chosen.first != nullptr)
      move(*chosen.first, chosen.second, move_reason::leaders);
    return chosen.first != nullptr;
  }

  void spread_leaders() {
    auto is_loaded = !busy_workers().empty();
    // A partition whose voters are changing may soon make a copy needless.
    for (auto has_moved = true; has_moved && has_moves_left();)
      has_moved
        = move_one_leader(false, is_loaded)
          || (!has_unsettled_voters_ && move_one_leader(true, is_loaded));
  }

  void spread_data() {
    std::vector<row*> rows(disks_.partitions().size());
    for (auto& x : rows_)
      rows[x.disk_row] = &x;
    move_permit permit = [&](size_t i, member_index from) {
      const auto* x = rows[i];
      return x != nullptr && has_all_voters(*x)
             && (in_.members[from].is_full ? x->may_leave_full_disk
                                           : x->may_move)
             && (x->leader() != from || !is_busy(*x)
                 || disks_.fill(from) > crowded_fill);
    };
    by_disks_.run(in_.pending, permit, [&](const replica_move& step) {
      auto* x = rows[step.row];
      if (x == nullptr || !x->may_leave_full_disk || !has_all_voters(*x)
          || !may_begin_copy(*x, step.to) || !has_moves_left())
        return false;
      auto members = placement_.members_at(*x->ks, step.slot);
      members.prefer(x->leader() != step.from ? x->leader() : step.to);
      move(*x, {members.voters.front(), step.slot}, move_reason::disk);
      return true;
    });
    for (auto& x : rows_)
      x.may_move = x.may_move && !by_disks_.is_row_planned(x.disk_row);
  }

  std::vector<worker_outlook> outlook() {
    std::vector<worker_outlook> result(nodes_.size());
    for (size_t m = 0; m < nodes_.size(); ++m)
      for (const auto& w : nodes_[m].workers) {
        result[m].cost_us = std::max(result[m].cost_us, w.reported_us);
        result[m].planned_us = std::max(result[m].planned_us, w.cost_us);
      }
    for (const auto& x : rows_)
      if (auto& busiest = result[x.leader()];
          worker_for(x, x.leader()).cost_us == busiest.planned_us
          && x.cost_us > busiest.partition_us) {
        busiest.keyspace = x.ks->name;
        busiest.partition = x.id;
        busiest.partition_us = x.cost_us;
      }
    return result;
  }

  const cluster_view& view_;
  const balance_input& in_;
  partition_placement placement_;
  disk_model disks_;
  disk_balancer by_disks_{disks_};
  std::vector<placed_keyspace> keyspaces_;
  std::vector<row> rows_;
  /// By member index.
  std::vector<node> nodes_;
  std::vector<planned_move> moves_;
  /// The first member with slots that is not present.
  std::optional<member_index> absent_;
  /// The moves that are not running yet.
  size_t begun_ = 0;
  bool has_unsettled_voters_ = false;
  /// Moves are free, because the partitions have no data.
  bool is_founding_ = false;
};

balance_input input_without_reports(const cluster_view& view) {
  return {std::vector<member_capacity>(view.members()), {}};
}

} // namespace

const char* to_string(move_reason x) {
  constexpr std::array names{"load", "leaders", "disk", "cancel", "running"};
  return names.at(static_cast<size_t>(x));
}

balance_plan plan_balance(const cluster_view& view, const balance_input& in) {
  return placement_planner{view, in}.balance();
}

std::vector<partition_move> place_new_partitions(const cluster_view& view,
                                                 const placed_keyspace& ks) {
  auto in = input_without_reports(view);
  return placement_planner{view, in}.found(ks);
}

uint16_t place_split_target(const cluster_view& view, const placed_keyspace& ks,
                            const cluster_space& space) {
  auto in = input_without_reports(view);
  in.space = space;
  return placement_planner{view, in}.split_slot(ks);
}

} // namespace covey::core
