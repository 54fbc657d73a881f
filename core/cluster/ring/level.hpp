// Consistency levels: how many replicas answer before a request is answered.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core {

/// DO NOT REORDER: these numbers travel and are stored.
enum class consistency_level : uint8_t {
  /// Whatever the keyspace says.
  keyspace_default = 0,
  one = 1,
  two = 2,
  three = 3,
  quorum = 4,
  all = 5,
  local_one = 6,
  local_quorum = 7,
  each_quorum = 8,
  /// The request's own number of replicas.
  number = 9,
};

/// A level as a request states it.
struct consistency {
  consistency_level level = consistency_level::keyspace_default;
  /// Only with `number`; at least 1.
  uint32_t count = 0;
};

/// DO NOT REORDER: these numbers travel and are stored. Which nodes the level
/// of a put counts; reads count homes.
enum class quorum_kind : uint8_t {
  /// Whatever the keyspace says.
  keyspace_default = 0,
  /// Homes, and fallbacks that keep the write for a home that cannot take it.
  sloppy = 1,
  /// Homes only.
  strict = 2,
};

/// "QUORUM", or the number.
std::string to_string(const consistency& x);
/// Parses a level's name in any case, or a number from 1 to 16.
std::optional<consistency> parse_consistency(std::string_view text);

} // namespace covey::core
