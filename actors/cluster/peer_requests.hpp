// Decodes the requests of a peer, and groups them by the actor that serves
// them.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/messages/handles.hpp"

#include <caf/typed_actor_pointer.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

namespace covey {

/// A peer link or a lane.
using channel_owner = caf::detail::tl_apply<peer_lane_actor::signatures,
                                            caf::typed_actor_pointer>::type;

/// The actors of this node that serve the requests of peers.
struct request_servers {
  /// By shard.
  std::vector<replica_actor> replicas;
  /// These three are by worker.
  std::vector<coordinator_actor> coordinators;
  std::vector<partition_host_actor> partitions;
  std::vector<cache_host_actor> caches{};
};

class peer_requests {
public:
  peer_requests(channel_owner self, request_servers servers, uint32_t worker);

  /// Both return the ID of a request that must be refused as `bad_message`. The
  /// record of an operation shares the `burst` that `message` is part of.
  std::optional<uint64_t> add_replica_request(const core::shared_bytes& burst,
                                              std::string_view message);
  std::optional<uint64_t> add_forward(std::string_view message,
                                      const core::cluster_view& view);
  /// Calls `refuse` with each ID that must be refused as `bad_message`. Returns
  /// false if the rest of the frame is malformed.
  bool add_compact_requests(const core::shared_bytes& burst,
                            std::string_view message,
                            const std::function<void(uint64_t)>& refuse);
  void send_partition_frame(partition_frame frame);
  /// Sends one batch to each server. Responses go to the owning actor.
  void dispatch();

private:
  std::vector<replica_op>& batch_of_slot(uint16_t slot);

  channel_owner self_;
  request_servers servers_;
  uint32_t worker_;
  /// If false, all of the following batches are empty.
  bool has_requests_ = false;
  std::vector<std::vector<replica_op>> to_replicas_;
  std::vector<std::vector<client_op>> to_coordinators_;
  /// Writes for other replicas in this data centre.
  std::vector<replica_op> to_neighbours_;
  std::vector<replica_op> to_cache_;
  // Reused to avoid allocations.
  wire::ReplicaRequest request_;
  wire::Forward forward_;
};

} // namespace covey
