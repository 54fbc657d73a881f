// The check that each transfer between two accounts is applied whole.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace covey::simulation {

/// One transaction, which also increments a receipt beside each account.
struct transfer {
  enum class outcome : uint8_t { unknown, acknowledged, refused };

  size_t from = 0;
  size_t to = 0;
  int64_t amount = 0;
  outcome result = outcome::unknown;
  /// The final values of the two receipts.
  int64_t debits = 0;
  int64_t credits = 0;
};

/// `balances` has the final value of each account, which began at zero. Returns
/// the first violation, or nothing.
std::string check_transfers(const std::vector<transfer>& all,
                            std::vector<int64_t> balances);

} // namespace covey::simulation
