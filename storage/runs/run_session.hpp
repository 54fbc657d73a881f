// A session whose record tables are sorted runs.

#pragma once

#include "covey/storage/runs/fetched_rows.hpp"
#include "covey/storage/runs/run_table.hpp"
#include "covey/storage/wiredtiger/session.hpp"

#include <deque>
#include <memory>
#include <vector>

namespace covey::storage {

/// Writes to a record table go to its memtable, and at the commit to one row of
/// its commit log, in the WiredTiger transaction that also has the writes to
/// the other tables. Those are passed to `trees`.
std::unique_ptr<session>
make_run_session(std::unique_ptr<wiredtiger_session> trees,
                 const std::vector<std::unique_ptr<run_table>>& tables,
                 std::deque<fetched_rows>& fetched);

} // namespace covey::storage
