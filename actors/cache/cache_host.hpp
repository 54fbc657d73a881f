// The cache host: serves one worker's requests for cache keyspaces, or forwards
// them to the owner of their slot (docs/internals/design/cache.md).

#pragma once

#include "covey/actors/cache/cache_access.hpp"
#include "covey/actors/cache/cache_failover.hpp"
#include "covey/actors/cache/cache_translation.hpp"
#include "covey/actors/cache/lease_keeper.hpp"
#include "covey/actors/node/grouped.hpp"
#include "covey/core/cache/cache_request.hpp"
#include "covey/core/cache/failed_writes.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/loop_actor.hpp"
#include "covey/messages/request_table.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <map>
#include <optional>
#include <random>
#include <vector>

namespace covey {

struct cache_host_config {
  std::shared_ptr<node_cache> cache;
  epoch_keeper_actor keeper;
  uint64_t seed = 0;
};

class cache_host_state {
public:
  explicit cache_host_state(cache_host_actor::pointer self) : self_(self) {}

  cache_host_actor::behavior_type start(const cache_host_config& config,
                                        const node_context_ptr& node);

  static inline constexpr const char* name = "cache-host";

private:
  /// Comes from a `client` or a `peer`, or else is an invalidation of this
  /// host.
  struct request : translated_cache_op {
    client_asker_actor client;
    replica_asker_actor peer;
    /// Of a client's request.
    client_verb verb = client_verb::put;
    /// Of a Memcached read: it misses from this time on, unless it is waiting
    /// for an owner that keeps responding.
    uint64_t miss_at_us = UINT64_MAX;
    /// Where it was forwarded to.
    core::member_index owner = 0;
  };

  struct connections {
    /// The link itself. Leases use it, so that they do not wait behind data.
    replica_actor first;
    /// This worker's lane, once that is open.
    replica_actor newest;
    /// The last response to a forwarded request.
    uint64_t responded_us = 0;
  };

  void add(client_op& op, const client_asker_actor& from);
  /// Serves, forwards, holds or refuses the request.
  void dispatch(request&& x);
  /// For a cache that clients shard.
  void dispatch_local(const request& x, const core::cache_request& body,
                      const cache_keyspace& ks);
  void dispatch_owned(request&& x, const core::cache_request& body,
                      const cache_keyspace& ks);
  void forward(request&& x, core::member_index owner);
  /// The request is dispatched again on the next tick.
  void hold(request&& x);
  replica_answer execute(const request& x, const core::cache_request& body,
                         const cache_keyspace& ks);
  void respond(const request& x, replica_answer&& result);
  void refuse(const request& x, errc code, std::string text = {});
  /// Removes the value that a failed write would have replaced.
  void invalidate(const request& x);
  void send_invalidations(core::member_index owner);
  /// Whether the slot of a request should soon have an owner with a link.
  bool awaits_link(const request& x) const;
  bool is_responding(core::member_index owner) const;
  void receive(replica_answers& batch);
  void tick();
  void renew_lease();
  void flush();

  cache_host_actor::pointer self_;
  node_context_ptr node_;
  /// Constructed by `start`.
  std::optional<cache_access> cache_;
  /// Only the first worker has these two.
  std::optional<lease_keeper> lease_;
  std::optional<cache_failover> failover_;
  core::failed_writes failed_writes_;
  std::mt19937_64 random_;
  uint64_t connecting_until_us_ = 0;
  uint64_t suspending_until_us_ = 0;
  std::map<core::member_index, connections> links_;
  request_table<request> forwarded_;
  std::vector<request> held_;
  grouped<replica_actor, replica_op> to_owners_;
  grouped<client_asker_actor, client_answer> to_clients_;
  grouped<replica_asker_actor, replica_answer> to_peers_;
};

/// Spawn with `spawn_on(sys, loop, cache_host, config, node)`.
cache_host_actor::behavior_type
cache_host(loop_pointer<cache_host_actor, cache_host_state> self,
           const cache_host_config& config, const node_context_ptr& node);

} // namespace covey
