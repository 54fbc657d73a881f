// When the next command of a Redis connection may start.

#pragma once

#include "covey/actors/redis/services/client_roles.hpp"
#include "covey/actors/redis/session/connection_state.hpp"

#include <cstdint>
#include <optional>

namespace covey::redis {

/// What a running command keeps others from doing.
struct command_claim {
  key_order::claim keys;
  /// It counts toward the limit of scripts in flight.
  bool is_script = false;
  bool runs_alone = false;
  /// It is an EXEC or a PUBLISH that travels with the calls before it.
  bool joins_pipeline = false;
  /// Set if the command is one procedure call, unless it runs alone.
  std::optional<call_access> access;
  /// It has an `access`, and `is_single_key_call` holds.
  bool is_single_key = false;
};

/// Adds the rules for transactions, scripts and messages to the order of the
/// connection's `keyspace_client`.
class command_order {
public:
  /// All three outlive this object.
  command_order(redis_host& host, const client_roles& roles,
                connection_state& connection)
    : host_(host), roles_(roles), connection_(connection) {}

  /// If so, `claim` is set for `begin`.
  bool may_start(const redis_request& request, const reply_queue& replies,
                 command_claim& claim);
  /// `number` is that of the command's reply.
  void begin(uint64_t number, const core::command_spec& spec,
             const command_claim& claim);
  /// For a command that was refused before it could start.
  void skip(uint64_t number) {
    first_publisher_ = number + 1;
  }
  void end(uint64_t number, const command_claim& claim);

  bool runs_alone() const {
    return alone_.has_value();
  }

private:
  bool may_publish(const redis_request& request, const reply_queue& replies,
                   command_claim& claim) const;
  bool join_pipeline(command_claim& claim) const;

  redis_host& host_;
  const client_roles& roles_;
  connection_state& connection_;
  /// The number of a command that runs alone.
  std::optional<uint64_t> alone_;
  /// All commands from this number on publish a message without a leader.
  uint64_t first_publisher_ = 0;
  size_t scripts_ = 0;
};

} // namespace covey::redis
