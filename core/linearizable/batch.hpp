// The frames that partition hosts exchange
// (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/base/execution_times.hpp"
#include "covey/core/base/request_id.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/linearizable/host_share.hpp"
#include "covey/core/linearizable/repair/rows_exchange.hpp"
#include "covey/core/raft/message.hpp"

namespace covey::core {

/// Orders the batches of one node, across its restarts.
struct batch_number {
  /// The boot generation.
  uint64_t run = 0;
  /// Begins at `first_batch_sequence`.
  uint64_t sequence = 0;

  /// Tells apart two starts with the same boot generation, such as those of two
  /// copies of a disk. Their batches have no order.
  uint64_t start() const {
    return sequence >> 40;
  }
};

/// Leaves room for more batches than a process can send.
inline uint64_t first_batch_sequence(uint64_t random) {
  return random >> 1;
}

inline bool operator<(const batch_number& x, const batch_number& y) {
  return std::tie(x.run, x.sequence) < std::tie(y.run, y.sequence);
}
inline bool operator==(const batch_number& x, const batch_number& y) {
  return x.run == y.run && x.sequence == y.sequence;
}

struct batch_item {
  static constexpr uint16_t no_slot = UINT16_MAX;

  /// Set if the client may retry the operation through another node.
  request_id request;
  /// An encoded `operation`. Empty: the client has stopped waiting.
  shared_bytes operation;
  /// In a keyspace that allows splits: the slot by which it was routed. Without
  /// one, it runs only in a partition that has its initial range.
  uint16_t slot = no_slot;
  /// Not 0: the partition must serve exactly the slots from `slot` up to here.
  /// An ordered keyspace always needs it.
  uint16_t end_slot = 0;
};

/// The ends of an item that travels through a third member.
struct relay_path {
  member_index from = 0;
  member_index to = 0;
  /// The low half of the sender's UUID. The receiver's epoch may have given the
  /// index `from` to another member.
  uint64_t from_id = 0;
};

/// Operations for one partition. Without any, it asks who leads.
struct batch {
  partition_id partition;
  /// A node has at most one batch in flight per lane and partition.
  uint8_t lane = 0;
  batch_number number;
  /// The leader stores the results, and returns them again for a duplicate.
  bool writes = false;
  std::vector<batch_item> items;
  /// Any replica may run the reads on its applied rows. The status `deferred`
  /// then leaves an item to the leader.
  bool may_be_stale = false;
  /// A slice of a long read, which runs after the other batches.
  bool is_bulk = false;
  /// Of this copy of a batch of strong reads.
  raft::witness witness{};
  std::optional<relay_path> relay{};
  /// The sender can read `batch_response::times`.
  bool wants_times = false;
  /// The leader need not wait for its log. It gives the status `deferred` to an
  /// item that would have to.
  bool is_plain_read = false;
  /// No other copy of these writes can run, so the leader need not store their
  /// results if they change no row.
  bool may_go_unlogged = false;
};

struct batch_response {
  /// DO NOT REORDER: the numbers travel.
  enum class kind : uint8_t {
    /// `results` has those of the first items. The others were not executed.
    executed = 0,
    /// This copy of the batch was not executed.
    refused = 1,
    /// The sender has lost its leadership; the batch may still commit.
    abandoned = 2,
    /// The response to an empty batch.
    leader_report = 3,
    /// As `executed`, but this copy has changed no row and left no trace. A
    /// later copy would run again.
    unlogged = 4,
  };

  partition_id partition;
  uint8_t lane = 0;
  batch_number number;
  kind what = kind::refused;
  uint64_t term = 0;
  /// The leader, as far as the sender knows.
  std::optional<member_index> leader;
  /// Encoded `operation_result`s.
  shared_bytes results;
  std::optional<relay_path> relay{};
  /// Only if the batch has asked for them.
  execution_times times{};
};

/// DO NOT CHANGE: these are the `results` of a `leader_report` that is a
/// notice. Release 0.3 ignores such a report.
namespace notice {
/// The leader runs a long operation.
inline constexpr std::string_view busy = "b";
/// As `busy`. Only a node of release 0.6.0 sends it, while its disk is new.
inline constexpr std::string_view large_entry = "l";
/// The change feed has a new record, for which a client of the receiver waits.
inline constexpr std::string_view feed = "f";
/// A lock has ended, which an operation of the receiver may have met.
inline constexpr std::string_view unlocked = "u";
/// To the leader: the sender serves too many stale reads for a merge.
inline constexpr std::string_view stale_load = "s";
} // namespace notice

/// A request or reply between two replicas, one of which repairs damaged rows.
struct repair_message {
  partition_id partition;
  repair_body body;
  std::optional<relay_path> relay{};
};

struct group_message {
  partition_id partition;
  raft::message body;
};

/// Starts every frame, so that every frame is also a sign of life.
struct frame_header {
  /// Changes when the sender's replicas restart; 0 while they are stopped.
  uint64_t life = 0;
  /// The number of the sender's epoch.
  uint64_t epoch = 0;
  /// The frame concerns no other partitions.
  host_share sender;
  /// Each group with stale reads that the sender leads had a majority this long
  /// before the frame was sent. 0 if the sender leads no such group.
  uint32_t majority_age_ms = 0;
};

/// Without any items, it is a heartbeat.
struct host_frame {
  frame_header header;
  std::vector<group_message> messages;
  std::vector<batch> batches;
  std::vector<batch_response> responses;
  std::vector<repair_message> repairs{};
};

std::string encode(const host_frame& x);
void append_encoded(const host_frame& x, std::string& result);
/// Empties a frame that has been sent or handled.
void recycle_vectors(host_frame& x);
/// Ignores the rest of the frame.
std::optional<frame_header> decode_frame_header(std::string_view bytes);
/// The result shares `bytes`.
std::optional<host_frame> decode_host_frame(const shared_bytes& bytes);

} // namespace covey::core
