#include "covey/actors/gateway/pin_owner.hpp"

#include "covey/core/linearizable/snapshot_pins.hpp"

namespace covey {

void note_pin_owner(client_op& op, const node_context& node,
                    const caf::strong_actor_ptr& sender) {
  auto* scan = op.find<page_read>();
  const auto& callers = node.cluster.callers;
  if (scan == nullptr || scan->snapshot == 0 || !callers.is_enforced())
    return;
  scan->snapshot
    = core::pin_of_user(scan->snapshot, callers.find(sender)->who.describe());
}

} // namespace covey
