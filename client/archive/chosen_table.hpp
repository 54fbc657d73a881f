// Finds the table that --table and --at mean.

#pragma once

#include "covey/client/archive/backup_choice.hpp"
#include "covey/client/archive/saved_table.hpp"

namespace covey::client {

struct chosen_table {
  saved_table saved;
  ddb::table_record record;
};

/// Throws `tool_error` unless exactly one of the keyspaces that --keyspace
/// selects has the table.
chosen_table choose_table(backup_location& location,
                          const common_arguments& opts,
                          const choice_arguments& choice,
                          const std::string& name);

} // namespace covey::client
