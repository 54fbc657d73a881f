// A session of the tables of the partitions.

#pragma once

#include "covey/storage/runs/compactor.hpp"
#include "covey/storage/runs/shared_rows.hpp"
#include "covey/storage/wiredtiger/session.hpp"

#include <memory>

namespace covey::storage {

/// Finds `partition_rows_table` in its sorted runs, and passes the other tables
/// to `trees`. Without a `context`, it cannot drop rows.
std::unique_ptr<session>
make_row_session(std::unique_ptr<wiredtiger_session> trees, shared_rows& rows,
                 compaction_context* context);

} // namespace covey::storage
