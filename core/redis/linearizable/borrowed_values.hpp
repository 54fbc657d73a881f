// Runs a command on copies of keys that are in several partitions.

#pragma once

#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/redis/command_spec.hpp"

namespace covey::core::spanning {

/// Copies each key that the command reads into a database in memory, runs the
/// command there, and writes the changed keys back. The cost therefore follows
/// the whole size of the sources.
reply run_on_borrowed_values(const command_spec& spec, database& db,
                             const command_line& line);

/// The hidden commands that read and write the keys.
void add_borrowing_commands(std::vector<command_spec>& out);

} // namespace covey::core::spanning
