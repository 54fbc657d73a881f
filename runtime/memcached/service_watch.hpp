// Finds out when this node cannot serve the keyspace of the Memcached port.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/ports/keyspace_host.hpp"
#include "covey/core/memcached/outage_timer.hpp"

#include <string>

namespace covey::runtime {

/// Each worker has one. Memcached clients leave a server only when their
/// connections fail, so error replies would keep them on this node.
class service_watch {
public:
  /// The references outlive this object.
  service_watch(const keyspace_host& host, const node_context& node,
                std::string keyspace);

  /// Whether clients should use another node. Call it on every tick.
  bool is_out_of_service();

private:
  bool can_serve() const;

  const keyspace_host& host_;
  const node_context& node_;
  std::string keyspace_;
  core::memcached::outage_timer timer_;
};

} // namespace covey::runtime
