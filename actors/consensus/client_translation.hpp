// Maps the gateway's operations to those of a partition, and results back.

#pragma once

#include "covey/core/consensus/batch_router.hpp"
#include "covey/core/types/procedure_table.hpp"
#include "covey/messages/client_operations.hpp"

namespace covey {

/// How to read the result of a translated operation.
enum class result_form : uint8_t {
  value,
  write,
  command,
  transaction,
  page,
  page_of_records,
  /// Passed on as it is.
  encoded,
};

struct translated_op {
  result_form form = result_form::encoded;
  /// Without its ticket and deadline.
  core::routed_request request;
};

/// Returns the operation for `ks`, or the error response. `date_ms` is the time
/// from which the gateway has computed expiry times.
std::variant<translated_op, client_answer>
translate(client_op& op, const core::keyspace& ks, uint64_t date_ms,
          const core::procedure_table& procedures);

/// Fills in everything but the id and the verb.
client_answer to_answer(core::routed_completion x, result_form form);

} // namespace covey
