// How many executed requests a record remembers.

#pragma once

#include "covey/core/leaderless/records/record.hpp"

#include <cstddef>

namespace covey::core {

/// Where the last write wins stamps keep late copies from undoing anything: a
/// few requests are enough, and a record of a small value has half the size.
constexpr size_t remembered_requests(conflict_policy policy) {
  return policy == conflict_policy::lww ? 2 : record::max_executed;
}

} // namespace covey::core
