// The function libraries of a keyspace, which one of its keys stores
// (docs/internals/format/collections.md).

#pragma once

#include "covey/core/values/command_line.hpp"
#include "covey/core/values/reply.hpp"

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace covey::core {

/// No command can reach this key. Like any other, it is replicated, moved and
/// backed up with the data.
inline constexpr std::string_view function_catalog_key = "__covey__:functions";

/// DO NOT REORDER: the bit of each is stored.
inline constexpr std::array<std::string_view, 5> function_flag_names{
  "no-writes", "allow-oom", "allow-stale", "no-cluster",
  "allow-cross-slot-keys"};
inline constexpr uint8_t function_no_writes = 1;
inline constexpr uint8_t function_allows_oom = 2;
/// Only in a call: the function is from the catalog of the call's keyspace.
inline constexpr uint8_t function_is_local = 128;

/// Of a call of a library, whose last argument begins with them.
inline uint8_t function_flags(const command_line& call) {
  return call.back().empty() ? 0 : static_cast<uint8_t>(call.back().front());
}

struct library_function {
  std::string name;
  std::optional<std::string> description;
  uint8_t flags = 0;
};

struct function_library {
  std::string name;
  std::string source;
  /// Random, so that two loaded copies of a source share no Lua state.
  uint64_t id = 0;
  std::vector<library_function> functions{};

  /// The source as a script that `script_header` calls a library.
  std::string script() const;
};

/// For names of libraries and functions.
bool is_library_name(std::string_view x);
inline constexpr const char* bad_library_name
  = "Library names can only contain letters, numbers, or underscores(_) and "
    "must be at least one character long";

/// Sets the name from the first line of the source. Returns an error, or nil.
reply read_library_header(function_library& x);

struct function_catalog {
  static constexpr size_t max_bytes = 8 << 20;
  static constexpr size_t max_libraries = 1'000;
  static constexpr size_t max_functions = 10'000;
  /// The encoding begins with the version.
  static constexpr size_t version_bytes = sizeof(uint64_t);

  enum class conflict : uint8_t {
    refuse,
    /// Cluster clients load a library through each master.
    accept_equal,
    replace,
  };

  /// Adds all libraries, or none. One with the stored source stays as it is.
  /// Returns an error, or nil.
  reply add(const std::vector<function_library>& added, conflict on_conflict);
  /// Whether both have the same sources.
  bool has_same_libraries(const function_catalog& other) const;

  /// Random for each change; 0 if the key does not exist.
  uint64_t version = 0;
  std::map<std::string, function_library> libraries;
};

/// Empty for a catalog without libraries.
std::string encode(const function_catalog& x);
std::optional<function_catalog> decode_function_catalog(std::string_view bytes);

} // namespace covey::core
