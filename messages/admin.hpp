// Messages between the gateway and the admin actor. Never sent over the wire.

#pragma once

#include "covey/messages/client.pb.h"

#include <caf/node_id.hpp>

#include <cstddef>
#include <cstdint>
#include <vector>

namespace covey {

/// Accompanies a request to change the keyspaces or the members.
struct change_terms {
  /// On this node's deadline clock. Replaces the deadline in the request.
  uint64_t deadline_us = 0;
  bool shutting_down = false;
};

struct traffic_query {
  size_t max_clients = 0;
};

struct client_summary {
  wire::ClientStatus row;
  /// The CAF process whose address belongs in `row`. Empty: no lookup needed.
  caf::node_id process;
};

/// The busiest clients of all workers, in descending order.
struct traffic_report {
  std::vector<client_summary> clients;
};

} // namespace covey
