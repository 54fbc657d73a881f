// Checks long leases in a keyspace that an operator empties.

#pragma once

#include <cstdint>
#include <deque>
#include <string>

namespace covey::simulation {

/// When a request can have taken effect, in the time of the simulation.
struct request_span {
  uint64_t start_us = 0;
  /// The maximum while the outcome is unknown.
  uint64_t end_us = UINT64_MAX;
  bool succeeded = false;
};

/// A client takes a lease, or reads its holder. No lease is released, and none
/// should expire within a run, so only emptying the keyspace ends one.
struct lease_event : request_span {
  std::string key;
  bool is_read = false;
  /// The client that takes the lease, or the holder that was read, if any.
  std::string holder;
};

struct lease_history {
  std::deque<lease_event> events;
  /// Requests to empty, remove or recreate the keyspace.
  std::deque<request_span> resets;
  /// Leaderless keyspaces are emptied by timestamp, so a reset is only this
  /// exact. The maximum means that clocks may be arbitrarily wrong.
  uint64_t clock_error_us = 0;
};

/// Returns the first violation, or an empty string.
std::string check_leases(const lease_history& history);

} // namespace covey::simulation
