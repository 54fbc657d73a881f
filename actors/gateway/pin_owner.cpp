#include "covey/actors/gateway/pin_owner.hpp"

#include "covey/core/linearizable/snapshot_pins.hpp"

namespace covey {

void note_pin_owner(client_op& op, const node_context& node,
                    const caf::strong_actor_ptr& sender) {
  auto* scan = op.find<page_read>();
  const auto& callers = node.cluster.callers;
  if (scan == nullptr || scan->snapshot == 0 || !callers.is_enforced())
    return;
  auto view = node.newest_view();
  for (core::member_index m = 0; m < view->members(); ++m) {
    uint32_t level = node.cluster.peers[m].epoch_format;
    if (view->at(m).state != core::member_state::removed && level != 0
        && level < core::closing_epoch_format)
      return;
  }
  scan->snapshot
    = core::pin_of_user(scan->snapshot, callers.find(sender)->who.describe());
}

} // namespace covey
