// The procedures of all protocols.

#pragma once

#include "covey/core/values/procedure_table.hpp"

namespace covey::runtime {

/// A node runs the procedures of its peers' ports, even if its own are closed.
const core::procedure_table& node_procedures();

} // namespace covey::runtime
