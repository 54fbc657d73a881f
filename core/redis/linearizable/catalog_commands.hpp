// What a leader does with the key that stores a keyspace's functions.

#pragma once

#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/redis/command_spec.hpp"

namespace covey::core::function_store {

/// Takes the key and a version. Replies with the encoded catalog, or with 1 if
/// the stored one has that version.
inline constexpr std::string_view read_command = "function|read";
/// Takes the key, the expected version and an encoded catalog. Replies 1, or 0
/// if the stored one has another version.
inline constexpr std::string_view write_command = "function|write";

/// The version of an encoded catalog, as those commands take it.
std::string version_of(std::string_view catalog);

void add_catalog_commands(std::vector<command_spec>& out);

/// Whether the key belongs to this partition.
bool serves_catalog(const database& db);
/// The key's head, if this partition has it.
std::optional<key_head> find_catalog(database& db);

} // namespace covey::core::function_store
