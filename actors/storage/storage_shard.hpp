// The storage shard: the only actor that writes the records of its slots
// (docs/internals/design/shard.md).

#pragma once

#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_readers.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <memory>

namespace covey {

class shard_dispatcher;

struct storage_shard_state {
  storage_shard_state();
  ~storage_shard_state();

  /// Separate because CAF constructs the state without the spawn arguments.
  std::unique_ptr<shard_dispatcher> dispatcher;

  static inline constexpr const char* name = "storage-shard";
};

/// Spawn with `sys.spawn(storage_shard, config, node, flusher, readers)`.
/// Aborts the process if the shard's metadata cannot be loaded.
storage_shard_actor::behavior_type
storage_shard(loop_pointer<storage_shard_actor, storage_shard_state> self,
              const storage_shard_config& config, const node_context_ptr& node,
              const flusher_actor& flusher, const shard_readers& readers);

} // namespace covey
