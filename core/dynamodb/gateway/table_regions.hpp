// The regions in which a table exists.

#pragma once

#include "covey/core/dynamodb/gateway/api_request.hpp"
#include "covey/core/dynamodb/gateway/store.hpp"
#include "covey/core/dynamodb/gateway/table_record.hpp"

namespace covey::core::dynamodb {

/// The `table_record::regions` of a table that this caller creates.
std::set<std::string> regions_of_new_table(const caller& who,
                                           const store& data);

/// A caller whose region is no data centre sees all tables. So that none
/// becomes unreachable, all callers see a table whose own regions are no longer
/// data centres.
bool is_visible(const table_record& table, const caller& who,
                const store& data);

} // namespace covey::core::dynamodb
