// A command line, and what follows from its row.

#pragma once

#include "covey/core/redis/command_catalog.hpp"

#include <string>
#include <vector>

namespace covey::redis {

namespace flag = core::command_flag;

/// A command line and its table row, which is looked up once.
struct redis_request {
  /// `line` starts with the command name.
  redis_request(const core::command_catalog& commands,
                std::vector<std::string> line) {
    swap_line(commands, line);
  }
  /// Has no line until `swap_line`.
  redis_request() = default;

  /// Takes `line` as the constructor does, and leaves the previous one in it.
  void swap_line(const core::command_catalog& commands,
                 std::vector<std::string>& line) {
    arguments.swap(line);
    spec = &commands.row_of(arguments.front());
    // Hidden commands with keys are steps of other commands.
    if (spec->has(flag::hidden) && spec->keys.first != 0)
      spec = &commands.row_of({});
  }

  /// Whether the command exists and has the right number of arguments.
  bool is_valid() const {
    return !spec->name.empty() && spec->accepts_count(arguments.size());
  }
  std::vector<std::string_view> keys() const {
    return spec->keys_in(arguments);
  }

  std::vector<std::string> arguments;
  /// Never null if there is a line.
  const core::command_spec* spec = nullptr;
};

/// Whether a linearizable keyspace runs this command line at one partition's
/// leader. Commands on a whole database and across databases have handlers.
bool runs_at_leader(const core::command_spec& spec,
                    const std::vector<std::string>& arguments);

/// False for XREAD and XREADGROUP without BLOCK, too.
bool may_block(const core::command_spec& spec,
               const std::vector<std::string>& arguments);

/// Whether a mergeable keyspace has this command of the leaderless policies.
/// `arguments` must hold at least its name.
bool can_be_merged(const core::command_spec& spec,
                   const std::vector<std::string>& arguments);

/// Whether a valid request has exactly one key and needs no preparation.
bool is_single_key_call(const redis_request& request);

} // namespace covey::redis
