// The Redis commands that run at the data.

#pragma once

#include "covey/core/values/procedure_table.hpp"

namespace covey::redis {

/// Adds every such command, including scripts.
void register_procedures(core::procedure_table& table);

} // namespace covey::redis
