#include "covey/runtime/procedures.hpp"

#include "covey/actors/redis/redis_procedures.hpp"
#include "covey/core/dynamodb/rows/procedure.hpp"
#include "covey/core/memcached/item_procedure.hpp"

namespace covey::runtime {

const core::procedure_table& node_procedures() {
  static const auto result = [] {
    core::procedure_table table;
    redis::register_procedures(table);
    table.add(core::memcached::item_procedure());
    table.add(core::memcached::flush_procedure());
    core::dynamodb::add_procedures(table);
    return table;
  }();
  return result;
}

} // namespace covey::runtime
