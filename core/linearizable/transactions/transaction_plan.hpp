// Divides a transaction among partitions, and combines their results.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/linearizable/operation.hpp"

namespace covey::core {

/// Of the conditions, steps, commands and watched keys of one transaction.
inline constexpr size_t max_spanning_items = 10'000;

struct spanning_request {
  uint32_t keyspace = 0;
  /// A `transaction`, a `command_list` that is atomic or watches, or a
  /// `pin_request` for all partitions.
  operation body;
  /// For each command: one of its keys, which are all in one slot.
  std::vector<std::optional<std::string>> call_keys{};
  /// Set if the client may retry it.
  request_id request{};
  bool writes = false;
  uint64_t deadline_ms = 0;
  /// Set: the commands may use any keys. If the `call_keys` are empty, or turn
  /// out to be incomplete, the partition of this slot leads a `call_exchange`.
  /// The list may then be `blocking`, and have `sources`.
  std::optional<uint32_t> leading_slot{};
  /// It ends with the status `locked` instead of queueing for a lock.
  bool yields = false;
};

/// Replaces references with copies. Returns an error if the request is too
/// large or malformed.
std::optional<operation_result> check_and_expand(spanning_request& x);

struct transaction_part {
  part_address address;
  partition_bounds range{};
  std::vector<std::string> keys{};
  /// Encoded.
  std::string body{};
  /// The positions of its steps, commands or tokens in the whole result.
  std::vector<size_t> positions{};
};

/// The parts are in the order of their ranges. A transaction that waits only
/// while it holds earlier parts therefore cannot deadlock.
std::vector<transaction_part> divide(const spanning_request& x,
                                     const keyspace& ks);

struct combined_result {
  operation_result result;
  /// All conditions hold, and no part has failed.
  bool commits = false;
};

/// The result if the reply of a part does not fit its body.
combined_result malformed_part();

/// `replies` has one for each part.
combined_result combine(const spanning_request& x,
                        const std::vector<transaction_part>& parts,
                        const std::vector<step_reply>& replies);

} // namespace covey::core
