// The tokens with which a transaction finds out that a key has changed.

#pragma once

#include "covey/core/linearizable/operation.hpp"

namespace covey::core {

/// DO NOT CHANGE: it travels. A key with this token must not exist.
inline constexpr std::string_view absent_key_token = "n";

/// `term` is that of the leader.
std::string watch_token(database& db, uint64_t term, std::string_view key);
bool is_unchanged(database& db, uint64_t term, const watched_key& x);

} // namespace covey::core
