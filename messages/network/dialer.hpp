// Dials nodes: the connector of production, for nodes and clients alike.

#pragma once

#include "covey/messages/caller_directory.hpp"
#include "covey/messages/handles.hpp"
#include "covey/messages/network/connection_cache.hpp"
#include "covey/messages/network/login_secret.hpp"
#include "covey/messages/network/tls_context.hpp"

#include <caf/actor_system.hpp>

#include <chrono>

namespace covey::network {

/// The first login of a user after a node's start takes a slow hash.
inline constexpr std::chrono::milliseconds login_patience{5000};

struct dialer_config {
  /// Null: plain connections.
  tls_context_ptr tls;
  /// For each address of a name.
  std::chrono::milliseconds connect_patience{2000};
  /// From there until the other end has proved to be a node.
  std::chrono::milliseconds greeting_patience{2000};
  /// With a user, each dial also logs in, within `login_patience`, and fails
  /// with `permission_denied` if the node refuses.
  login_secret login{};
  /// Of a node, as in `middleman_config`.
  std::shared_ptr<caller_directory> callers{};
  connection_route route{};
};

/// Answers every dial within the two patiences (looking up a name comes on top)
/// with a supervisor, or with `unavailable` and the reason in words. A dial
/// never delays another. The dialer ends by an exit message.
connector_actor spawn_dialer(caf::actor_system& sys, dialer_config config);

} // namespace covey::network
