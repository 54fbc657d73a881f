// Puts what a partition host sends into frames.

#pragma once

#include "covey/core/linearizable/batch.hpp"

#include <map>

namespace covey::core {

struct outgoing_frame {
  member_index peer = 0;
  /// An encoded `host_frame`.
  shared_bytes bytes;
  /// Not 0: the frame travels in pieces, and keeps its order only within this
  /// stream.
  uint32_t stream = 0;
};

/// The small items for one peer share a frame. A large item travels on a
/// stream, so that it delays nothing else. Raft needs its appends in order, so
/// those that follow a large one take the same stream until the replica has
/// responded, and extra heartbeats pass them meanwhile.
class frame_outbox {
public:
  static constexpr size_t large_item_bytes = 64 << 10;

  struct transit {
    member_index peer = 0;
    partition_id partition;
    raft::voter_id replica = 0;
  };

  void add(member_index to, group_message x);
  void add(member_index to, batch x);
  void add(member_index to, batch_response x);
  void add(member_index to, repair_message x);
  /// Call it for each Raft message that arrives.
  void note_received(member_index from, const group_message& x);
  void disconnected(member_index peer);
  /// The host's replicas have stopped.
  void drop_messages();
  /// With `is_heartbeat_due`, another heartbeat may pass each stream.
  void tick(bool is_heartbeat_due);
  /// The replicas that have not responded to a large message yet.
  std::vector<transit> in_transit() const;
  void take(const frame_header& header, std::vector<outgoing_frame>& out);

private:
  /// The last large message for a replica.
  struct large_message {
    raft::voter_id replica = 0;
    uint64_t term = 0;
    uint64_t raft_stream = 0;
    uint64_t last_index = 0;
    bool is_heartbeat_due = true;
    /// Since the group last sent anything to the replica.
    uint32_t idle_ticks = 0;
  };

  host_frame& frame_for(member_index to, uint32_t stream);

  /// By peer and stream. Empty frames are removed on ticks, not in each turn.
  std::map<std::pair<member_index, uint32_t>, host_frame> frames_;
  std::map<std::pair<member_index, partition_id>, large_message> in_transit_;
  std::string buffer_;
};

} // namespace covey::core
