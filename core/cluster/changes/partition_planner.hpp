// Chooses the leaders and replicas of partitions
// (docs/internals/design/scaling.md).

#pragma once

#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"

#include <map>

namespace covey::core {

/// Costs are microseconds of execution per second, so this is one worker.
inline constexpr uint64_t worker_capacity_us = 1'000'000;
/// The load of a worker with a lower cost is not worth a move.
inline constexpr uint64_t busy_worker_us = worker_capacity_us / 10;
/// Each move is an election, so one epoch has no more.
inline constexpr size_t max_moves_per_epoch = 64;

/// As the partition's leader reports it.
struct partition_load {
  member_index leader = 0;
  std::vector<member_index> voters{};
  uint64_t cost_us = 0;
  uint64_t term = 0;
  /// No split can divide the load.
  bool is_indivisible = false;
  std::string split_obstacle{};
  /// False while the cost may not fit the present leader or range.
  bool is_measured = true;
  /// The partition has moved recently, and must stay.
  bool is_resting = false;
};

struct member_capacity {
  /// A member that is only suspected is neither up nor down.
  bool is_up = true;
  bool is_down = false;
  bool is_full = false;
  uint32_t workers = 1;
  /// False while the member is sick or on probation.
  bool is_fit = true;
};

struct balance_input {
  /// By member index.
  std::vector<member_capacity> members;
  /// Without the partitions that have no leader.
  std::map<partition_ref, partition_load> partitions;
  cluster_space space{};
  /// Those of the last plan that was committed.
  std::vector<pending_move> pending{};
};

enum class move_reason : uint8_t {
  load,
  /// The numbers of leaders are uneven.
  leaders,
  disk,
  /// The new replica of an earlier move is down or full.
  cancel,
  /// An earlier epoch has begun the move.
  running,
};

const char* to_string(move_reason x);

struct planned_move {
  partition_move change;
  move_reason reason = move_reason::load;
  /// The leader before and after the move.
  member_index from = 0;
  member_index to = 0;
  /// Set if a replica moves.
  std::optional<member_index> added{};
  std::optional<member_index> dropped{};
};

/// The busiest worker of a member.
struct worker_outlook {
  uint64_t cost_us = 0;
  /// Once the moves that will be made have ended.
  uint64_t planned_us = 0;
  /// Its most expensive partition then. Empty if it leads none with a cost.
  std::string keyspace{};
  uint32_t partition = 0;
  uint64_t partition_us = 0;
};

struct balance_plan {
  /// The running moves, and the next ones even if balancing is paused.
  std::vector<planned_move> moves;
  /// What to propose.
  std::optional<move_partitions> change;
  /// They follow `change`, in order.
  std::vector<pending_move> pending;
  /// Propose `adjust_ring_shares` instead.
  bool adjusts_shares = false;
  /// Why no move can begin, or nothing.
  std::string waiting;
  /// By member index. Empty while the cluster is changing or degraded.
  std::vector<worker_outlook> outlook;
};

/// Pure. In this order, it cancels moves that cannot end, relieves busy
/// workers, evens out the numbers of leaders, and evens out the disks. A leader
/// moves to another voter if that helps, and else with one replica.
/// Members that are not up or not fit get nothing.
balance_plan plan_balance(const cluster_view& view, const balance_input& in);

/// The moves that even out the leaders of the cluster with the partitions of a
/// keyspace that has no data yet.
std::vector<partition_move> place_new_partitions(const cluster_view& view,
                                                 const placed_keyspace& ks);

/// The slot for the target of the keyspace's pending split. Its replicas have
/// room, and are few of the target's current founders. Among such slots, it has
/// the least crowded disks, and then the leader and the replicas that have the
/// fewest partitions.
uint16_t place_split_target(const cluster_view& view, const placed_keyspace& ks,
                            const cluster_space& space);

} // namespace covey::core
