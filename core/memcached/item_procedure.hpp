// Carries a Memcached operation to the node that has its item, and the outcome
// back (docs/internals/format/messages.md).

#pragma once

#include "covey/core/memcached/operation.hpp"
#include "covey/core/values/procedure_table.hpp"

namespace covey::core::memcached {

/// Runs in cache and linearizable keyspaces.
const procedure& item_procedure();

/// Deletes all keys of a partition. It has no arguments.
const procedure& flush_procedure();

/// The call of `item_procedure` that runs `x`.
argument_list call_of(std::string_view key, const operation& x);

/// Reads the procedure's reply. The value is a view of it.
std::optional<outcome> outcome_of(const reply& x);

} // namespace covey::core::memcached
