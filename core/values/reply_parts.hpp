// Reads an encoded reply in place.

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/values/reply.hpp"

namespace covey::core {

/// DO NOT CHANGE: this travels. It takes the place of a reply's kind.
inline constexpr uint8_t encoded_failure_kind = 15;
/// A script's reply may have 16 levels, and a transaction adds one.
inline constexpr int max_reply_levels = 17;

/// A whole reply without items, or the beginning of one whose items follow.
struct reply_part {
  reply::kind what = reply::kind::nil;
  /// As in `reply`, or the number of items.
  int64_t number = 0;
  std::string_view text{};
};

/// The kind of the result is no valid one if the bytes are malformed.
[[gnu::always_inline]] inline reply_part read_reply_part(byte_reader& in) {
  using kind = reply::kind;
  auto what = kind{in.u8()};
  if (what == kind::bulk)
    return {what, 0, in.bytes()};
  if (what == kind::integer || what == kind::boolean)
    return {what, static_cast<int64_t>(in.u64())};
  if (what == kind::nil)
    return {what, in.bytes().empty() ? 0 : 1};
  if (reply::has_items(what))
    return {what, static_cast<int64_t>(in.varint())};
  if (what == kind{encoded_failure_kind})
    return {kind::error, static_cast<int64_t>(in.varint()), in.bytes()};
  return {what, 0, in.bytes()};
}

/// Reads past one reply. False if it is malformed.
inline bool skip_reply(byte_reader& in, int level = 0) {
  auto x = read_reply_part(in);
  if (x.what > reply::kind::boolean || level > max_reply_levels)
    return false;
  if (!reply::has_items(x.what))
    return in.ok();
  for (auto n = static_cast<uint64_t>(x.number); n > 0 && in.ok(); --n) {
    // Most items are strings, which need no call.
    if (auto rest = in; level < max_reply_levels
                        && reply::kind{rest.u8()} == reply::kind::bulk) {
      rest.bytes();
      in = rest;
    } else if (!skip_reply(in, level + 1)) {
      return false;
    }
  }
  return in.ok();
}

} // namespace covey::core
