// Tells the leader of a partition which user a backup pin belongs to.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/messages/client_operations.hpp"

namespace covey {

/// With access control, replaces the pin of a scan by its `core::pin_of_user`.
void note_pin_owner(client_op& op, const node_context& node,
                    const caf::strong_actor_ptr& sender);

} // namespace covey
