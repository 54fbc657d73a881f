// Opens connections for a dialer, and remembers those that are open.

#pragma once

#include "covey/messages/network/middleman.hpp"

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>

#include <string>

namespace covey::network {

struct connection_route {
  /// Gets the connections. Null: CAF's own broker.
  broker_place place;
  /// Sent before anything else. A connection with a preface is private to its
  /// dialer, and is closed when the dialer exits.
  std::string preface;
};

/// Serves the `connect_atom` request of CAF's middleman actor, but without a
/// thread. Requests for an address share its attempt or its open connection.
caf::actor spawn_connection_cache(caf::actor_system& sys,
                                  middleman_config config,
                                  connection_route route);

} // namespace covey::network
