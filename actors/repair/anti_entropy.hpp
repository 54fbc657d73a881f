// Anti-entropy: compares this node's replicas with those of its peers.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/core/base/live_value.hpp"
#include "covey/core/leaderless/repair/exchange.hpp"
#include "covey/messages/exchange.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"

#include <caf/typed_event_based_actor.hpp>

namespace covey {

struct anti_entropy_config {
  /// Between two periodic sessions with a peer.
  uint64_t interval_ms = 60'000;
  /// To and from all peers together, without and under client load.
  core::live_value<uint64_t> bytes_per_s = 32ull << 20;
  core::live_value<uint64_t> busy_bytes_per_s = 4ull << 20;
  /// A further limit for sessions with another data centre; 0: none.
  core::live_value<uint64_t> far_bytes_per_s = 0;
  core::exchange_config exchange;
  /// Sessions of peers that are served at once, and open questions of each.
  uint32_t max_sessions = 8;
  uint32_t max_questions = 32;
  /// A peer's session ends after this long without a message.
  uint64_t session_ms = 60'000;
  /// Records in flight.
  uint32_t max_repairs = 256;
  uint64_t max_repair_bytes = 512 << 10;
  /// The timeout for reading or writing a record.
  uint64_t patience_us = 10'000'000;
  /// Before a peer that was busy or gone is asked again.
  uint64_t retry_ms = 1'000;
  /// A manual repair is aborted if its client does not poll for this long.
  uint64_t command_patience_ms = 10'000;
  /// The margin of docs/internals/design/purge.md; 0 disables purging.
  uint64_t purge_margin_ms = 0;
  /// Slots whose watermarks are advanced per tick.
  uint32_t proofs_per_tick = 1'024;
  /// For the IDs and the start times of sessions.
  uint64_t seed = 0;
  planted_bug planted = planted_bug::none;
};

struct anti_entropy_collaborators {
  /// By shard.
  std::vector<tree_source_actor> trees;
  std::vector<storage_shard_actor> shards;
  std::vector<replica_actor> replicas;
  admin_actor admin;
};

class anti_entropy_state;

/// CAF 0.17 constructs the state of an actor without arguments.
struct anti_entropy_holder {
  std::shared_ptr<anti_entropy_state> value;

  static inline constexpr const char* name = "anti-entropy";
};

/// Spawn with `sys.spawn(anti_entropy, config, node, collaborators)`; links
/// announce themselves with `peer_up`.
anti_entropy_actor::behavior_type
anti_entropy(loop_pointer<anti_entropy_actor, anti_entropy_holder> self,
             const anti_entropy_config& config, const node_context_ptr& node,
             const anti_entropy_collaborators& collaborators);

} // namespace covey
