// Keeps a keyspace's records from vanishing when its replication is changed.

#pragma once

#include "covey/storage/engine.hpp"
#include "covey/storage/failure.hpp"

#include <map>
#include <string>

namespace covey::storage {

/// Follows the replication in the description of a linearizable keyspace.
inline constexpr const char* linearizable_mark = " (linearizable)";
/// Likewise for a cache. It has no records, so its replication is left out.
inline constexpr const char* cache_mark = "(cache)";

/// The replication is part of every record's key: under another one the records
/// would still be there, and nobody would find them. Compares `keyspaces` (name
/// to the canonical text of its replication) with what the store was used with,
/// and notes new ones. Empty, or what is wrong. A store that has `epoch_row`
/// goes by that, whatever the configuration says.
failure guard_keyspaces(engine& store,
                        const std::map<std::string, std::string>& keyspaces,
                        const std::string& epoch_row);

} // namespace covey::storage
