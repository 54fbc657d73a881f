// Maps the gateway's operations to those of a partition, and results back.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/linearizable/batch_router.hpp"
#include "covey/core/linearizable/transactions/step_channel.hpp"
#include "covey/core/linearizable/transactions/transaction_plan.hpp"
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
  /// A page that answers a `scan_range`.
  range,
  range_of_records,
  /// Passed on as it is.
  encoded,
  /// Likewise, to the driver of a transaction across partitions.
  step,
  /// The result of a transaction that stands for the first call of a pipeline.
  first_call,
  /// The same, if that call is a `core::block_call`.
  first_block,
};

struct translated_op {
  result_form form = result_form::encoded;
  /// Without its ticket and deadline.
  core::routed_request request;
};

/// Fills the empty `out` with the operation for `ks`, or returns the response
/// if there is nothing to run. It may take the body of `op`.
std::optional<client_answer> translate(client_op& op, const core::keyspace& ks,
                                       const node_context& node,
                                       translated_op& out);

/// How an operation's keys lie in a keyspace with transactions.
enum class key_spread : uint8_t {
  /// They are always in one partition.
  together,
  /// A split could separate them.
  one_partition,
  several_partitions,
};

key_spread spread_of(const client_op& op, const core::keyspace& ks);

/// For an operation on several partitions, or a list of commands that has left
/// its partition. Of a pipeline, only the first call has done so, and the
/// result has only that call. It has no deadline yet.
core::spanning_request to_spanning_request(client_op& op, result_form& form);

/// Fills the empty `out` with everything but the id and the verb. It may take
/// the bytes of `x`.
void read_completion(core::routed_completion& x, result_form form,
                     client_answer& out);
/// An unknown outcome becomes `timed_out`, whatever its cause.
client_answer to_answer(const request_failure& x);

} // namespace covey
