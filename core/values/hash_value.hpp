// The value of a hash's field together with its expiry time, in the form that
// rows, packed values and backups have (docs/internals/format/collections.md).

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace covey::core {

struct hash_value {
  std::string_view bytes;
  /// Milliseconds since 1970; 0: never.
  uint64_t expires_at_ms = 0;

  bool has_expired(uint64_t now_ms) const {
    return expires_at_ms != 0 && expires_at_ms <= now_ms;
  }
};

/// DO NOT CHANGE: stored. It is the header of a collection of no kind.
inline constexpr std::string_view hash_envelope{
  "\x00\xc0\x7e\x59\xfe\x1d\x01\x00\xfe", 9};

inline bool has_hash_envelope(std::string_view stored) {
  return stored.size() > hash_envelope.size() && stored.front() == '\0'
         && stored.substr(0, hash_envelope.size()) == hash_envelope;
}

/// False if the stored form is `x.bytes` itself.
inline bool needs_hash_envelope(const hash_value& x) {
  return x.expires_at_ms != 0 || has_hash_envelope(x.bytes);
}

std::string encode(const hash_value& x);

/// Requires `has_hash_envelope`.
hash_value open_hash_envelope(std::string_view stored);

/// The result points into `stored`.
inline hash_value decode_hash_value(std::string_view stored) {
  return has_hash_envelope(stored) ? open_hash_envelope(stored)
                                   : hash_value{stored};
}

} // namespace covey::core
