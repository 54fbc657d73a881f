#include "covey/actors/storage/flusher.hpp"

#include "covey/actors/node/outbox.hpp"

#include <algorithm>
#include <utility>

namespace covey {

void flusher_state::flush() {
  if (wanted == done)
    return;
  // Raft relies on its votes and entries whatever storage.durability says.
  auto on_disk = !std::equal(wanted.begin() + node->shards, wanted.end(),
                             done.begin() + node->shards);
  if (uint64_t kept = node->disk.kept_commits;
      std::exchange(kept_commits, kept) != kept)
    on_disk = true;
  {
    timed_disk_job timed{node->disk.syncs, self->clock()};
    if (on_disk)
      config.engine->sync();
    else
      on_disk = config.engine->flush();
  }
  ++node->worker.counters.flushes;
  for (size_t shard = 0; shard < wanted.size(); ++shard)
    if (wanted[shard] != done[shard]) {
      node->worker.counters.flushed_writes += wanted[shard] - done[shard];
      self->send(askers[shard], flushed_atom::value, wanted[shard]);
    }
  done = wanted;
  if (config.flushed && on_disk)
    config.flushed(done);
}

flusher_actor::behavior_type
flusher(loop_pointer<flusher_actor, flusher_state> self,
        const flusher_config& config, const node_context_ptr& node) {
  auto& st = self->state;
  st.config = config;
  st.node = node;
  auto writers = node->shards + node->worker.count();
  st.askers.resize(writers);
  st.wanted.resize(writers);
  st.done.resize(writers);
  return {
    [&st, self](flush_atom, uint32_t shard, uint64_t sequence) {
      // What was flushed in earlier runs is not counted again.
      if (!st.askers.at(shard))
        st.done[shard] = sequence - 1;
      st.askers[shard]
        = caf::actor_cast<flush_listener_actor>(self->current_sender());
      st.wanted[shard] = sequence;
      flush_when_idle(self, st.armed, [&st] {
        st.flush();
      });
    },
    [&st](go_atom) {
      st.armed = false;
      st.flush();
    },
    [&st](stats_atom) {
      return statistic_list{st.config.engine->read_statistics()};
    },
  };
}

} // namespace covey
