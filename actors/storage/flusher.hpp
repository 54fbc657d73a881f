// The flusher: group commit for all shards of a node.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"
#include "covey/storage/engine.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <functional>
#include <vector>

namespace covey {

struct flusher_config {
  /// Outlives the actor.
  storage::engine* engine = nullptr;
  /// Told after each flush how far each shard, and then each partition host, is
  /// on disk; may be empty.
  std::function<void(const std::vector<uint64_t>& sequences)> flushed;
};

struct flusher_state {
  explicit flusher_state(flusher_actor::pointer ptr) : self(ptr) {}

  /// One fsync for everything asked so far. Blocks: hence an actor of its own.
  void flush();

  flusher_actor::pointer self;
  flusher_config config;
  node_context_ptr node;
  /// By shard, then by partition host: who asked, up to where, and what is
  /// on disk.
  std::vector<flush_listener_actor> askers;
  std::vector<uint64_t> wanted;
  std::vector<uint64_t> done;
  /// The value of `disk_signals::kept_commits` before the last flush.
  uint64_t kept_commits = 0;
  bool armed = false;

  static inline constexpr const char* name = "flusher";
};

/// Spawn detached in production: `sys.spawn<caf::detached>(flusher, ...)`.
flusher_actor::behavior_type
flusher(loop_pointer<flusher_actor, flusher_state> self,
        const flusher_config& config, const node_context_ptr& node);

} // namespace covey
