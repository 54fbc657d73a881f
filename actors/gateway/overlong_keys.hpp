// Answers the requests for keys that are too long to exist.

#pragma once

#include "covey/core/values/procedure_table.hpp"
#include "covey/messages/client_operations.hpp"

#include <optional>

namespace covey {

/// The response that `op` gets if its key is absent, or nothing if it would
/// store a value or does not concern one key. In a pipeline, only the calls
/// that would store a value fail, with `refusal`.
std::optional<client_answer>
answer_for_absent_key(const client_op& op, const request_failure& refusal,
                      const core::procedure_table& procedures,
                      const core::command_context& context);

} // namespace covey
