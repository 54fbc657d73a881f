// What the keyspace notifications of a source tell an import.

#pragma once

#include "covey/core/redis/migration/batch_builder.hpp"
#include "covey/core/redis/migration/comparison.hpp"

namespace covey::core::migration {

inline constexpr const char* notification_pattern = "__key*@*__:*";

struct changed_key {
  uint64_t database = 0;
  std::string name;
  /// Fields have expired, which no client has caused.
  bool is_field_expiry = false;
};

/// Reads a keyspace or a keyevent notification; nothing for other messages.
std::optional<changed_key> parse_notification(std::string_view channel,
                                              std::string_view message);

/// For `replayed_write::title`.
std::string title_of_copy(const std::string& key);
/// The write that gives `key` the state that was read from the source.
replayed_write copying_write(const std::string& key, dumped_key state);

/// Whether this value of notify-keyspace-events covers all types and events.
bool notifies_of_all_keys(std::string_view setting);

} // namespace covey::core::migration
