// Warns if the node's TLS certificate expires soon or lacks its address.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/messages/handles.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <cstdint>
#include <functional>
#include <string>

namespace covey {

/// Of the files in use.
struct certificate_state {
  /// When the first of the certificates expires, in seconds since 1970.
  uint64_t expiry_s = 0;
  /// The address that clients are given, if the certificate is not valid for
  /// it.
  std::string unmatched_host;
};

/// It may read files, and loads those that have changed.
using certificate_source = std::function<certificate_state()>;

/// Publishes the state every two seconds. Logs a warning once a day during the
/// last 30 days, and once a day while the address is not matched.
ticked_actor::behavior_type certificate_watch(const certificate_source& source,
                                              const node_context_ptr& node);

} // namespace covey
