// What the steps of a table copy share.

#pragma once

#include "covey/client/dynamodb/copy_state.hpp"
#include "covey/client/dynamodb/remote_table.hpp"
#include "covey/client/dynamodb/table_copy_arguments.hpp"
#include "covey/client/migration/import_report.hpp"

namespace covey::client {

struct copy_context {
  /// Throws a `tool_error`.
  explicit copy_context(const table_copy_arguments& given);

  /// A line on stderr.
  void say(const std::string& text) const;
  /// Calls `text` if a line of progress is due. Throws a `tool_error` after an
  /// interrupt.
  void show_progress(const std::function<std::string()>& text);

  const table_copy_arguments& opts;
  import_report report;
  remote_table source;
  remote_table target;
  copy_state_file file;
  capacity_limit source_reads;
  /// Of the source, when the command began.
  remote_table::definition definition;
  copy_state state;
};

} // namespace covey::client
