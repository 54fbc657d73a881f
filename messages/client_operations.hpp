// What the actors of one node say to each other of clients' requests: plain
// values, never on the wire.

#pragma once

#include "covey/core/base/execution_times.hpp"
#include "covey/core/base/inline_bytes.hpp"
#include "covey/core/base/request_id.hpp"
#include "covey/core/base/shared_bytes.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/flow/answer_budget.hpp"
#include "covey/core/linearizable/feed/feed_record.hpp"
#include "covey/core/linearizable/mark_request.hpp"
#include "covey/core/linearizable/transaction.hpp"
#include "covey/messages/errors.hpp"
#include "covey/messages/operation_body.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace covey::core {
struct key_transaction;
}

namespace covey {

enum class client_verb : uint8_t { put = 1, get = 2, scan = 3 };

struct client_read {
  /// Return whole records in client_answer::entries.
  bool records = false;
};

/// Reads one key.
struct client_get : client_read {
  /// With `latest_only`: the caller needs only the value and its expiry, so the
  /// response may be `client_answer::is_plain`.
  bool accepts_plain = false;
  /// As in wire::GetRequest.
  std::shared_ptr<const std::string> field{};
};

struct scan_range {
  core::key_span keys;
  bool is_reverse = false;
  uint32_t limit = 0;
};

/// The fields that all uses of wire::ScanRequest have.
struct page_read : client_read {
  core::shared_bytes prefix;
  /// In a linearizable keyspace it selects the partition.
  uint16_t slot = 0;
  uint32_t max_bytes = 0;
  /// The number of a pin in a linearizable keyspace, or 0.
  uint64_t snapshot = 0;
};

/// Reads a page of keys, starting in `slot` after the operation's key.
struct client_scan : page_read {
  uint16_t last_slot = core::slot_count - 1;
  // Only in a linearizable keyspace; as in wire::ScanRequest.
  bool in_parts = false;
  uint64_t element_cursor = 0;
  /// Set: reads keys in their order, as in wire::KeyRange.
  std::shared_ptr<const scan_range> range{};
  std::shared_ptr<const std::vector<std::string>> only_keys{};
  core::shared_bytes element_spans{};
  /// Of any policy: the token with which a follower reads a standby.
  uint32_t standby = 0;
  /// As wire::ScanRequest::KEYS, which `client_op::latest_only` implies.
  bool types_only = false;
  /// As wire::ScanRequest::COUNT.
  bool may_count = false;
};

/// Reads the change feed, and only that of the operation's key if it has one.
/// The key selects the partition only to locate. The page is in
/// client_answer::reply.
struct client_feed_read : page_read {
  core::feed_request::kind what = core::feed_request::kind::read;
  core::feed_position after{};
};

/// Takes, keeps or releases the pin `snapshot`.
struct client_pin : page_read {
  /// A core::snapshot_action, if it is valid.
  uint32_t snapshot_action = 0;
};

/// Reads or replaces the mark of a standby's partition. The page is in
/// client_answer::reply.
struct client_mark : page_read {
  std::shared_ptr<const core::mark_request> request;
};

/// How a write is delivered and retried. Times are on this node's clock.
struct client_write {
  core::request_id request;
  /// When the first attempt was sent. 0: now.
  uint64_t asked_us = 0;
  /// The write must not start later, because it may then be retried on another
  /// node. 0: the deadline.
  uint64_t begin_by_us = 0;
  core::quorum_kind quorum = core::quorum_kind::keyspace_default;
  /// An earlier attempt may have been executed.
  bool repeated = false;
  /// Sent by a peer: this node must coordinate or refuse the write.
  bool forwarded = false;
  /// Forwarded to a fallback node, because no replica is reachable.
  bool parked = false;
};

/// A write that creates a new version.
struct value_write : client_write {
  uint64_t expires_at_ms = 0;
  /// Replaces all siblings, including those that the client has not seen.
  bool replaces = false;
  /// The client has given `expires_at_ms` itself, not a time to live.
  bool has_absolute_expiry = false;
};

/// Writes or deletes a value.
struct client_put : value_write {
  core::shared_bytes value;
  /// Encoded; the coordinator validates it.
  std::string context;
  bool tombstone = false;
};

/// Runs a read-modify-write command or a single-key transaction.
struct client_mutate : value_write {
  /// Encoded arguments. Unused if there is a `transaction`.
  core::shared_bytes command;
  std::shared_ptr<const core::key_transaction> transaction;
  // Only in a mergeable keyspace.
  /// Limits a remove to the entries that the client has read.
  std::string context;
  /// `command` is a core::merge_form::batch.
  bool is_batch = false;
};

/// Merges a record from a backup.
struct client_restore : client_write {
  core::shared_bytes record;
  /// Also brings back values that were deleted after the backup.
  bool revives = false;
  /// The record holds some of the elements of a hash or set.
  bool is_part = false;
  /// As in wire::PutRequest.
  uint32_t standby = 0;
};

/// Runs a transaction on a linearizable keyspace. The operation's key is its
/// first one.
struct client_transact : client_write {
  core::transaction body;
  size_t bytes = 0;
};

/// An encoded core::operation for the partition of `slot`, from a protocol
/// front end. In an ordered keyspace, the operation's key selects the partition
/// unless `is_whole` is set. The result is in client_answer::reply.
struct partition_operation {
  core::shared_bytes operation;
  uint16_t slot = 0;
  /// It concerns all keys of the partition, whose slots end at the answer's
  /// `next_slot`. That is `no_such_range` if no partition begins at `slot`.
  bool is_whole = false;
  /// Set: it is for this partition, which need not serve any slot.
  std::optional<uint32_t> partition{};
  /// Set: it is a `core::command_list` that may span partitions, and this has a
  /// key of each command that has any, followed by the watched keys.
  std::shared_ptr<const std::vector<std::optional<std::string>>> call_keys{};
  /// With `call_keys`: it fails with `errc::locked` instead of queueing for a
  /// lock, because its sender can run the commands one by one.
  bool yields = false;
};

inline constexpr uint32_t no_such_range = UINT32_MAX;

struct client_query : client_read, partition_operation {};
/// Succeeds once a round that begins after this request has confirmed the
/// leader of `partition` on this node. It has no `operation`.
struct leader_check : client_read, partition_operation {
  /// As in `view_terms`. The answer has it as its `version`.
  uint64_t leadership = 0;
};
struct client_execute : client_write, partition_operation {};

/// One request of a client, validated by the gateway.
struct client_op
  : operation_body<client_get, client_scan, client_feed_read, client_pin,
                   client_mark, client_put, client_mutate, client_restore,
                   client_transact, client_query, leader_check,
                   client_execute> {
  /// Chosen by the sender, and returned in the response.
  uint64_t id = 0;
  uint32_t keyspace = 0;
  core::consistency level;
  /// The client knows nothing of siblings: a read returns the latest one, or
  /// nothing if that is deleted or has expired.
  bool latest_only = false;
  uint64_t deadline_us = 0;
  core::epoch_id epoch;
  core::key_bytes key;
  /// The slot of `key` in this keyspace as of `epoch`, if the sender has
  /// computed it.
  std::optional<uint16_t> key_slot;
  /// The data centre that LOCAL levels refer to. Empty: that of this node.
  std::string local;
  /// A `client_query` that a nearby replica may serve from its applied rows, if
  /// the keyspace allows stale reads.
  bool may_be_stale = false;
  /// A `client_query` that is one slice of a long read. Other reads go first.
  bool is_bulk = false;
  /// In a linearizable keyspace, the request waits out a stall, for
  /// `core::request_hold_ms`. Other keyspaces ignore it.
  bool is_held = false;
  /// A list of commands that needs a key of another partition continues as a
  /// transaction across partitions, instead of failing.
  bool may_span = false;

  /// Every kind of write counts as a put.
  client_verb verb() const {
    if (is<client_write>())
      return client_verb::put;
    return is<page_read>() ? client_verb::scan : client_verb::get;
  }
  /// The requested page size of a scan, otherwise 0.
  uint32_t page_bytes() const {
    return is<page_read>() ? as<page_read>().max_bytes : 0;
  }
  bool waits_for_feed() const {
    const auto* x = find<client_feed_read>();
    return x != nullptr && x->what == core::feed_request::kind::wait;
  }
  /// The value, command, record, prefix or field in the body.
  std::string_view payload() const {
    if (const auto* x = find<client_get>())
      return x->field ? std::string_view{*x->field} : "";
    if (const auto* x = find<client_put>())
      return x->value.view();
    if (const auto* x = find<partition_operation>())
      return x->operation.view();
    if (const auto* x = find<client_mutate>())
      return x->command.view();
    if (const auto* x = find<client_restore>())
      return x->record.view();
    if (const auto* x = find<page_read>())
      return x->prefix.view();
    return "";
  }
  /// The encoded context of a put or mutation; otherwise empty.
  std::string_view context() const {
    if (const auto* x = find<client_put>())
      return x->context;
    if (const auto* x = find<client_mutate>())
      return x->context;
    return "";
  }
  /// Bytes of key, payload and context.
  size_t size() const {
    if (const auto* transact = find<client_transact>())
      return transact->bytes;
    return key.size() + payload().size() + context().size();
  }
};

struct scan_entry {
  std::string key;
  std::vector<std::string> values;
  /// As client_answer.
  std::vector<uint64_t> expires_at_ms;
  /// If asked for.
  std::string record;
};

struct client_answer {
  uint64_t id = 0;
  client_verb verb = client_verb::get;
  errc code = errc::none;
  std::string text;
  bool maybe_written = false;
  uint32_t answered = 0;
  uint32_t needed = 0;
  /// put: homes alone met the level.
  bool homes = false;
  /// For `client_get::accepts_plain`: the key exists, `reply` is its value, and
  /// `context`, `values`, `expires_at_ms` and `version` are not set.
  bool is_plain = false;
  /// With `is_plain`. 0: never.
  uint64_t plain_expires_at_ms = 0;
  /// Of an update: what its command answers.
  core::shared_bytes reply;
  std::string context;
  std::vector<std::string> values;
  /// Of each value, 0: never; none if no value expires.
  std::vector<uint64_t> expires_at_ms;
  /// get with `latest_only`: core::key_version.
  uint64_t version = 0;
  /// In a linearizable keyspace: the version that was read or written.
  core::write_version written;
  /// Of a transaction.
  std::optional<core::transaction_result> outcome;
  // scan only.
  std::vector<scan_entry> entries;
  uint32_t next_slot = 0;
  std::string next_after_key;
  uint64_t next_element_cursor = 0;
  uint64_t counted_keys = 0;
  /// The entries are those of a `scan_range`, in its order.
  bool is_in_order = false;
  /// Counts the values among the answers that the node has in memory.
  core::answer_charge charge;
  /// A request that is not a pipeline is the call 0.
  core::execution_times execution;

  request_failure failure() const {
    return request_failure::from_payload(code, maybe_written, text);
  }
};

[[gnu::cold]] client_answer error_response(errc code, std::string text = {},
                                           bool maybe_written = false);
[[gnu::cold]] client_answer error_response(const request_failure& x);

struct client_answers {
  std::vector<client_answer> answers;
};

} // namespace covey
