// Replies that commands with subcommands have in common.

#pragma once

#include "covey/core/values/reply.hpp"

#include <initializer_list>

namespace covey::core {

/// `line` has at least the command and the subcommand.
reply unknown_subcommand(const command_line& line);
/// For a known subcommand with too many arguments.
reply misused_subcommand(const command_line& line);
/// The reply to HELP.
reply list_subcommands(std::initializer_list<const char*> synopses);

} // namespace covey::core
