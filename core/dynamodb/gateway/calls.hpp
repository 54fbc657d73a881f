// Builds calls, and sends those that need no schema.

#pragma once

#include "covey/core/dynamodb/gateway/store.hpp"
#include "covey/core/dynamodb/gateway/table_record.hpp"
#include "covey/core/dynamodb/rows/call_format.hpp"
#include "covey/core/dynamodb/values/api_error.hpp"

namespace covey::core::dynamodb {

using failure_handler = std::function<void(const request_failure&)>;
/// An `api_error` that it throws becomes a failure.
using reply_handler = std::function<void(byte_reader reply)>;

/// Its arguments are appended to `argument`. `table` is needed if the call
/// `needs_schema`.
store_call begin_call(call_kind kind, std::string key,
                      const table_record* table = nullptr);

inline byte_writer arguments_of(store_call& x) {
  return byte_writer{x.argument};
}

/// Passes a failure to `on_failure`, and otherwise the first reply to `done`.
std::function<void(store_result)> with_reply(reply_handler done,
                                             failure_handler on_failure);

/// Runs one call. `done` is usually `with_reply`.
void send_call(store& data, store_call x, bool writes,
               std::function<void(store_result)> done);

/// Whether the procedure has refused the call with a detail that begins so.
bool is_refusal(const request_failure& x, std::string_view detail);
request_failure refusal_of(std::string_view detail);
/// Whether a retry would fail too until an operator acts: the keyspace is
/// missing, unsuitable or read-only, a disk is full, or a limit is exceeded.
bool needs_operator(errc code);
/// The only function that turns a failure into a DynamoDB error.
api_error error_of(const request_failure& x);

} // namespace covey::core::dynamodb
