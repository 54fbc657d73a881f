// The rows of a partition (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/values/collection.hpp"
#include "covey/core/values/version.hpp"

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core {

/// A protocol keeps its own data in keys with this prefix. They are not
/// evicted.
inline constexpr std::string_view reserved_key_prefix = "__covey__:";
/// No command of a port can reach this key, which stores a keyspace's
/// functions.
inline constexpr std::string_view private_key = "__covey__:functions";
/// The key that such a command gets instead. It has the same slot.
inline constexpr std::string_view private_key_substitute
  = "__covey__:functions:client-40471";

/// The name under which commands know a stored key; none for the private one.
inline std::optional<std::string_view> public_name(std::string_view stored) {
  if (stored == private_key)
    return std::nullopt;
  return stored == private_key_substitute ? private_key : stored;
}

/// The row of a key.
struct key_head {
  value_kind kind = value_kind::string;
  write_version version;
  /// Milliseconds since 1970; 0: never.
  uint64_t expires_at_ms = 0;
  /// A string's bytes, the `packed_elements` of a hash or set, or what any
  /// other collection keeps about itself.
  std::string value;
  /// Of a collection: the id in the keys of its elements, and their number.
  /// Of a string in pieces: the id in their keys, and the string's length.
  uint64_t collection = 0;
  uint64_t size = 0;
  /// Of a hash: when its first field expires; 0: none does.
  uint64_t field_expiry_ms = 0;
  /// Instead, the fields up to `field_expiry_ms` have expired, whatever a later
  /// leader's clock says. They count in `size` until they are deleted.
  bool has_expired_fields = false;

  /// The time in the key's expiry row; 0: it has none.
  uint64_t due_ms() const {
    return expires_at_ms - 1 < field_expiry_ms - 1 ? expires_at_ms
                                                   : field_expiry_ms;
  }
  bool has_pieces() const {
    return kind == value_kind::string && collection != 0;
  }
  /// A hash or set without rows of its own.
  bool is_packed() const {
    return collection == 0 && size != 0
           && (kind == value_kind::hash || kind == value_kind::set);
  }
};

std::string encode(const key_head& x);
/// Replaces `result` with the encoding of `x`, as if it had this `value`.
void encode(const key_head& x, std::string_view value, std::string& result);
std::optional<key_head> decode_head(std::string_view bytes);
/// Returns the value as a view into `bytes`, and not in the head.
std::optional<key_head> decode_head(std::string_view bytes,
                                    std::string_view& value);

/// The one row of counters.
struct partition_totals {
  /// The counter of the newest version.
  uint64_t counter = 0;
  /// Part of the key of every row of user data. FLUSHDB increments it.
  uint32_t generation = 0;
  uint64_t last_collection = 0;
  uint64_t keys = 0;
};

std::string encode(const partition_totals& x);
std::optional<partition_totals> decode_totals(std::string_view bytes);

/// False if the row is a head, a bucket or the totals, and cannot be decoded.
bool is_valid_row(std::string_view key, std::string_view value);

namespace row_key {

// DO NOT CHANGE: the first byte of each kind of row is stored.
inline constexpr std::string_view totals = "m";
inline constexpr std::string_view sessions = "s";
inline constexpr std::string_view settings = "o";
inline constexpr std::string_view requests = "q";
inline constexpr std::string_view request_lists = "r";
inline constexpr std::string_view request_clock = "c";
inline constexpr std::string_view request_deadlines = "t";
inline constexpr std::string_view inherited_requests = "w";
/// Followed by a prefix whose rows are to be deleted.
inline constexpr std::string_view garbage = "g";
/// Followed by a prefix of user data that is never written again. The effect is
/// not stored: it deletes all rows with that prefix.
inline constexpr std::string_view drop = "x";
inline constexpr std::string_view pins = "p";
inline constexpr std::string_view undo = "u";
inline constexpr std::string_view feed_state = "b";
inline constexpr std::string_view feed_chunks = "f";
inline constexpr std::string_view range = "n";
inline constexpr std::string_view size = "z";
inline constexpr std::string_view intents = "i";
inline constexpr std::string_view merge = "j";
inline constexpr std::string_view data_size = "e";
inline constexpr std::string_view standby_mark = "y";
/// Heads, elements and expiry rows of all generations.
inline constexpr std::string_view all_data = "d";
static_assert(
  [] {
    std::array kinds{
      totals,        sessions,           settings,  requests, request_lists,
      request_clock, request_deadlines,  garbage,   pins,     undo,
      feed_state,    feed_chunks,        range,     size,     intents,
      merge,         inherited_requests, data_size, all_data, standby_mark,
      drop};
    for (size_t i = 0; i < kinds.size(); ++i)
      for (size_t j = 0; j < i; ++j)
        if (kinds[i] == kinds[j])
          return false;
    return true;
  }(),
  "each kind of row needs its own first byte");

/// The prefix of all user data.
std::string data(uint32_t generation);
std::string head(uint32_t generation, uint32_t slot, std::string_view key);
/// The end of a head's key, which orders the keys: the slot, and the key.
std::string place(uint32_t slot, std::string_view key);
std::string head_at(uint32_t generation, std::string_view place);
/// As `head`, into a buffer that is reused.
void assign_head(std::string& result, uint32_t generation, uint32_t slot,
                 std::string_view key);
/// The prefix of a collection's rows. A bucket number (u64) below 2^63 follows,
/// or a tag from 0x80 to 0xfe that the type defines. The values of these rows
/// must not be empty, because an empty undo row means that a row did not exist.
std::string elements(uint32_t generation, uint64_t collection);
std::string expiry(uint32_t generation, uint64_t at_ms, std::string_view key);
bool is_head(std::string_view key);
bool is_expiry(std::string_view key);
/// `key` is that of a head.
uint32_t slot_of_head(std::string_view key);
/// `prefix`, followed by a big-endian number.
std::string numbered(std::string_view prefix, uint64_t number);

/// The bytes of a head's key before its slot, and of an expiry row's key before
/// its time.
inline constexpr size_t kind_prefix_bytes = 6;

inline std::string_view place_of_head(std::string_view key) {
  return key.substr(kind_prefix_bytes);
}
inline std::string_view key_at(std::string_view place) {
  return place.substr(sizeof(uint16_t));
}

} // namespace row_key

} // namespace covey::core
