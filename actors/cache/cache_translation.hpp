// Maps the gateway's operations to requests for a cache's owner, and the
// results back.

#pragma once

#include "covey/messages/local.hpp"

#include <variant>

namespace covey {

/// How to read the result of a translated operation.
enum class cache_result_form : uint8_t { item, nothing, reply };

struct translated_cache_op {
  cache_result_form form = cache_result_form::nothing;
  /// Has a `replica_cache`, and the ID of the client's operation.
  replica_op op;
};

/// Returns the operation for `ks`, or the error response.
std::variant<translated_cache_op, client_answer>
translate_for_cache(client_op& op, const core::keyspace& ks);

/// Fills in everything but the ID. A get whose owner is unavailable is a miss.
client_answer to_cache_answer(replica_answer& result, cache_result_form form,
                              client_verb verb);

} // namespace covey
