// What `covey trigger` tells the cluster about itself.

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace covey::core::dynamodb {

/// Only covey has this operation.
inline constexpr std::string_view report_trigger_operation
  = "CoveyReportTrigger";
inline constexpr size_t max_trigger_problem_bytes = 300;

struct trigger_report {
  std::string table{};
  std::string name{};
  /// The trigger is retired. The fields below are then unused.
  bool is_removed = false;
  /// The age of the oldest record that it has not delivered.
  uint64_t lag_ms = 0;
  /// Counts records since the trigger was created.
  uint64_t delivered = 0;
  uint64_t set_aside = 0;
  /// The current error, if any.
  std::string problem{};
};

} // namespace covey::core::dynamodb
