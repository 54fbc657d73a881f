#include "covey/core/dynamodb/api/backups/backup_parameters.hpp"

#include "covey/core/dynamodb/api/tables/resource_names.hpp"

#include <algorithm>
#include <cmath>

namespace covey::core::dynamodb {

backup_name read_backup_arn(const constraints::parameter& x) {
  constraints check;
  auto arn = check.text(check.required(x, "backupArn"), "backupArn", 37, 1024);
  check.finish();
  constexpr std::string_view separator = "/backup/";
  auto at = arn.rfind(separator);
  auto table = parse_arn(arn.substr(0, at));
  if (at == std::string::npos || !table || !table->stream.empty())
    refuse("Invalid Backup ARN: " + arn);
  return {table->table, arn.substr(at + separator.size())};
}

uint64_t read_timestamp(json_value x) {
  return static_cast<uint64_t>(
    std::round(std::clamp(x.as_double(), 0.0, 1e12) * 1000));
}

api_error table_not_found(const std::string& name) {
  return {"TableNotFoundException", "Table not found: " + name};
}

const table_record& active_table(const table_ptr& table,
                                 const std::string& name) {
  if (!table)
    throw table_not_found(name);
  if (table->restored.is_in_progress)
    throw api_error{"TableInUseException", "Table is being restored: " + name};
  return *table;
}

} // namespace covey::core::dynamodb
