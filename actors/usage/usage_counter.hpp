// The actor that adds up the keys and bytes that this node stores of each
// keyspace (docs/internals/design/usage.md).

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/usage/keyspace_usage.hpp"
#include "covey/messages/handles.hpp"
#include "covey/storage/engine.hpp"

#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <map>
#include <memory>
#include <optional>

namespace covey {

class node_cache;

struct usage_counter_config {
  /// Outlives the actor.
  storage::engine* engine = nullptr;
  /// May be null.
  std::shared_ptr<node_cache> cache;
  /// False if the hosts keep no ledgers.
  bool reads_ledgers = false;
};

class usage_counter_state {
public:
  void start(const usage_counter_config& config, const node_context_ptr& node);
  void tick();

  static inline constexpr const char* name = "usage-counter";

private:
  /// What the table has said about a replica.
  struct replica_usage {
    uint32_t keyspace = 0;
    uint64_t applied = 0;
    uint64_t changed_ms = 0;
    uint64_t read_ms = 0;
    std::optional<core::partition_size> size{};
    /// Empty while the partition has its initial range.
    std::optional<core::partition_bounds> bounds{};
    /// Rows that a split has given to another partition still await deletion.
    bool has_foreign_rows = false;
    /// Set while a split's source still has the keys that it has given away.
    std::optional<uint64_t> bytes_before_split{};
  };

  void read(const replica_report& replica, replica_usage& out);
  /// The size of a split's source is an estimate that takes all keys as equally
  /// large, so it is limited to what the source has not given to the target.
  core::partition_size size_of(const replica_usage& x) const;
  void count_stored(uint64_t now_ms);
  void count_caches();

  usage_counter_config config_;
  node_context_ptr node_;
  std::unique_ptr<storage::session> session_;
  /// By space.
  std::map<uint32_t, replica_usage> replicas_;
  uint64_t next_run_ms_ = 0;
};

/// Spawn detached, because it waits for the disk.
ticked_actor::behavior_type
usage_counter(ticked_actor::stateful_pointer<usage_counter_state> self,
              const usage_counter_config& config, const node_context_ptr& node);

} // namespace covey
