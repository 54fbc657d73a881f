// The manifest of an append-only directory of Redis 7 and later, or Valkey.

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace covey::core::migration {

/// The names of the base file and the increments, in the order of loading. If
/// there are none, `error` says why.
std::vector<std::string> files_of_manifest(std::string_view text,
                                           std::string& error);

} // namespace covey::core::migration
