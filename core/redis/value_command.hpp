// Commands on the value of one key, with the semantics of Redis: pure functions
// of their arguments and the value.

#pragma once

#include "covey/core/redis/collection.hpp"
#include "covey/core/redis/reply.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// What a key has, and what a command makes of it.
struct value_state {
  std::optional<std::string> value;
  /// Milliseconds since 1970; 0: never.
  uint64_t expires_at_ms = 0;
  /// It has that expiry, or none, because it had it before, or was told so: a
  /// keyspace's own is for other values.
  bool keeps_expiry = false;
  bool changed = false;

  void set(std::string next, uint64_t expires_ms) {
    value = std::move(next);
    expires_at_ms = expires_ms;
    changed = true;
  }
  /// With the expiry that it has.
  void keep(std::string next) {
    keeps_expiry = value.has_value();
    value = std::move(next);
    changed = true;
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
};

struct command_call {
  /// The name, the key, and what follows.
  const std::vector<std::string>& arguments;
  value_state& state;
  const command_context& context;
};

struct value_command {
  /// In small letters.
  std::string_view name;
  /// Arguments with the name; if negative at least so many.
  int arity;
  bool writes;
  reply (*run)(const command_call& call);
  /// What the value has to be, if there is one; nothing: any.
  std::optional<value_kind> of = value_kind::string;
};

/// By its name in any letters; null: there is no such command of one key.
const value_command* find_value_command(std::string_view name);
const std::vector<value_command>& value_commands();

/// Whether the command replaces the value whatever it is, and says nothing of
/// it: SET without conditions.
bool is_blind(const std::vector<std::string>& arguments);

/// Finds and runs it.
reply execute(const std::vector<std::string>& arguments, value_state& state,
              const command_context& context);

/// "ERR wrong number of arguments for 'get' command".
reply wrong_arity(std::string_view name);

} // namespace covey::core
