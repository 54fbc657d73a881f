// The payloads of entries (docs/internals/format/record.md).

#pragma once

#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/values/collection.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace covey::core {

/// Increments are limited to 64 bits, but their sum after a merge is not.
__extension__ using counter_total = __int128;

std::string to_decimal(counter_total x);
/// Wraps instead of overflowing, which only a damaged record can cause.
counter_total add_totals(counter_total x, counter_total y);

/// Malformed payloads decode as empty or zero.
struct entry_payload {
  /// The set member or map field; empty for the other kinds.
  std::string_view name;
  /// A register's value, or an encoded total or expiry time.
  std::string_view value;
};

std::string encode_entry(entry_kind kind, const entry_payload& x);
entry_payload decode_entry(const sibling& entry);

std::string encode_total(counter_total x);
counter_total decode_total(std::string_view value);

/// `at_ms`: milliseconds since 1970. `elapsed`: a write has found the key
/// expired, and has started a new value.
std::string encode_expiry(uint64_t at_ms, bool elapsed = false);
uint64_t expiry_of(const sibling& entry);
bool has_elapsed(const sibling& expiry);

inline bool is_counter(entry_kind x) {
  return x == entry_kind::counter || x == entry_kind::field_counter;
}

/// The Redis type of a key with such an entry.
value_kind type_of(entry_kind x);

/// Whether the record comes from a mergeable keyspace and is not deleted.
bool has_entries(const record& r);

} // namespace covey::core
