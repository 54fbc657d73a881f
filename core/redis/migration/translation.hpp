// The commands that give a write of Redis or Valkey the same effect in covey.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace covey::core::migration {

using command = std::vector<std::string>;

/// While writes are replayed, only the source decides when a key expires: a
/// later write may still extend its life. Every expiry time is therefore stored
/// this much later, about 3,000 years, and moved back at the end.
inline constexpr uint64_t expiry_hold_ms = 100'000'000'000'000;

/// Leaves 0, which means never, and times from twice the hold on. Other times
/// beyond the hold are shortened to it.
uint64_t held_expiry(uint64_t at_ms);
uint64_t released_expiry(uint64_t at_ms);

/// `head`, followed by FIELDS, their number and the fields.
command with_fields(command head, const std::vector<std::string>& fields);
/// Gives fields of a hash the held form of the expiry time `at_ms`.
command field_expiry_command(const std::string& key, uint64_t at_ms,
                             const std::vector<std::string>& fields);

struct translation {
  std::vector<command> commands;
  /// What the commands leave out, as a clause; or empty.
  std::string loss{};
};

/// `x` is not empty, and has taken effect on the source, so its conditions are
/// dropped. Relative expiry times, which Redis 6 sends, count from `now_ms`.
/// What is unknown or malformed stays as it is, for covey to accept or refuse.
translation translate(command x, uint64_t now_ms);

} // namespace covey::core::migration
