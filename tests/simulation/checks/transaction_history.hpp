// Checks that the transactions on one partition are strictly serializable.

#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <utility>

namespace covey::simulation {

/// Every write increments a shared counter, reads one register, writes its own
/// number to another, and increments a marker key of its own. Every read gets
/// the counter and one register. The markers show which writes took effect, how
/// often, and with which version.
struct transaction_event {
  uint64_t number = 0;
  bool writes = false;
  uint32_t read_register = 0;
  uint32_t written_register = 0;
  uint64_t start_us = 0;
  /// The maximum unless it succeeded.
  uint64_t end_us = UINT64_MAX;
  /// Every attempt was reported as not applied.
  bool refused = false;
  /// From the reply: the counter, and the register (zero if it has no value).
  uint64_t counter = 0;
  uint64_t seen = 0;
  /// From the marker, after the faults.
  uint64_t runs = 0;
  std::pair<uint64_t, uint64_t> version;

  bool succeeded() const {
    return end_us != UINT64_MAX;
  }
};

/// Returns the first violation, or an empty string.
std::string check_transactions(const std::deque<transaction_event>& events);

} // namespace covey::simulation
