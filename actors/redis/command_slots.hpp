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

  /// A plain read or write of one key, until the gateway responds.
  struct key_request {
    reply_to done;
    /// Of a write.
    core::reply on_success;
    // Of a read: `run` computes the reply from the value.
    value_function* run = nullptr;
    const core::command_spec* spec = nullptr;
    std::vector<std::string> arguments;
  };

  /// Pipelined commands for one partition, until its leader responds.
  struct partition_request {
    std::shared_ptr<partition_pipeline> pipeline;
    size_t lane = 0;
  };

  /// A command whose client has gone may never get a reply.
  void remove_abandoned(uint64_t now_us) {
    constexpr uint64_t max_request_us = 120'000'000;
    commands.each([&](const ticket& id, const running_command& x) {
      if (x.session.expired() && x.started.started_us + max_request_us < now_us)
        commands.remove(id);
    });
  }

  /// Keeps the memory of a small command that has ended, for the parser.
  void recycle_arguments(std::vector<std::string>& line) {
    constexpr size_t max_lines = 1024;
    constexpr size_t max_arguments = 8;
    constexpr size_t max_argument_bytes = 256;
    if (line.empty() || line.capacity() > max_arguments
        || spare_lines.size() >= max_lines)
      return;
    for (auto& x : line)
      if (x.capacity() > max_argument_bytes)
        std::string{}.swap(x);
    spare_lines.push_back(std::move(line));
  }

  std::vector<std::vector<std::string>> spare_lines;
  request_table<running_command> commands;
  request_table<key_request> key_requests;
  request_table<partition_request> partition_requests;
  /// For encoding a request.
  std::string buffer;
};

} // namespace covey::redis
