// What the actors of one node say to each other of clients' requests: plain
// values, never on the wire.

#pragma once

#include "covey/core/flow/answer_budget.hpp"
#include "covey/core/ring/epoch.hpp"
#include "covey/core/ring/slot.hpp"
#include "covey/core/versions/request_id.hpp"
#include "covey/messages/errors.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace covey::core {
struct key_transaction;
}

namespace covey {

enum class client_verb : uint8_t { put = 1, get = 2, scan = 3 };

/// One request of a client, validated by the gateway.
struct client_op {
  /// The asker's own number for it.
  uint64_t id = 0;
  client_verb verb = client_verb::get;
  uint32_t keyspace = 0;
  core::consistency level;
  core::quorum_kind quorum = core::quorum_kind::keyspace_default;
  uint64_t deadline_us = 0;
  /// Of a scan: the last key of the page before.
  std::string key;
  /// Of a put. Of a scan: the prefix of the keys.
  std::string value;
  /// Encoded; the coordinator checks it.
  std::string context;
  core::request_id request;
  bool tombstone = false;
  /// Came from a peer: must be coordinated here or refused.
  bool forwarded = false;
  /// Forwarded to a fallback, since no home can be reached.
  bool parked = false;
  uint64_t expires_at_ms = 0;
  // put only, on this node's clock.
  /// When its first copy was sent; 0: now.
  uint64_t asked_us = 0;
  /// Others may have it after that: it is not to be begun any more. 0: the
  /// deadline.
  uint64_t begin_by_us = 0;
  /// An earlier copy of it may have been executed.
  bool repeated = false;
  /// As replica_op, of `value`.
  bool restores = false;
  bool revives = false;
  bool replaces = false;
  /// The client knows nothing of siblings: a read returns the latest one, or
  /// nothing if that is deleted or has expired.
  bool latest_only = false;
  /// With `updates`: runs instead of `value`.
  std::shared_ptr<const core::key_transaction> transaction;
  /// `value` is a read-modify-write command (core/commands).
  bool updates = false;
  /// The data centre that LOCAL levels mean; empty: that of this node.
  std::string local;
  core::epoch_id epoch;
  /// Whole records instead of values; of a get: `entries` has it, too.
  bool records = false;
  // scan only.
  uint16_t slot = 0;
  uint16_t last_slot = core::slot_count - 1;
  uint32_t max_bytes = 0;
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
  /// Of an update: what its command answers.
  std::string reply;
  std::string context;
  std::vector<std::string> values;
  /// Of each value, 0: never; none if no value expires.
  std::vector<uint64_t> expires_at_ms;
  /// get with `latest_only`: core::key_version.
  uint64_t version = 0;
  // scan only.
  std::vector<scan_entry> entries;
  uint32_t next_slot = 0;
  std::string next_after_key;
  /// Counts the values among the answers that the node has in memory.
  core::answer_charge charge;
};

struct client_answers {
  std::vector<client_answer> answers;
};

} // namespace covey
