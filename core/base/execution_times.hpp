// How long the calls of a request have run at their executor.

#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace covey::core {

/// Of a batch, or of one of its items. An executor reads its clock once for
/// many short calls, so only long calls have a time of their own.
struct execution_times {
  struct long_call {
    /// The item's position in its batch, and the call's position in the item.
    uint32_t item = 0;
    uint32_t call = 0;
    uint32_t us = 0;
  };

  /// The `usual_ns` of an executor whose release reports no times. Callers
  /// limit a time to the duration of its request, which then all counts as
  /// execution.
  static constexpr uint32_t unknown = UINT32_MAX;

  /// The mean time of the calls that are not long. 0: nothing was measured.
  uint32_t usual_ns = 0;
  /// In the order of their execution.
  std::vector<long_call> long_calls{};

  void set_usual(uint64_t ns) {
    usual_ns = static_cast<uint32_t>(std::min<uint64_t>(ns, unknown - 1));
  }
  /// Requires that these are the times of one item.
  uint64_t ns_of(size_t call) const {
    if (long_calls.empty())
      return usual_ns;
    auto found = std::partition_point(long_calls.begin(), long_calls.end(),
                                      [call](const long_call& x) {
                                        return x.call < call;
                                      });
    return found != long_calls.end() && found->call == call
             ? uint64_t{found->us} * 1000
             : usual_ns;
  }
};

} // namespace covey::core
