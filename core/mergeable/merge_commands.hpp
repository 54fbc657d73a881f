// Redis commands on a mergeable key.

#pragma once

#include "covey/core/mergeable/merge_form.hpp"
#include "covey/core/mergeable/record_editor.hpp"
#include "covey/core/redis/reply.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// Writes that would grow a key beyond these are refused. Merges never are.
struct merge_limits {
  /// Set members or map fields.
  size_t elements = 1000;
  /// Of one string, member or field value.
  size_t value_bytes = 1 << 20;
  /// Of all entries.
  size_t record_bytes = 4 << 20;
};

struct merge_settings {
  merge_limits limits;
  /// The time that relative expiry times count from.
  uint64_t date_ms = 0;
  /// For a new value whose command sets no expiry. 0: never.
  uint64_t default_expiry_ms = 0;
  uint64_t random = 0;
  /// The true time may be this much earlier than `date_ms`.
  uint64_t clock_doubt_ms = 0;
};

/// Whether this writing command, with these options, is possible without
/// agreement between the replicas.
bool can_merge(const std::vector<std::string>& arguments);
/// The error text for one that is not.
std::string cannot_merge_text(std::string_view command);

/// In ascending order: a batch has the highest effect of its commands.
enum class edit_effect : uint8_t { reads_or_removes, sets_expiry, adds };

edit_effect effect_of(merge_form form, std::string_view payload);

/// Whether the write replaces the key, and neither its effect nor its reply
/// depends on the previous value.
bool only_overwrites(merge_form form, std::string_view payload);

/// Checks types and limits before it changes anything, so a command that fails
/// has no effect.
class merge_commands {
public:
  merge_commands(record_editor& editor, const merge_settings& settings)
    : editor_(editor), settings_(settings) {}

  /// Runs a command that reads or writes the key. Requires its name.
  reply run(const std::vector<std::string>& arguments);
  /// Replaces the key with a packed value. 0 means that it does not expire.
  reply assign(std::string_view packed, uint64_t expires_at_ms);

  /// Whether a command has failed because of a limit.
  bool exceeded_limit() const {
    return exceeded_limit_;
  }

private:
  using line = std::vector<std::string>;

  reply write(const line& arguments);
  reply read(const line& arguments);
  reply set(const line& arguments);
  reply change_expiry(const line& arguments);
  reply increment(entry_kind kind, std::string_view name, int64_t amount);
  reply increment_string(const line& arguments);
  reply put_elements(entry_kind kind, const line& arguments);
  reply remove_elements(value_kind type, const line& arguments);
  /// Runs the command of the other policies on a copy of the value.
  reply evaluate(const line& arguments, value_state& state) const;
  bool conflicts_with(value_kind type) const;
  /// Nil if the key may grow to this size.
  reply check_limits(size_t elements, size_t bytes, size_t largest_value);

  record_editor& editor_;
  const merge_settings& settings_;
  /// An estimate of the bytes that reading commands have processed.
  size_t read_cost_ = 0;
  bool exceeded_limit_ = false;
};

} // namespace covey::core
