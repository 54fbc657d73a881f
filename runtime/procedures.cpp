#include "covey/runtime/procedures.hpp"

#include "covey/actors/redis/scripts.hpp"

namespace covey::runtime {

const core::procedure_table& node_procedures() {
  static const auto result = [] {
    core::procedure_table table;
    redis::register_procedures(table);
    return table;
  }();
  return result;
}

} // namespace covey::runtime
