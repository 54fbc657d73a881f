// Redis commands that use only a part of a large string.

#pragma once

#include "covey/core/redis/linearizable/row_commands.hpp"

namespace covey::core::on_rows {

/// Runs APPEND, SETRANGE, SETBIT, GETRANGE, GETBIT or STRLEN on the pieces that
/// it touches. Returns nothing for other commands, for small strings and for
/// invalid arguments, which the command on the whole value handles.
std::optional<reply> run_on_part(const command_spec& spec, database& db,
                                 const command_line& line);

} // namespace covey::core::on_rows
