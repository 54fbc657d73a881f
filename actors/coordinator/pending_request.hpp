// A request in flight, and the states of each kind of request.

#pragma once

#include "covey/core/base/check.hpp"
#include "covey/core/leaderless/quorums/get_core.hpp"
#include "covey/core/leaderless/quorums/put_core.hpp"
#include "covey/core/leaderless/quorums/scan_core.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/request_table.hpp"

#include <array>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace covey {

/// True if fallback nodes do not count towards the level of `write`.
inline bool is_strict(const client_write& write,
                      const core::keyspace& keyspace) {
  return write.quorum == core::quorum_kind::strict
         || (write.quorum == core::quorum_kind::keyspace_default
             && keyspace.strict_puts);
}

/// Why a replica operation was sent; stored in its ticket.
struct op_purpose {
  enum type : uint8_t {
    /// The read, write or scan itself.
    request = 0,
    repair = 1,
    /// A hint on a fallback node. The place is that of the fallback.
    remote_hint = 2,
    /// A hint on this node. The place is that of the missing replica.
    local_hint = 3,
    forward = 4,
    /// A write that another replica relays.
    relay = 5,
    /// The read that precedes a write in a mergeable keyspace.
    prior_read = 6,
  };
};

/// A put that this node executes.
struct pending_put {
  /// The local shard is assigning a version. Invariant: no other replica is
  /// sent the put in this phase, so a refusal means that nothing was written.
  struct executing {
    /// With the request, this is enough to try again after a refusal.
    client_put put;
    /// Any other kind of write, instead of `put`.
    std::unique_ptr<client_op> other;
  };
  /// Others may have read the version, so the put must reach all replicas.
  struct replicating {
    /// Invariant: empty once the client is answered and `held` is released.
    core::shared_bytes record;
    /// As in client_answer.
    core::shared_bytes reply{};
    std::string context{};
  };

  pending_put(const core::requirement& need, bool strict, uint8_t homes)
    : progress(need, strict, homes) {}

  bool committed() const {
    return std::holds_alternative<replicating>(phase);
  }

  /// Empty before the commit and after the response to the client.
  const core::shared_bytes& record() const {
    static const core::shared_bytes none;
    return committed() ? std::get<replicating>(phase).record : none;
  }

  core::put_core progress;
  /// This node is a fallback, since no home can be reached.
  bool parked = false;
  /// The write adds no data, so a full replica also stores the earlier writes
  /// that the record brings with it.
  bool uses_reserve = false;
  /// Homes whose hints are part of the commit here.
  core::home_set absent = 0;
  /// Replicas in other data centres that get the record through a relay.
  core::home_set relayed = 0;
  /// Until when a round may repeat the write if it is contested. After that,
  /// another node may have a copy of the request. 0: never.
  uint64_t reorder_by_us = 0;
  uint64_t stamp = 0;
  std::variant<executing, replicating> phase;
};

/// A write in a mergeable keyspace that waits for the records of other
/// replicas.
struct reading_put {
  std::unique_ptr<client_op> op;
  core::replica_poll progress;
  core::home_set asked_first = 0;
  std::vector<std::string> records;
};

/// A write that no path owns: it waits for an epoch or a replica, or is being
/// passed from one path to another.
struct early_put {
  std::unique_ptr<client_op> op;
};

/// A put on its way to a home that coordinates it, or to a fallback if no home
/// can be reached.
struct forwarded_put {
  std::unique_ptr<client_op> op;
  /// A replica has responded, so no fallback node may be used.
  bool home_spoke = false;
  /// The members that were sent the put, and those that may still respond.
  core::home_set sent = 0;
  core::home_set awaited = 0;
};

/// A get that reads, and repairs what it finds.
struct pending_get {
  pending_get(const core::requirement& need, const core::home_order& order,
              core::conflict_policy policy, core::get_core::memory reused = {})
    : progress(need, order, policy, std::move(reused)) {}

  /// The replicas that were asked first. Only their latency is recorded.
  core::home_set asked_first = 0;
  /// A replica has refused or failed an operation.
  bool has_met_failure = false;
  /// The gets that share these reads.
  std::vector<ticket> joined;
  /// `reading`, then repairing, `answered` before or after that, `settled`.
  core::get_core progress;
};

/// A get that shares the reads and the response of `leader`.
struct joined_get {
  ticket leader;
};

/// One page of a scan.
/// A page that continues beyond its first range of slots.
struct growing_page {
  client_answer page;
  uint64_t bytes = 0;
  size_t ranges = 0;
  /// The ranges that are being read: the last slot of each, and its page.
  std::vector<std::pair<uint16_t, client_answer>> ahead;
};

struct pending_scan {
  pending_scan(core::requirement need, const core::home_order& order,
               const core::placed_keyspace& keyspace)
    : progress(std::move(need), order, keyspace.policy, keyspace.hash_tags) {}

  core::scan_core progress;
  /// The last slot with the same homes.
  uint16_t last_slot = 0;
  uint16_t last_wanted_slot = 0;
  uint32_t max_bytes = 0;
  bool types_only = false;
  uint64_t began_us = 0;
  core::shared_bytes prefix;
  /// Rows that were read again, each by a get of its own.
  std::map<size_t, scan_entry> read_again;
  /// Set once the first range is complete.
  std::unique_ptr<growing_page> growing;
  /// The gets, or the scans of further ranges, that have not ended.
  size_t awaited = 0;
};

/// Invariant: `monostate` only until the request is first given to a path.
using request_kind
  = std::variant<std::monostate, pending_put, reading_put, early_put,
                 forwarded_put, pending_get, joined_get, pending_scan>;

struct pending_request {
  /// Not defaulted, or the request table would clear every byte first.
  pending_request() {}

  template <class Kind>
  bool is() const {
    return std::holds_alternative<Kind>(kind);
  }
  template <class Kind>
  Kind& as() {
    return std::get<Kind>(kind);
  }
  template <class Kind>
  const Kind& as() const {
    return std::get<Kind>(kind);
  }
  uint8_t home_count() const {
    return static_cast<uint8_t>(list.homes);
  }
  /// The ticket of an operation for the member at `place`.
  ticket ticket_for(uint8_t place, uint8_t purpose) const {
    return {own.index, own.generation, place, purpose, plan};
  }
  /// Makes `op` an operation on this request's key, for the member at `place`.
  void address(replica_op& op, uint8_t place, op_purpose::type why) const {
    op.id = ticket_for(place, why).pack();
    op.epoch = view->id();
    op.deadline_us = deadline_us;
    op.keyspace = keyspace->id;
    op.slot = slot;
    op.key = key;
  }
  /// Responses to the operations sent so far are ignored from now on.
  void next_plan() {
    COVEY_CHECK(plan < ticket::max_plan);
    ++plan;
    awaits_epoch = false;
    failures.fill(errc::none);
  }
  /// Call it only between two messages.
  void check_invariants() const {
    COVEY_CHECK(!is<std::monostate>());
    if (const auto* put = std::get_if<pending_put>(&kind))
      COVEY_CHECK(!put->progress.answered() || put->record().empty());
  }

  // The members that each response needs come first, to share cache lines.
  ticket own;
  /// Counts the plans. Invariant: at most `ticket::max_plan`, to fit a ticket.
  uint8_t plan = 0;
  /// The request is planned again when a newer epoch or a replica arrives.
  bool awaits_epoch = false;
  /// A replica has reported the value as contested (core::is_contested).
  bool contested = false;
  client_verb verb = client_verb::get;
  /// The homes, and the fallbacks after them.
  core::preference_list list;
  uint64_t started_us = 0;
  uint64_t deadline_us = 0;
  /// Records and pages collected.
  core::answer_charge held;
  /// The client, and its ID of the request.
  client_asker_actor from;
  uint64_t id = 0;
  /// The view that it was planned under, which the coordinator keeps.
  const core::cluster_view* view = nullptr;
  const core::placed_keyspace* keyspace = nullptr;
  /// By replica; `none` if the replica has succeeded or is awaited.
  std::array<errc, core::put_core::max_homes> failures{};
  core::consistency level;
  /// How often the hedging delay has passed.
  uint32_t impatient = 0;
  /// For a scan, the first slot.
  uint16_t slot = 0;
  // As in client_op.
  bool latest_only = false;
  bool records = false;
  bool accepts_plain = false;
  /// An earlier coordinator may have executed this put.
  bool maybe_written = false;
  core::key_bytes key;
  /// client_op::local.
  std::string local;
  request_kind kind;
};

} // namespace covey
