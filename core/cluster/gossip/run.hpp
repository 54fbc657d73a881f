// The run of a process: which start of its node it is.

#pragma once

#include <cstdint>

namespace covey::core {

/// A run is a counter that each start of a node raises. Only a damaged value
/// can be as high as this.
inline constexpr uint64_t max_run = uint64_t{1} << 48;

inline bool is_plausible_run(uint64_t run) {
  return run < max_run;
}

/// The run of a process whose disk remembers `previous`, zero if none. The
/// clock may be wrong. It must not be a number that another copy of the disk
/// has taken since: `random` sees to that where the time does not.
uint64_t next_run(uint64_t previous, uint64_t now_s, uint64_t random);

} // namespace covey::core
