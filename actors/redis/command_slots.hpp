// The state of the commands that one worker of a Redis port is running.

#pragma once

#include "covey/actors/redis/command_order.hpp"
#include "covey/actors/redis/command_outcomes.hpp"
#include "covey/actors/redis/port_monitor.hpp"
#include "covey/messages/request_table.hpp"

#include <memory>
#include <string>
#include <vector>

namespace covey::redis {

/// A continuation holds only the ticket of a slot, so it needs no allocation.
/// The memory of a slot is reused by the next command of any connection.
struct command_slots {
  /// From the start of a command until its reply.
  struct running_command {
    std::weak_ptr<port_session> session;
    /// The position of the reply in the session's output.
    uint64_t number = 0;
    started_command started;
    command_trace trace;
    command_claim claim;
  };

  /// A command whose client has gone may never get a reply.
  void remove_abandoned(uint64_t now_us) {
    constexpr uint64_t max_request_us = 120'000'000;
    commands.each([&](const ticket& id, const running_command& x) {
      if (x.session.expired() && x.started.started_us + max_request_us < now_us)
        commands.remove(id);
    });
  }

  request_table<running_command> commands;
};

} // namespace covey::redis
