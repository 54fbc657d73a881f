// Takes a host's operations to the replicas that execute them.

#pragma once

#include "covey/core/base/flat_set.hpp"
#include "covey/core/linearizable/batch.hpp"
#include "covey/core/linearizable/operation.hpp"
#include "covey/core/raft/group_state.hpp"

#include <array>
#include <deque>
#include <map>
#include <set>
#include <utility>

namespace covey::core {

struct routed_request {
  /// Chosen by the caller, and returned with the completion.
  uint64_t ticket = 0;
  bool writes = false;
  uint64_t deadline_ms = 0;
  batch_item item;
  /// The deadline is suspended while the leader runs a long operation.
  bool is_patient = false;
  /// The router sets it once the leader has answered `locked`.
  bool has_met_lock = false;
  /// As in `batch`, for reads only. The router clears the first if the request
  /// must go to the leader.
  bool may_be_stale = false;
  bool is_bulk = false;
  /// The router sets it for a read that must wait for the leader's log. Such
  /// reads have their own lanes, so that they do not delay the others.
  bool awaits_log = false;
  /// The router sets it once a nearby replica has failed to serve a stale read.
  bool has_left_replica = false;
  /// The request waits for a leader until its deadline, or until the partition
  /// has had none for `request_hold_ms`.
  bool is_held = false;
  /// For a write whose result need not be stored if it changes nothing.
  bool may_go_unlogged = false;
};

struct routed_completion {
  enum class kind : uint8_t {
    done,
    no_leader,
    timed_out,
    keyspace_replaced,
    locked
  };

  uint64_t ticket = 0;
  kind what = kind::done;
  /// Unless done: the operation takes effect once or not at all.
  bool maybe_written = false;
  shared_result result{};
  execution_times times{};
};

struct router_options {
  /// Batches in flight per partition, for writes and again for reads.
  uint8_t lanes = 2;
  /// The same if a member is distant, so that no request waits for the round
  /// trip of an earlier one. At most 32.
  uint8_t distant_lanes = 32;
  size_t batch_items = 1024;
  size_t batch_bytes = 1 << 20;
  // The next three timeouts grow with the round trip.
  /// After this wait for a response, all replicas are asked who leads.
  uint64_t probe_after_ms = 150;
  /// A batch is sent again after this wait, and a silent leader is forgotten.
  uint64_t resend_ms = 1000;
  /// Requests that are not held fail once the partition has had no leader for
  /// this long.
  uint64_t leaderless_ms = 2000;
  /// A patient request waits this long after the leader was last busy, which
  /// leaves time for the commit, but at most `max_overdue_ms` past its
  /// deadline.
  uint64_t after_busy_ms = 8000;
  uint64_t max_overdue_ms = 45'000;
  raft::planted_bug planted = raft::planted_bug::none;
};

/// Operations that wait for the same partition share a batch. A batch is sent
/// again, with the same number, until a leader responds.
class batch_router {
public:
  /// Returns the members that may lead a partition.
  using replica_finder
    = std::function<std::vector<member_index>(const partition_id&)>;

  /// Given the leader and a replica to avoid, each if any, returns the replica
  /// for stale reads. Nothing: they go to the leader.
  using nearby_finder = std::function<std::optional<member_index>(
    const partition_id&, std::optional<member_index> leader,
    std::optional<member_index> avoided)>;

  /// `next_number` returns ever greater numbers, also across restarts.
  batch_router(const router_options& options, replica_finder replicas,
               std::function<batch_number()> next_number,
               nearby_finder nearby = {})
    : options_(options), replicas_(std::move(replicas)),
      next_number_(std::move(next_number)), nearby_(std::move(nearby)) {}

  void submit(const partition_id& partition, routed_request x, uint64_t now_ms);
  void on_response(member_index from, const batch_response& x, uint64_t now_ms);
  /// `leader` itself has claimed to lead in `term`.
  void on_leader(const partition_id& partition, member_index leader,
                 uint64_t term, uint64_t now_ms);
  /// The leader has reported that it runs a long operation, or that a large
  /// entry is on its way to a replica.
  void on_busy(const partition_id& partition, uint64_t now_ms);
  /// The operations that have met a lock are sent again, as with each tick.
  void on_unlocked(const partition_id& partition);
  /// `peer` no longer leads the partitions of `share`.
  void peer_lost(member_index peer, const host_share& share, uint64_t now_ms);
  /// Fails the requests of every keyspace instance for which `exists` is false.
  void forget_instances(const std::function<bool(uint64_t)>& exists);
  /// `is_transferring`: a large transfer with that member is advancing, which
  /// may be a batch or its response. `is_hidden`: this node has no link to that
  /// member, although the member is not down.
  void tick(uint64_t now_ms, uint32_t round_trip_ms = 0,
            const std::function<bool(member_index)>& is_transferring = {},
            const std::function<bool(member_index)>& is_hidden = {});
  /// As of the last tick, the keyspace instances with a partition whose
  /// requests fail here, although other nodes can probably serve them.
  const std::set<uint64_t>& stranded() const {
    return stranded_;
  }

  std::vector<std::pair<member_index, batch>> take_batches(uint64_t now_ms);
  std::vector<routed_completion> take_completions() {
    return std::exchange(completions_, {});
  }
  bool has_batches() const {
    return !ready_.empty() || !outgoing_.empty();
  }

private:
  /// Requests of different kinds share neither a queue nor a batch.
  enum class traffic : uint8_t {
    read,
    awaiting_read,
    write,
    interrupt,
    stale,
    bulk,
    stale_bulk
  };
  static constexpr size_t traffic_kinds = 7;

  struct lane {
    batch_number number;
    /// Empty: the lane is free. A request without an operation has completed.
    std::vector<routed_request> requests;
    traffic kind = traffic::read;
    /// Set for stale reads, which are sent only once.
    std::optional<member_index> replica;
    /// Copies that were sent and not refused, and so may be executed.
    uint32_t open_copies = 0;
    /// 0: the batch must be sent again as soon as there is a leader.
    uint64_t sent_ms = 0;
    /// The notice of an ended lock has overtaken the response.
    bool has_missed_unlock = false;
  };
  struct route {
    std::optional<member_index> leader;
    uint64_t term = 0;
    /// With a leader: its last sign of life. Without: when the search began.
    uint64_t since_ms = 0;
    uint64_t last_request_ms = 0;
    /// When the leader or the link last explained why a response takes long.
    uint64_t progress_ms = 0;
    uint64_t patient_until_ms = 0;
    /// When a replica last named another member as the leader.
    uint64_t referred_ms = 0;
    /// This replica has failed to serve stale reads.
    std::optional<member_index> avoided;
    uint64_t avoided_until_ms = 0;
    std::array<std::deque<routed_request>, traffic_kinds> queues;
    /// Those that have met a lock. They hold no lane meanwhile.
    std::vector<routed_request> parked;
    /// Odd lanes carry writes, because the leader keeps a row for each of them.
    std::vector<lane> lanes;

    std::deque<routed_request>& queue_for(const routed_request& x);
  };

  /// Requests fail if their deadline is before the time for their kind.
  struct cutoffs {
    uint64_t usual_ms;
    uint64_t held_ms;
    uint64_t stale_ms;
  };

  void lose_leader(const partition_id& partition, route& r, uint64_t now_ms);
  void probe(const partition_id& partition);
  void finish(route& r, lane& l, const batch_response& response);
  void unpark(route& r);
  /// Returns the held blocking operations that were never sent to their
  /// callers, whose clients may have left during the search for a leader.
  void return_blocking(route& r);
  /// Makes the caller decide whether to repeat the operation.
  void defer_to_caller(const routed_request& x);
  static void requeue(route& r, lane& l, size_t first);
  /// Queues the stale reads of the lane for a second nearby replica, or after
  /// that for the leader.
  static void abandon_replica(route& r, lane& l, uint64_t now_ms);
  void fail(route& r, routed_completion::kind why, const cutoffs& before);
  bool is_leaderless(const route& r, uint64_t now_ms) const {
    return !r.leader
           && now_ms
                >= r.since_ms + options_.leaderless_ms + 8 * round_trip_ms_;
  }
  /// Returns false if the route needs no more ticks.
  bool supervise(const partition_id& partition, route& r, uint64_t now_ms);
  /// Null if the next batch of that kind must wait.
  lane* free_lane(route& r, traffic kind, uint64_t now_ms) const;
  /// Puts the queued requests of that kind into lanes.
  void fill(route& r, traffic kind, std::optional<member_index> replica,
            uint64_t now_ms);
  void fill_stale(const partition_id& partition, route& r, traffic kind,
                  uint64_t now_ms);

  router_options options_;
  replica_finder replicas_;
  std::function<batch_number()> next_number_;
  nearby_finder nearby_;
  uint64_t round_trip_ms_ = 0;
  std::map<partition_id, route> routes_;
  /// Routes that need ticks, and routes that may have something to send.
  std::set<partition_id> active_;
  flat_set<partition_id> ready_;
  std::set<uint64_t> stranded_;
  std::vector<std::pair<member_index, batch>> outgoing_;
  std::vector<routed_completion> completions_;
};

} // namespace covey::core
