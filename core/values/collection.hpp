// Packed values: a Redis value of any type as the bytes that leaderless
// keyspaces, native clients and backups have
// (docs/internals/format/collections.md).

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace covey::core {

/// DO NOT REORDER: stored (docs/internals/format/collections.md).
enum class value_kind : uint8_t {
  /// Any bytes.
  string = 0,
  hash = 1,
  set = 2,
  // Only linearizable keyspaces have commands for these.
  list = 3,
  sorted_set = 4,
  stream = 5,
};

const char* to_string(value_kind x);

/// A packed value is a string unless it is a well-formed collection.
value_kind kind_of(std::string_view value);

/// Escapes a string that would be taken for a collection or an escaped string.
std::string pack_string(std::string text);
/// The inverse of `pack_string`. Leaves collections as they are.
std::string unpack_string(std::string value);
bool is_escaped_string(std::string_view value);

/// Fields and what they hold, sorted; members of a set hold nothing. Views
/// point into what they were made of.
using collection_items
  = std::vector<std::pair<std::string_view, std::string_view>>;

/// Nothing if `value` is not a valid collection of this kind; no items if there
/// is no value.
std::optional<collection_items>
decode_items(std::optional<std::string_view> value, value_kind kind);
std::string encode_items(const collection_items& items, value_kind kind);

/// Whether it is a hash in which some field has an expiry time.
bool has_expiring_fields(value_kind kind, const collection_items& items);

/// Why a leaderless keyspace cannot hold such a value; empty if it can.
std::string leaderless_refusal(value_kind kind, const collection_items& items);
std::string leaderless_refusal(std::string_view packed_value);

/// What a field is to hold; nothing: it goes.
using item_changes
  = std::map<std::string_view, std::optional<std::string_view>>;

/// In time that grows with the sum of both.
collection_items changed(const collection_items& items,
                         const item_changes& changes);

const std::string_view* find_item(const collection_items& items,
                                  std::string_view field);

} // namespace covey::core
