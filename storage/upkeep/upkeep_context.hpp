// What the scrubber and the eraser use of their engine.

#pragma once

#include "covey/storage/runs/run_store.hpp"
#include "covey/storage/wiredtiger/connection.hpp"

#include <functional>
#include <vector>

namespace covey::storage {

/// All references outlive the upkeep.
struct upkeep_context {
  const wiredtiger_options& options;
  wiredtiger_connection& connection;
  run_store& runs;
  /// Returns the tables that are WiredTiger's own trees.
  std::function<std::vector<table_id>()> trees;
  /// Syncs WiredTiger's log.
  std::function<void()> sync;
};

} // namespace covey::storage
