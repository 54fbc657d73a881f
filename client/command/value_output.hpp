// How the command prints what it has read.

#pragma once

#include "covey/mergeable.hpp"

#include <nlohmann/json.hpp>
#include <string>

namespace covey::client {

/// Linearizable keyspaces have versions instead of contexts.
void set_version_or_context(nlohmann::ordered_json& object, const result& r);

/// Sets "members" or "fields", and "members64" or "fields64" for elements that
/// are not UTF-8. Does nothing for other types.
void set_elements(nlohmann::ordered_json& object, const typed_value& value);

/// One line for each member, or for each field with a tab before its value.
std::string element_lines(const typed_value& value);

/// Adds a line end only on a terminal.
void print_bytes(const std::string& value);

/// Says on stderr that the key has no value, and returns the exit code.
int report_no_value(const std::string& command, const std::string& keyspace);

} // namespace covey::client
