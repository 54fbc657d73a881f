#include "covey/runtime/dynamodb/operations_reference.hpp"

#include "covey/core/dynamodb/api/operations.hpp"
#include "covey/runtime/ports/reference_row.hpp"

namespace covey::runtime {

std::string dynamodb_operations_reference() {
  namespace api = core::dynamodb;
  auto name = [](const api::named_operation& x) {
    return std::string{x.name};
  };
  return "| Area | Operations |\n| --- | --- |\n"
         + reference_row("Items", api::item_operations(), name)
         + reference_row("PartiQL", api::partiql_operations(), name)
         + reference_row("Tables", api::table_operations(), name)
         + reference_row("Backups", api::backup_operations(), name)
         + reference_row("Restores", api::restore_operations(), name)
         + reference_row("Streams", api::stream_operations(), name)
         + reference_row("Triggers", api::trigger_operations(), name);
}

} // namespace covey::runtime
