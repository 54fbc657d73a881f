// The events that a simulated cluster goes through, and what must hold after
// each.

#pragma once

#include <cstddef>
#include <cstdint>

namespace covey::bench {

inline constexpr size_t joining_members = 10;

/// Prints its measurements. Throws std::runtime_error if a check fails.
void run_scenario(size_t members, uint64_t seed);

} // namespace covey::bench
