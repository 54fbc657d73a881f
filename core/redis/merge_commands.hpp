// Redis commands on a mergeable key.

#pragma once

#include "covey/core/leaderless/mergeable/entry_writer.hpp"
#include "covey/core/redis/command_spec.hpp"
#include "covey/core/values/procedure_table.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// Whether this writing command, with these options, is possible without
/// agreement between the replicas.
bool can_merge(const command_spec& spec, const argument_list& arguments);
/// The error text for one that is not.
std::string cannot_merge_text(const command_spec& spec);

/// For `procedure::effect`.
edit_effect effect_of_command(const command_spec& spec);

/// Checks types and limits before it changes anything, so a command that fails
/// has no effect.
class merge_commands {
public:
  /// `spec` is a value command.
  merge_commands(entry_writer& key, const command_spec& spec)
    : key_(key), spec_(spec), editor_(key.editor()), settings_(key.settings()) {
  }

  /// Runs the command, which reads or writes the key.
  reply run(const command_line& arguments);

private:
  using line = command_line;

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

  entry_writer& key_;
  const command_spec& spec_;
  record_editor& editor_;
  const merge_settings& settings_;
};

} // namespace covey::core
