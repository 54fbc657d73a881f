// Passes the reports of triggers from the DynamoDB port to the surveyor.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/dynamodb/gateway/trigger_report.hpp"

namespace covey::runtime {

/// As `store::report_trigger`. Any thread may call it.
bool post_trigger_report(const node_context& node, const std::string& keyspace,
                         const core::dynamodb::trigger_report& report);

} // namespace covey::runtime
