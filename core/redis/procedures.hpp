// Redis commands as procedures.

#pragma once

#include "covey/core/redis/command_spec.hpp"
#include "covey/core/values/procedure_table.hpp"

namespace covey::core {

/// The bodies that follow from `spec`, which must outlive them.
procedure procedure_of(const command_spec& spec);

/// The procedures of the commands in core/redis, which include no scripts.
const procedure_table& redis_data_procedures();

} // namespace covey::core
