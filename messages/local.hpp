// What actors of one node say to each other: plain values, never on the wire.

#pragma once

#include "covey/core/base/request_id.hpp"
#include "covey/core/base/uuid.hpp"
#include "covey/core/cluster/changes/epoch_change.hpp"
#include "covey/core/cluster/gossip/liveness.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/flow/answer_budget.hpp"
#include "covey/core/leaderless/records/context.hpp"
#include "covey/messages/client_operations.hpp"
#include "covey/messages/errors.hpp"
#include "covey/messages/replica_operations.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace covey {

enum class frame_kind : uint8_t;

/// DO NOT REORDER: the numbers travel between nodes.
enum class answer_kind : uint8_t {
  /// put: committed here, not on disk yet; `bytes` is the record.
  committed = 1,
  /// put, write: on disk here.
  durable = 2,
  /// read: `bytes` is the record, empty if there is none.
  record = 3,
  /// scan: `bytes` is the page.
  page = 4,
  /// forward: `bytes` is a wire::PutReply.
  forwarded = 5,
  /// Refused or failed: see `code`.
  failed = 6,
  /// read: `digest` stands for the record.
  digest = 7,
};

struct replica_answer {
  uint64_t id = 0;
  answer_kind kind = answer_kind::failed;
  errc code = errc::none;
  /// read, put, write: core::is_contested. prepare: an earlier round is open.
  bool contested = false;
  /// The same request was before: nothing was written now.
  bool executed = false;
  /// What `kind` says.
  core::shared_bytes bytes;
  /// Counts `bytes` among the answers that the node has in memory.
  core::answer_charge charge;
  /// failed: one line about why, empty if the code says it all.
  /// committed: the encoded reply to a command in a mergeable keyspace.
  std::string text;
  /// prepare: the requests that were proposed before, with their ballots as
  /// stamps.
  std::vector<core::executed_request> known_requests;
  // committed only: the version that the put was given.
  core::dot dot;
  /// With ballot_too_low: the ballot to exceed. With a page for a repair: the
  /// purge watermark of its slot. With a cache's reply to a command: the
  /// microseconds for which it has run.
  uint64_t stamp = 0;
  /// digest: core::version_hash of the record.
  uint64_t digest = 0;
  // Background scans only: clients ask the node for something, and how often
  // their requests have become slower there
  // (core/cluster/rebalancing/slowdown.hpp).
  bool asked = false;
  uint32_t slowed = 0;
};

/// The answer of whoever did not do what operation `id` asked.
[[gnu::cold]] inline replica_answer refusal(uint64_t id, errc code,
                                            std::string text = {}) {
  replica_answer result;
  result.id = id;
  result.code = code;
  result.text = std::move(text);
  return result;
}

/// Tells an executor to retry with a ballot above `floor`.
inline replica_answer ballot_refusal(uint64_t id, uint64_t floor) {
  auto result = refusal(id, errc::ballot_too_low);
  result.stamp = floor;
  return result;
}

struct replica_answers {
  /// The member that answers.
  core::member_index from = 0;
  std::vector<replica_answer> answers;
};

/// A frame of a burst (messages/burst.hpp) between the gossipers of two nodes:
/// for this peer, or from it.
struct gossip_frame {
  core::member_index peer = 0;
  frame_kind kind{};
  std::string message;
};

/// An encoded core::host_frame between the partition hosts of two nodes: for
/// this peer, or from it.
struct partition_frame {
  core::member_index peer = 0;
  core::shared_bytes bytes;
  /// Only when sending. 0: the frame leaves whole and at once. Otherwise it may
  /// travel in pieces, and only later frames of the same stream wait for it.
  uint32_t stream = 0;
};

using epoch_ptr = std::shared_ptr<const core::epoch>;

/// Asks for an epoch in which `change` is made.
struct epoch_proposal {
  core::epoch_change change;
  /// Only tell what it would be.
  bool dry_run = false;
  /// On this node's clock.
  uint64_t deadline_us = 0;
};

struct epoch_outcome {
  errc code = errc::none;
  /// Of an error: one line that says why.
  std::string text;
  /// The epoch that has the change, or, of a dry run, would have it.
  core::epoch_id id;
  /// What it changes, in a few words.
  std::string plan;
  /// That epoch, null on an error; and the one that it was made of, on an error
  /// the newest one. Null if the keeper did not get that far.
  epoch_ptr made;
  epoch_ptr before;
  /// As in core::changed_epoch.
  bool is_unchanged = false;
};

inline epoch_outcome epoch_failure(errc code, std::string text) {
  epoch_outcome result;
  result.code = code;
  result.text = std::move(text);
  return result;
}

/// Rows of the system table that other actors keep at shard 0, by their names.
struct kept_rows {
  std::vector<std::pair<std::string, std::string>> rows;
};

/// Asks for rows by their names; the answer has those that exist.
struct kept_rows_query {
  std::vector<std::string> names;
};

/// A frame of a burst between the anti-entropy actors of two nodes: for this
/// peer, or from it. Bulk: it waits behind requests.
struct exchange_frame {
  core::member_index peer = 0;
  frame_kind kind{};
  std::string message;
};

/// A member misses something of a slot, and no hint tells what.
struct repair_mark {
  core::uuid target;
  uint32_t group = 0;
  uint16_t slot = 0;
};

struct repair_mark_query {};

/// All marks of a shard, or the first of very many.
struct repair_mark_list {
  std::vector<repair_mark> marks;
};

/// The target has all of these slots that this node had at `before_us`: marks
/// that are older go.
struct repair_mark_removal {
  uint64_t before_us = 0;
  std::vector<repair_mark> marks;
};

/// Asks anti-entropy to compare slots with a peer, until they are equal.
struct repair_request {
  core::member_index peer = 0;
  uint32_t group = 0;
  /// Sorted.
  std::vector<uint16_t> slots;
  /// This node is no home of them: it only gives the peer what that lacks.
  bool gives = false;
};

/// Slots of a request whose peer now has all that this node had when it was
/// made, and, unless it only gives, the other way round.
struct slots_compared {
  core::member_index peer = 0;
  uint32_t group = 0;
  std::vector<uint16_t> slots;
  bool gives = false;
};

/// Asks a shard which slots it has records of.
struct held_slots_query {};

struct held_slots {
  /// Group and slot, sorted.
  std::vector<std::pair<uint32_t, uint16_t>> slots;
};

/// Has a shard delete the records of a slot that this node is no home of.
struct slot_removal {
  uint32_t group = 0;
  uint16_t slot = 0;
};

/// What the other replicas have of a damaged range of a shard's table.
struct record_patch {
  /// Storage keys. `to` is not included.
  std::string from;
  std::string to;
  /// As in storage::damaged_range.
  uint64_t damage_number = 0;
  /// False if the range may have had other records, which are lost.
  bool is_complete = false;
  /// The highest purge watermark of the slot among the other replicas.
  uint64_t watermark_ms = 0;
  /// Purging relies on a bound for how late a record can be stored.
  uint64_t deadline_us = 0;
  /// By storage key.
  std::map<std::string, std::string> records;
};

/// A watermark that was proven for a slot (core/leaderless/repair/purge.hpp).
struct slot_watermark {
  uint32_t group = 0;
  uint16_t slot = 0;
  uint64_t watermark_ms = 0;
};

struct watermark_list {
  std::vector<slot_watermark> slots;
  /// The arguments of core::expiry_horizon::checked, by slot.
  std::vector<slot_watermark> checked{};
  uint64_t lag_ms = 0;
};

struct incarnation_list {
  std::vector<core::incarnation> incarnations;
};

/// Incarnations, and the highest counter known of each.
struct known_counters {
  std::vector<core::dot> dots;
};

/// A page of the hints that a shard has for one member.
struct hint_query {
  core::uuid target;
  /// The last row of the page before; empty to start with the first.
  std::string after;
  /// Of records; zero: none, hints that are too old are dropped all the same.
  uint32_t max_bytes = 0;
};

struct hint_row {
  /// Names it to its shard.
  std::string row;
  uint64_t version = 0;
  uint32_t keyspace = 0;
  uint16_t slot = 0;
  std::string key;
  std::string record;
};

struct hint_page {
  std::vector<hint_row> rows;
  /// Where the next page goes on; empty if there is none.
  std::string next;
};

/// Hints that their target has on disk; those that have changed since stay.
struct hint_removal {
  core::uuid target;
  std::vector<std::pair<std::string, uint64_t>> rows;
};

/// Shared by all who route: immutable, replaced as a whole.
using liveness_ptr = std::shared_ptr<const core::liveness_view>;

/// Shared by the actors of a node: replaced as a whole with each new epoch.
using view_ptr = std::shared_ptr<const core::cluster_view>;

/// A named number for people and dashboards.
struct statistic_list {
  std::vector<std::pair<std::string, uint64_t>> values;
};

} // namespace covey
