// How full each disk will be once the moves and the change of an epoch have
// ended (docs/internals/design/scaling.md).

#pragma once

#include "covey/core/cluster/changes/cluster_space.hpp"
#include "covey/core/cluster/changes/slot_finder.hpp"

#include <algorithm>

namespace covey::core {

/// A *fill* is the planned data of a member, divided by its capacity. Below
/// this fill, no replica moves only to relieve the disk.
inline constexpr double comfortable_fill = 0.25;
/// Above this fill, busy leaders and leaderless slots move too, and partitions
/// make way for each other.
inline constexpr double crowded_fill = 0.5;
/// Above this fill, a replica may also move to another data centre.
inline constexpr double critical_fill = 0.8;
/// No move raises a fill above this, even if a later move lowers it again.
inline constexpr double max_passing_fill = 0.9;

/// The room that a member needs in order to copy so many bytes. Compaction and
/// the writes that arrive meanwhile take a tenth more. The logs hold the
/// newest part once more, until a checkpoint.
inline double room_for_copy(double bytes) {
  constexpr double max_log_bytes = 160 << 20;
  return bytes + bytes / 10 + std::min(bytes, max_log_bytes);
}

/// The copy for a split or merge passes through the Raft log and the engine's
/// log. Each takes this much until it is truncated.
inline uint64_t copy_headroom(uint64_t bytes) {
  return std::min(bytes, uint64_t{256} << 20);
}

/// The room that such a copy needs on each of its replicas. As much as one log
/// takes stays free for other writes.
inline uint64_t space_for_copy(uint64_t bytes) {
  return bytes + 3 * copy_headroom(bytes);
}

/// Sizes are in bytes on disk. The view must outlive the model.
class disk_model {
public:
  struct disk {
    /// 0: unknown.
    double capacity = 0;
    double room = 0;
    /// The room after the member has deleted the data that it no longer holds.
    double eventual_room = 0;
    /// The planner may choose it for a replica.
    bool may_receive = false;
    /// All data that it will hold, and the part that is in leaderless slots.
    double planned = 0;
    double in_slots = 0;
    /// The part of `planned` that it has yet to copy.
    double incoming = 0;
  };

  struct partition {
    const placed_keyspace* ks = nullptr;
    uint32_t id = 0;
    uint16_t slot = 0;
    double bytes = 0;
    /// The members that will have a replica, and those that have one now.
    std::vector<member_index> holders;
    std::vector<member_index> present;
    /// A partition stays while it splits, merges or closes.
    bool may_move = true;

    bool is_planned_on(member_index m) const;
    bool is_present_on(member_index m) const;
  };

  disk_model(const cluster_view& view, const cluster_space& space);

  const cluster_view& view() const {
    return view_;
  }
  /// By member index.
  const std::vector<disk>& disks() const {
    return disks_;
  }
  /// A *row* is an index into this list.
  const std::vector<partition>& partitions() const {
    return partitions_;
  }
  std::optional<size_t> row_of(const partition_ref& x) const;

  /// With `extra` more bytes. It is 0 for an unknown disk.
  double fill(member_index m, double extra = 0) const;
  /// Whether the member can copy `extra` more bytes now.
  bool has_room(member_index m, double extra = 0) const;
  /// The members with known disks and data, the fullest first.
  std::vector<member_index> fullest_first() const;

  /// A slot with which the partition would have `holders`. During a change, it
  /// prefers a slot that starts from the present replicas, and a join needs
  /// one.
  std::optional<uint16_t> slot_for(size_t row, member_set_key holders);
  void move(size_t row, uint16_t slot);
  /// Corrects where the partition is now, for a move that is still running.
  void set_present(size_t row, std::vector<member_index> members);
  /// Counts no disk as larger than the typical one of its weight, so that a
  /// large disk does not attract the replicas of a cluster with plenty of room.
  void ignore_large_disks();

private:
  void add_slots(const placed_keyspace& ks, double bytes);
  void add_partition(const placed_keyspace& ks, uint32_t id, double bytes);
  void count(const partition& x, double sign);

  const cluster_view& view_;
  bool is_join_ = false;
  std::vector<disk> disks_;
  std::vector<partition> partitions_;
  std::map<partition_ref, size_t> rows_;
  slot_finder slots_;
};

/// The value for `cluster_space::disk_ratio`, from what the members' tables
/// take. It is 1 while they hold too little data to tell.
double measure_disk_ratio(const cluster_view& view, const cluster_space& space);

/// Such as "120 MB", rounded up.
std::string megabytes_text(double bytes);

} // namespace covey::core
