// When the next command of a Redis connection may start.

#pragma once

#include "covey/actors/frontend/key_order.hpp"
#include "covey/actors/redis/connection_state.hpp"

#include <optional>

namespace covey::redis {

/// What a running command keeps others from doing.
struct command_claim {
  key_order::claim keys;
  bool is_script = false;
};

class command_order {
public:
  /// Both outlive this object.
  command_order(redis_host& host, const connection_state& connection)
    : host_(host), connection_(connection) {}

  bool may_start(const redis_request& request,
                 const reply_queue& replies) const;
  /// `number` is that of the command's reply.
  void begin(uint64_t number, const redis_request& request,
             command_claim& claim);
  /// For a command that was refused before it could start.
  void skip(uint64_t number) {
    first_publisher_ = number + 1;
  }
  void end(uint64_t number, const command_claim& claim);

  bool runs_alone() const {
    return alone_.has_value();
  }
  /// Whether the command goes to a linearizable keyspace, whose pipeline keeps
  /// such commands in order.
  bool is_ordered_by_leader(const redis_request& request) const;
  /// Whether the command runs through the connection's `update_pipeline`.
  bool is_batched(const redis_request& request) const;

private:
  bool is_exclusive(const redis_request& request) const;
  bool may_publish(const reply_queue& replies) const;

  redis_host& host_;
  const connection_state& connection_;
  key_order keys_;
  /// The number of a command that runs alone.
  std::optional<uint64_t> alone_;
  /// All commands from this number on are PUBLISH or SPUBLISH.
  uint64_t first_publisher_ = 0;
  size_t scripts_ = 0;
};

} // namespace covey::redis
