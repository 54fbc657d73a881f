// Decides what follows from a change of a table.

#pragma once

#include "covey/core/dynamodb/gateway/table_record.hpp"

namespace covey::core::dynamodb {

/// Completes the record of a new table.
void plan_creation(table_record& x, uint32_t id, uint64_t now_ms);

/// `next` is an edited copy of `old`. If the schema or the regions differ, this
/// numbers the new indexes and streams, raises the version and plans the jobs.
void plan_change(const table_record& old, table_record& next, uint64_t now_ms);

/// The table's history has gone back. This ends its open streams, and replaces
/// the enabled one.
void plan_stream_restart(table_record& x, uint64_t now_ms);

} // namespace covey::core::dynamodb
