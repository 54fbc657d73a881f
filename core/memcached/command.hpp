// A command of the text, meta or binary protocol, and the parser for all three.

#pragma once

#include "covey/core/memcached/operation.hpp"

#include <string>
#include <string_view>

namespace covey::core::memcached {

inline constexpr size_t max_key_bytes = 250;

enum class dialect : uint8_t { text, meta, binary };

enum class action : uint8_t {
  /// Runs the operation on the key.
  item,
  /// Follows the keys of a text get that has several.
  end_of_keys,
  /// The operation's `ttl` is the delay.
  flush,
  /// The key names the group of statistics.
  statistics,
  version,
  verbosity,
  no_operation,
  quit,
  list_mechanisms,
  /// The key is the user, and the operation's value is the password.
  log_in,
  /// Replies with `error`.
  refuse,
};

/// What a command's reply depends on, apart from its outcome.
struct reply_form {
  dialect language = dialect::text;
  action what = action::item;
  operation::kind operation_kind = operation::kind::get;
  /// `noreply`, the flag `q`, or a quiet opcode.
  bool is_quiet = false;
  // Of a text get.
  bool shows_cas = false;
  bool is_only_key = false;
  // Of a binary command.
  uint8_t opcode = 0;
  bool shows_key = false;
  uint32_t opaque = 0;
  /// The key as it was sent.
  std::string_view key{};
  /// The flags of a meta command.
  std::string_view flags{};
};

/// Its views point into the parser's input.
struct command : reply_form {
  operation op;
  outcome error{status::invalid};
  /// The connection closes after the reply.
  bool closes = false;
  /// Set if the key was sent in base64.
  std::string decoded_key;

  std::string_view item_key() const {
    return decoded_key.empty() ? key : decoded_key;
  }
  /// Makes this an `action::refuse`. `text` has static storage.
  void refuse(status why, std::string_view text = {}) {
    what = action::refuse;
    error = {why, text};
  }
};

struct parser_limits {
  size_t value_bytes = (1 << 20) - envelope_bytes;
  /// Of a text get with many keys. Other lines have up to 2 KB.
  size_t line_bytes = 4 << 20;
  /// A text `set` then carries a user and a password.
  bool needs_login = false;
};

/// Is cheap to copy, so that a caller can return to an earlier position.
struct parser_state {
  /// Decided by the first byte of the connection.
  std::optional<bool> is_binary;
  /// Input that belongs to a refused command.
  uint64_t bytes_to_skip = 0;
  /// So much of the input is known to have no line break.
  size_t searched_bytes = 0;
  /// Set within a text get that has several keys.
  struct key_list {
    /// Up to and including the line break.
    size_t bytes = 0;
    bool shows_cas = false;
    std::optional<expiry> ttl;
  };
  std::optional<key_list> keys;
};

/// Removes the next command from `input`, or returns false if that needs more.
/// Malformed input becomes an `action::refuse`. The rest of `input` must be
/// passed again, followed by what has arrived since.
bool parse(std::string_view& input, parser_state& state,
           const parser_limits& limits, command& out);

} // namespace covey::core::memcached
