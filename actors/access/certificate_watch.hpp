// Warns before the node's TLS certificates expire.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/messages/handles.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <cstdint>
#include <functional>

namespace covey {

/// Returns when the first of the certificates in use expires, in seconds since
/// 1970. It may read files.
using expiry_source = std::function<uint64_t()>;

/// Publishes that time every ten seconds, and logs a warning once a day during
/// the last 30 days.
ticked_actor::behavior_type certificate_watch(const expiry_source& expiry,
                                              const node_context_ptr& node);

} // namespace covey
