// Commands whose keys are in other partitions than the one that runs them
// (docs/internals/design/transactions.md#commands-and-scripts).

#pragma once

#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/linearizable/rows/remote_calls.hpp"
#include "covey/core/redis/command_spec.hpp"

namespace covey::core::spanning {

/// True only in the leading part of a transaction across partitions.
inline bool is_remote(const database& db, std::string_view key) {
  const auto* remote = db.context().remote;
  return remote != nullptr && remote->is_remote(db.context().slot_for(key));
}

/// Runs a command in the partition of `key`, which `is_remote`. The reply may
/// be `guess`, or that of an equal command, and this run is then discarded.
reply call(database& db, std::string_view key,
           const std::vector<std::string>& line, reply guess = {});

/// The type of a key in any partition; nothing if the key is absent.
std::optional<value_kind> kind_of_key(database& db, std::string_view key,
                                      std::optional<value_kind> guess);

/// For the leading part. Nothing if the command can run as it does in one
/// partition, because its keys are there, or because it has `reaches_keys`.
std::optional<reply> run(const command_spec& spec, database& db,
                         const command_line& line);

} // namespace covey::core::spanning
