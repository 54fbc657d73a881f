// The IDs of stream entries.

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/values/reply.hpp"

#include <tuple>

namespace covey::core::streams {

struct entry_id {
  uint64_t ms = 0;
  uint64_t sequence = 0;
};

inline constexpr entry_id min_id{};
inline constexpr entry_id max_id{UINT64_MAX, UINT64_MAX};

inline bool operator==(entry_id x, entry_id y) {
  return x.ms == y.ms && x.sequence == y.sequence;
}
inline bool operator!=(entry_id x, entry_id y) {
  return !(x == y);
}
inline bool operator<(entry_id x, entry_id y) {
  return std::tie(x.ms, x.sequence) < std::tie(y.ms, y.sequence);
}

/// Includes both ends.
struct id_interval {
  entry_id first = min_id;
  entry_id last = max_id;
};

/// Nothing after `max_id`.
std::optional<entry_id> successor(entry_id x);
/// All greater IDs.
id_interval ids_after(entry_id x);

/// 16 bytes that sort as the IDs do.
std::string to_key(entry_id x, std::string_view prefix = {});
void write_id(byte_writer& out, entry_id x);
entry_id read_id(byte_reader& in);

std::string to_text(entry_id x);
reply to_reply(entry_id x);

} // namespace covey::core::streams
