// Whether a key of the source equals its copy.

#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace covey::core::migration {

struct dumped_key {
  /// What DUMP returns; nothing if the key does not exist.
  std::optional<std::string> payload;
  /// Milliseconds since 1970; 0: never.
  uint64_t expires_at_ms = 0;
};

/// Redis 6 has no command that returns an exact expiry time.
inline constexpr uint64_t expiry_tolerance_ms = 2000;

/// Whether the held expiry time `copy_ms` stands for `source_ms`.
bool same_expiry(uint64_t source_ms, uint64_t copy_ms);

/// How `copy`, whose expiry is held, differs from `source`, which was read at
/// `now_ms`; empty if it does not. Leaves out what also differs between Redis
/// and its replicas: the encoding, and the times and read counters of consumer
/// groups.
std::string difference(const dumped_key& source, const dumped_key& copy,
                       uint64_t now_ms);

} // namespace covey::core::migration
