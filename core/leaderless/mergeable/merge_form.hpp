// The kinds of write to a mergeable key.

#pragma once

#include "covey/core/values/procedure_table.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// Says how to read the payload of the write.
enum class merge_form : uint8_t {
  /// A packed value that replaces the key.
  put,
  /// No payload.
  remove,
  /// The encoded arguments of one command.
  command,
  /// Commands that run together (`encode_batch`). The reply is an array.
  batch,
  /// A record from a backup.
  restore,
  /// The same, but it also replaces a key that was deleted after the backup.
  revive,
};

inline bool is_restore(merge_form x) {
  return x == merge_form::restore || x == merge_form::revive;
}

inline constexpr size_t max_batch_commands = 10'000;

/// The number of commands, then the encoded arguments of each with its length.
std::string encode_batch(const std::vector<std::vector<std::string>>& commands);

edit_effect effect_of(const procedure_table& procedures, merge_form form,
                      std::string_view payload);

} // namespace covey::core
