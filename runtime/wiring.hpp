// Which actors a node consists of, and who knows whom.

#pragma once

#include "covey/actors/access/authenticator.hpp"
#include "covey/actors/access/certificate_watch.hpp"
#include "covey/actors/admin/admin.hpp"
#include "covey/actors/cluster/epoch_keeper.hpp"
#include "covey/actors/cluster/gossiper.hpp"
#include "covey/actors/cluster/peer_link.hpp"
#include "covey/actors/cluster/slot_mover.hpp"
#include "covey/actors/coordinator/coordinator.hpp"
#include "covey/actors/gateway/gateway.hpp"
#include "covey/actors/linearizable/partition_host.hpp"
#include "covey/actors/node/supervisor.hpp"
#include "covey/actors/node/ticker.hpp"
#include "covey/actors/repair/anti_entropy.hpp"
#include "covey/actors/repair/hint_store.hpp"
#include "covey/actors/scaling/autoscaler.hpp"
#include "covey/actors/storage/flusher.hpp"
#include "covey/actors/storage/storage_shard.hpp"

#include <caf/actor_system.hpp>

#include <functional>
#include <optional>
#include <vector>

namespace covey {
class node_cache;
}

namespace covey::runtime {

struct basic_port_config;

/// Everything that differs between a process and a simulation.
struct wiring_options {
  flusher_config flusher;
  table_reader_config reader;
  /// How many point reads of a node can wait for the disk at the same time.
  /// With 0, the shards do all their reads themselves, which suits an engine in
  /// memory.
  uint32_t key_readers = 8;
  storage_shard_config shard;
  coordinator_config coordinator;
  partition_host_config partitions;
  admin_config admin;
  /// Without its functions, the node has no authenticator.
  authenticator_config logins;
  /// Empty without TLS.
  certificate_source certificates;
  gateway_config gateway;
  /// By worker. If empty, each gateway has latency histograms of its own.
  std::vector<std::shared_ptr<request_latencies>> latencies;
  gossiper_config gossip;
  hint_store_config hints;
  epoch_keeper_config keeper;
  anti_entropy_config repair;
  slot_mover_config moves;
  autoscaler_config scaling;
  peer_link_config link;
  ticker_config ticker;
  bool detached_flusher = true;
  bool detached_readers = true;
  /// Source of all seeds.
  uint64_t seed = 0;
  /// By worker. Empty without a middleman.
  std::vector<event_loop*> loops;
  /// Makes a connector whose connections belong to `worker`. It ends with its
  /// link, or with its lane to `remote_worker` of the peer.
  std::function<connector_actor(uint32_t worker,
                                std::optional<uint32_t> remote_worker)>
    connector;
  /// Told of each lane, which the supervisor does not start. May be empty.
  std::function<void(const caf::strong_actor_ptr&)> on_lane;
  /// Likewise for each helper of a partition host.
  std::function<void(const caf::strong_actor_ptr&)> on_partition_helper;
  knocker_actor knocker;
  /// Starts one worker's broker of the Redis port. Empty if the port is
  /// disabled.
  std::function<ticked_actor(const node_context_ptr&, event_loop*,
                             const local_gateway_actor&,
                             const authenticator_actor&)>
    redis_port;
  /// Null: the node has no cache hosts, and cannot serve cache keyspaces.
  std::shared_ptr<node_cache> cache;
  /// The other open ports. They need a `cache`.
  std::vector<std::shared_ptr<const basic_port_config>> ports;
};

struct limits_section;
struct node_config;

/// As the configuration wants it, with another seed each time. The engine, the
/// connector and the knocker are the caller's to add.
wiring_options wiring_of(const node_config& config);

/// Gives the settings that can change without a restart to the actors that were
/// started from `out`, or from a copy of it. Thread-safe.
void store_live_values(const node_config& config, const wiring_options& out);
/// Likewise for what leaders and replicas apply to the requests of all nodes.
void store_cluster_limits(const limits_section& limits,
                          const wiring_options& out);

/// The state that the actors of a node share, of which `view` is the first, of
/// the epoch that the configuration gives.
/// Nodes of one process may share what costs time to compute.
std::shared_ptr<node_context> make_node_context(view_ptr view,
                                                core::member_index self,
                                                uint32_t shards,
                                                uint32_t workers = 1);

/// Returns a configuration for one supervisor, with `children` and `make_link`
/// set. The other fields have their defaults.
supervisor_config wire_node(caf::actor_system& sys,
                            const node_context_ptr& node,
                            const wiring_options& options);

} // namespace covey::runtime
