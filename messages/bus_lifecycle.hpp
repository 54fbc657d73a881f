// Tells the Redis gateway that has the bus when a node exits.

#pragma once

#include "covey/messages/atoms.hpp"

#include <caf/typed_actor.hpp>

#include <cstdint>

namespace covey {

using end_log_atom = caf::atom_constant<caf::atom("endlog")>;

using bus_lifecycle_actor = caf::typed_actor<
  // From a link: whether the address of this peer refuses connections.
  caf::reacts_to<refused_atom, uint16_t, bool>,
  // This node will send no further message or change. The response comes when
  // the connected peers have all of them.
  caf::replies_to<end_log_atom>::with<bool>>;

} // namespace covey
