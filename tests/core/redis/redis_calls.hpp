// Calls a Redis command by its name, as an executor does.

#pragma once

#include "covey/core/redis/procedures.hpp"

namespace covey::core::test {

inline reply call_on_value(const argument_list& call, value_state& state,
                           const command_context& context) {
  return redis_data_procedures().call_on_value({call, state, context});
}

inline reply call_on_rows(database& db, const argument_list& call) {
  std::string result;
  redis_data_procedures().call_on_rows(db, call, result);
  return decode_reply(result).value();
}

} // namespace covey::core::test
