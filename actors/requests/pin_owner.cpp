#include "covey/actors/requests/pin_owner.hpp"

#include "covey/core/consensus/snapshot_pins.hpp"

namespace covey {

void note_pin_owner(client_op& op, const caller_directory& callers,
                    const caf::strong_actor_ptr& sender) {
  auto* scan = op.find<client_scan>();
  if (scan != nullptr && scan->snapshot != 0 && callers.is_enforced())
    scan->snapshot
      = core::pin_of_user(scan->snapshot, callers.find(sender)->who.describe());
}

} // namespace covey
