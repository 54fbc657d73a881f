// Operations on a replica. messages/convert maps them to the wire format.

#pragma once

#include "covey/core/base/inline_bytes.hpp"
#include "covey/core/base/request_id.hpp"
#include "covey/core/base/shared_bytes.hpp"
#include "covey/core/base/uuid.hpp"
#include "covey/core/cluster/ring/epoch_id.hpp"
#include "covey/core/leaderless/mergeable/merge_form.hpp"
#include "covey/core/leaderless/records/context.hpp"
#include "covey/core/leaderless/records/record.hpp"
#include "covey/messages/operation_body.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace covey {

/// DO NOT REORDER: the numbers travel between nodes.
enum class replica_verb : uint8_t {
  put = 1,
  write = 2,
  read = 3,
  scan = 4,
  forward = 5,
  hint = 6,
  mark = 7,
  // These travel as `read` and `write` with extra fields.
  prepare = 8,
  accept = 9,
  release = 10,
  restore = 11,
  edit = 12,
  cache = 13,
};

/// Returns the record of a key.
struct replica_read {
  static constexpr auto verb = replica_verb::read;
  /// Respond only once the record is on disk.
  bool flushed = false;
  /// For a record larger than `digest_above` bytes the replica may return the
  /// version hash with this algorithm number. 0: always return the record.
  uint32_t digest_number = 0;
  uint32_t digest_above = 0;
};

/// Returns a page of records, starting after the operation's slot and key.
struct replica_scan {
  static constexpr auto verb = replica_verb::scan;
  core::shared_bytes prefix;
  uint16_t last_slot = 0;
  uint32_t max_bytes = 0;
  /// Each value may be replaced by an empty one of its Redis type.
  bool types_only = false;
  /// Returns a core::range_page of one slot, which starts at the key itself.
  bool for_repair = false;
};

/// A client's write, which the coordinator's own shard commits first.
struct local_write {
  core::request_id request;
  /// As in client_write.
  uint64_t begin_by_us = 0;
  /// This node coordinates as a fallback, because no replica is reachable.
  bool parked = false;
  /// Replicas whose hints are stored in the same transaction.
  std::vector<core::uuid> absent;
};

/// Assigns a version to a value and stores it.
struct replica_put : local_write {
  static constexpr auto verb = replica_verb::put;
  core::shared_bytes value;
  // From the client's context.
  core::context seen;
  std::vector<core::executed_request> seen_requests;
  uint64_t floor_stamp = 0;
  // As in client_put.
  uint64_t asked_us = 0;
  uint64_t expires_at_ms = 0;
  bool tombstone = false;
  bool repeated = false;
  bool replaces = false;
};

/// Stores a record from a backup, as in client_restore.
struct replica_restore : local_write {
  static constexpr auto verb = replica_verb::restore;
  core::shared_bytes record;
  bool revives = false;
};

/// Executes a client's write in a mergeable keyspace.
struct replica_edit : local_write {
  static constexpr auto verb = replica_verb::edit;
  core::merge_form form = core::merge_form::put;
  core::shared_bytes payload;
  /// The other replicas' records of the key, to merge first.
  std::vector<std::string> records;
  /// From the client's context.
  core::context observed;
  /// Of a put; for a command, the default for a new value.
  uint64_t expires_at_ms = 0;
};

/// A record to merge into the stored one.
struct record_transfer {
  core::shared_bytes record;
  /// The sender's purge watermark, for background writes (core::carrier).
  uint64_t watermark_ms = 0;
  /// Replicas that the receiver relays the record to, each with the operation
  /// id of its response.
  std::vector<std::pair<core::uuid, uint64_t>> relay_to;
  /// A read or a delete depends on the record, so a full disk accepts it.
  bool uses_reserve = false;
};

/// Merges a record unconditionally.
struct replica_write : record_transfer {
  static constexpr auto verb = replica_verb::write;
};

/// Passes a write to the peer's coordinator. Only peer links accept it.
struct replica_forward {
  static constexpr auto verb = replica_verb::forward;
  /// A serialized wire::PutRequest.
  core::shared_bytes request;
};

/// For the peer's cache host. Only peer links accept it.
struct replica_cache {
  static constexpr auto verb = replica_verb::cache;
  /// An encoded core::cache_request.
  core::shared_bytes request;
};

/// A write that the replica `hint_for` has missed.
struct missed_write {
  core::uuid hint_for;
};

/// Stores a hint.
struct replica_hint : missed_write {
  static constexpr auto verb = replica_verb::hint;
  /// If empty, the hint refers to the receiver's own record of the key.
  core::shared_bytes record;
};

/// Marks the slot for repair when no hint could be stored. Local only.
struct replica_mark : missed_write {
  static constexpr auto verb = replica_verb::mark;
};

/// A step of a read-modify-write round (core::turn).
struct round_step {
  /// 0 from nodes of release 056316c.
  uint64_t ballot = 0;
  uint64_t round = 0;
  /// Request ids that a prepare looks up, or that an accept records.
  std::vector<core::request_id> requests;
};

/// Promises the ballot and returns the record.
struct replica_prepare : round_step {
  static constexpr auto verb = replica_verb::prepare;
  uint64_t executor = 0;
};

/// Merges the record unless a higher ballot was promised.
struct replica_accept : round_step, record_transfer {
  static constexpr auto verb = replica_verb::accept;
};

/// Ends a promise that is no longer needed.
struct replica_release : round_step {
  static constexpr auto verb = replica_verb::release;
};

/// One operation on a replica, on this node or behind a peer link.
struct replica_op
  : operation_body<replica_read, replica_scan, replica_put, replica_restore,
                   replica_write, replica_forward, replica_hint, replica_mark,
                   replica_prepare, replica_accept, replica_release,
                   replica_edit, replica_cache> {
  /// Chosen by the sender, and returned in the response.
  uint64_t id = 0;
  core::epoch_id epoch;
  /// On this node's clock, in microseconds since 1970.
  uint64_t deadline_us = 0;
  uint32_t keyspace = 0;
  uint16_t slot = 0;
  /// No client waits for the operation.
  bool background = false;
  core::key_bytes key;

  replica_verb verb() const;
  /// The value, record, prefix or request in the body; empty if it has none.
  std::string_view payload() const;
};

} // namespace covey
