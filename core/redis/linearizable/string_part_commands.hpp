// Redis commands that use only a part of a large string.

#pragma once

#include "covey/core/redis/linearizable/row_commands.hpp"

namespace covey::core::on_rows {

/// For the rows of APPEND, SETRANGE, SETBIT, GETBIT, GETRANGE and STRLEN.
command_spec::part_function append_part, set_part, set_bit_of_part,
  get_bit_of_part, get_part, length_of_parts;

/// Runs `spec.on_part` on the pieces that it touches. Returns nothing for small
/// strings and for invalid arguments, which the command on the whole value
/// handles.
std::optional<reply> run_on_part(const command_spec& spec, database& db,
                                 const command_line& line);

} // namespace covey::core::on_rows
