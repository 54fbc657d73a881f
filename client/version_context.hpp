// The context of a key in a linearizable keyspace, which is the key's version.

#pragma once

#include "covey/client.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace covey::client {

/// No context that a node issues begins with this.
inline constexpr std::string_view version_context_prefix = "version ";

inline std::string version_context(const key_version& x) {
  return std::string{version_context_prefix} + to_string(x);
}

/// Nothing for any other context.
inline std::optional<key_version> version_in_context(std::string_view context) {
  auto length = version_context_prefix.size();
  return context.substr(0, length) == version_context_prefix
           ? parse_key_version(context.substr(length))
           : std::nullopt;
}

} // namespace covey::client
