// The operation by which `covey trigger` reports its lag.

#include "covey/core/base/printable.hpp"
#include "covey/core/dynamodb/api/operations.hpp"
#include "covey/core/dynamodb/gateway/store.hpp"
#include "covey/core/dynamodb/values/constraints.hpp"

#include <algorithm>

namespace covey::core::dynamodb {

namespace {

constexpr size_t max_trigger_name_length = 64;
/// Sums of such numbers cannot overflow.
constexpr int64_t max_reported_number = int64_t{1} << 53;

void handle_report_trigger(api_exchange& x, json_value request) {
  constraints check;
  auto number = [&](std::string_view name) {
    return static_cast<uint64_t>(
      check.integer(request.find(name), name, 0, max_reported_number)
        .value_or(0));
  };
  trigger_report report;
  report.table = check.table_name(
    check.required(request.find("TableName"), "tableName"), "tableName");
  auto name = check.required(request.find("Name"), "name");
  report.name = check.name(name, "name");
  check.text(name, "name", 3, max_trigger_name_length);
  report.delivered = number("Delivered");
  report.set_aside = number("SetAside");
  // That time is the cluster's, so the trigger's clock does not matter.
  auto now = x.parts().data.date_ms();
  if (auto until = number("DeliveredUntilMillis"); until != 0 && until < now)
    report.lag_ms = now - until;
  if (auto problem = request.find("Problem"))
    report.problem
      = printable_text(problem->as_string(), max_trigger_problem_bytes);
  if (auto removed = request.find("Removed"))
    report.is_removed = removed->as_bool();
  check.finish();
  x.require(report.table, table_right::read);
  if (!x.parts().data.report_trigger(report))
    throw api_error{"LimitExceededException",
                    "The table or the cluster lists too many triggers; remove "
                    "a retired one with 'covey trigger TABLE --remove'"};
  json_writer out;
  out.begin_object().end_object();
  x.respond(std::move(out));
}

} // namespace

std::vector<named_operation> trigger_operations() {
  return {{report_trigger_operation, handle_report_trigger}};
}

} // namespace covey::core::dynamodb
