// The regions in which a table exists.

#pragma once

#include "covey/core/dynamodb/gateway/store.hpp"
#include "covey/core/dynamodb/gateway/table_record.hpp"

namespace covey::core::dynamodb {

/// The `table_record::regions` of a table that is created through `region`.
std::set<std::string> regions_of_new_table(const std::string& region,
                                           const store& data);

/// Whether requests that are signed for `region` see the table. A region that
/// is no data centre sees all tables. So that none becomes unreachable, every
/// region sees a table whose own regions are no longer data centres.
bool exists_in_region(const table_record& table, const std::string& region,
                      const store& data);

} // namespace covey::core::dynamodb
