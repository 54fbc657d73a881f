// Lists the keys of a cache, one owner after the other.

#pragma once

#include "covey/core/base/bytes.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/values/collection.hpp"

#include <string_view>
#include <vector>

namespace covey::core {

/// Items never move to another owner or bucket, so a scan returns each key once
/// that exists from its start to its end.
struct cache_cursor {
  /// DO NOT CHANGE: cursors travel between nodes.
  static constexpr unsigned bucket_bits = 40;

  uint64_t owner = 0;
  /// Counts through all stripes, from 1. 0 also stands for the first bucket.
  uint64_t bucket = 0;

  static cache_cursor unpack(uint64_t x) {
    return {x >> bucket_bits, x & ((uint64_t{1} << bucket_bits) - 1)};
  }
  uint64_t pack() const {
    return owner << bucket_bits | bucket;
  }
};

struct cache_key_page {
  struct entry {
    value_kind kind = value_kind::string;
    std::string key;
  };

  cache_cursor next;
  std::vector<entry> keys{};
};

inline std::string encode(const cache_key_page& x) {
  std::string result;
  byte_writer out{result};
  out.varint(x.next.pack());
  for (const auto& entry : x.keys) {
    out.u8(static_cast<uint8_t>(entry.kind));
    out.bytes(entry.key);
  }
  return result;
}

inline std::optional<cache_key_page> decode_key_page(std::string_view bytes) {
  byte_reader in{bytes};
  cache_key_page result{cache_cursor::unpack(in.varint())};
  while (in.ok() && in.remaining() > 0)
    result.keys.push_back(
      {static_cast<value_kind>(in.u8()), std::string{in.bytes()}});
  return in.ok() ? std::optional{std::move(result)} : std::nullopt;
}

} // namespace covey::core
