// The input and output of a command on one value.

#pragma once

#include "covey/core/values/collection_access.hpp"
#include "covey/core/values/command_line.hpp"
#include "covey/core/values/string_access.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace covey::core {

class reply_sink;

/// What a key has, and what a command makes of it.
struct value_state {
  std::optional<std::string> value;
  /// Milliseconds since 1970; 0: never.
  uint64_t expires_at_ms = 0;
  /// It has that expiry, or none, because it had it before, or was told so: a
  /// keyspace's own is for other values.
  bool keeps_expiry = false;
  bool changed = false;
  /// The command has reached a limit that also undoes its transaction.
  bool exceeded_limit = false;
  /// Set if the store records types: the value is a string, whatever it begins
  /// with.
  bool is_string = false;
  /// Set if the store has one row per element. Hash and set commands then use
  /// it instead of `value`.
  collection_access* elements = nullptr;
  /// The caller drops `value` unless it has changed, so a read may take it.
  bool is_disposable = false;
  /// Set if the store reads strings in parts. The `value` of a string is then
  /// empty until `load`.
  string_access* parts = nullptr;
  /// The command has given `value` new content.
  bool is_replaced = false;

  /// There must be a value.
  value_kind kind() const {
    return is_string ? value_kind::string : kind_of(*value);
  }
  void set(std::string next, uint64_t expires_ms) {
    value = std::move(next);
    expires_at_ms = expires_ms;
    changed = is_replaced = true;
  }
  /// There must be a value. 0 means never, whatever the keyspace's default.
  void set_expiry(uint64_t expires_ms) {
    expires_at_ms = expires_ms;
    keeps_expiry = keeps_expiry || expires_ms == 0;
    changed = true;
  }
  /// With the expiry that it has.
  void keep(std::string next) {
    keeps_expiry = value.has_value();
    value = std::move(next);
    changed = is_replaced = true;
  }
  /// Makes `value` complete.
  void load() {
    if (parts != nullptr && value && is_string)
      *value = parts->read(0, SIZE_MAX);
  }
  // As in `string_access`, for an absent key or a string. They need no `load`.
  size_t size() const {
    return parts != nullptr ? parts->size() : value ? value->size() : 0;
  }
  std::string read(size_t offset, size_t count) const {
    if (offset >= size())
      return {};
    return parts != nullptr ? parts->read(offset, count)
                            : value->substr(offset, count);
  }
  void write(size_t offset, std::string_view bytes) {
    keeps_expiry = value.has_value();
    changed = true;
    if (!value)
      value.emplace();
    if (parts != nullptr)
      parts->write(offset, bytes);
    else
      overwrite_part(*value, offset, bytes);
  }
  void remove() {
    changed = changed || value.has_value();
    value.reset();
    expires_at_ms = 0;
  }
};

struct command_context {
  uint64_t now_ms = 0;
  size_t max_value_bytes = 1 << 20;
  /// Another one for each call.
  uint64_t random = 0;
  /// The true time may be this much earlier than `now_ms`.
  uint64_t clock_doubt_ms = 0;
};

struct command_call {
  /// The name, the key, and what follows.
  command_line arguments;
  value_state& state;
  const command_context& context;
  /// For `reply_items`. May be null.
  reply_sink* sink = nullptr;
};

} // namespace covey::core
