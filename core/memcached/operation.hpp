// What a Memcached command does with one item, whichever of the three protocols
// has carried it.

#pragma once

#include "covey/core/values/item_access.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core::memcached {

/// What an item with flags takes in addition to its value
/// (docs/internals/format/collections.md).
inline constexpr size_t envelope_bytes = 11;

/// Seconds from now up to 30 days, and a Unix time above. 0 means never, and a
/// negative time has passed.
using expiry = int64_t;

struct operation {
  /// DO NOT REORDER: the numbers travel between nodes.
  enum class kind : uint8_t {
    get,
    touch,
    set,
    add,
    replace,
    append,
    prepend,
    remove,
    increment,
    decrement,
    /// A set whose value was too large. It removes the old value.
    discard,
  };

  kind what = kind::get;
  std::string_view value{};
  uint32_t flags = 0;
  /// The item must have this CAS token.
  std::optional<uint64_t> cas{};
  std::optional<expiry> ttl{};
  /// A get or a counter creates a missing item with this expiry.
  std::optional<expiry> create_ttl{};
  /// A get wins the right to refill an item that expires before this.
  std::optional<expiry> refill_ttl{};
  uint64_t delta = 1;
  uint64_t initial = 0;
  /// A remove, or a set with an older CAS token, marks the item as stale.
  bool invalidates = false;
  /// A get may win the right to refill the item.
  bool may_win = false;
  bool returns_value = true;
  /// A get does not count as a use of the item.
  bool is_peek = false;

  /// A get that wins a stale item changes it too, but needs no right to write.
  bool writes() const {
    return what != kind::get || ttl || create_ttl || refill_ttl;
  }
};

/// DO NOT REORDER: the numbers travel between nodes.
enum class status : uint8_t {
  ok,
  not_found,
  exists,
  not_stored,
  // The rest are errors.
  too_large,
  not_numeric,
  // The port produces these itself.
  unknown_command,
  invalid,
  denied,
  failed,
  /// The keyspace has reached its size quota.
  out_of_memory,
};

struct outcome {
  status what = status::ok;
  /// Of a get or a counter. For the port's own errors, their text.
  std::string_view value{};
  /// Of the value, also if that was not asked for.
  uint64_t size = 0;
  uint32_t flags = 0;
  uint64_t cas = 0;
  /// Seconds until the item expires, after and before the operation; -1: never.
  int64_t ttl_s = -1;
  int64_t previous_ttl_s = -1;
  uint32_t idle_s = 0;
  bool was_read = false;
  bool is_stale = false;
  /// This client, or an earlier one, has won the right to refill the item.
  bool has_won = false;
  bool has_lost = false;
};

/// The outcome's value is a view of the item or of `buffer`.
outcome execute(const operation& x, item_access& key, std::string& buffer);

/// Milliseconds since 1970. `x` must not be 0.
uint64_t expiry_ms(expiry x, uint64_t now_ms);

/// Memcached's own numbers have 32 bits, so some clients send -1 as 2^32 - 1.
expiry expiry_of(uint32_t sent);

} // namespace covey::core::memcached
