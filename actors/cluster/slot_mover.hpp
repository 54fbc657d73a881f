// The slot mover: copies the slots that this node gains, and damaged ranges,
// hands off the slots that it no longer replicates, and starts and finishes
// membership changes.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/core/base/live_value.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"
#include "covey/storage/engine.hpp"

#include <caf/typed_event_based_actor.hpp>

namespace covey {

struct slot_mover_config {
  /// The copy rate without client load, and the minimum under load.
  core::live_value<uint64_t> bytes_per_s = 64ull << 20;
  core::live_value<uint64_t> busy_bytes_per_s = 1ull << 20;
  /// Slots that are read at a time.
  size_t window = 32;
  /// The same with several data centres, where round trips limit the rate.
  size_t far_window = 512;
  uint32_t page_bytes = 64 * 1024;
  uint32_t busy_page_bytes = 16 * 1024;
  /// The timeout for reading a page, and again for storing it.
  uint64_t patience_us = 10'000'000;
  /// Before a slot that failed is tried again.
  uint64_t retry_ms = 1'000;
  /// How often the verified slots are recorded on disk.
  uint64_t save_ms = 2'000;
  /// How often the shards are searched for former slots.
  uint64_t look_ms = 5'000;
  /// How long new members must have been up before they join as one batch.
  uint64_t join_window_ms = 3'000;
  planted_bug planted = planted_bug::none;
};

struct slot_mover_collaborators {
  /// By shard.
  std::vector<storage_shard_actor> shards;
  std::vector<replica_actor> replicas;
  anti_entropy_actor repairs;
  epoch_keeper_actor keeper;
  /// Outlives the actor. Without it, no damage is repaired.
  storage::engine* engine = nullptr;
};

class slot_mover_state;

/// CAF 0.17 constructs the state of an actor without arguments.
struct slot_mover_holder {
  std::shared_ptr<slot_mover_state> value;

  static inline constexpr const char* name = "slot-mover";
};

/// Spawn with `sys.spawn(slot_mover, config, node, collaborators)`; links
/// announce themselves with `peer_up`.
slot_mover_actor::behavior_type
slot_mover(loop_pointer<slot_mover_actor, slot_mover_holder> self,
           const slot_mover_config& config, const node_context_ptr& node,
           const slot_mover_collaborators& collaborators);

} // namespace covey
