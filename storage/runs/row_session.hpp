// A session of the tables of the partitions.

#pragma once

#include "covey/storage/runs/shared_rows.hpp"
#include "covey/storage/wiredtiger/session.hpp"

#include <functional>
#include <memory>

namespace covey::storage {

/// Finds `partition_rows_table` in its B-tree or in its sorted runs, and passes
/// the other tables to `trees`. `on_tree_growth` is called after many rows were
/// written to the B-tree.
std::unique_ptr<session>
make_row_session(std::unique_ptr<wiredtiger_session> trees, shared_rows& rows,
                 std::function<void()> on_tree_growth);

} // namespace covey::storage
