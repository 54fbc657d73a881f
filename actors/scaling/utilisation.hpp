// How busy a node and its workers were between two measurements.

#pragma once

#include "covey/actors/node/process_time.hpp"

#include <cstdint>
#include <vector>

namespace covey {

/// Shares of the capacity. Idle polling counts in none of them.
struct utilisation {
  /// By worker, from 0 to 1. Time without a processor is not spare capacity.
  std::vector<double> workers;
  /// The tighter limit: all processors together, or the busiest worker, whose
  /// work no other worker can take over.
  double node = 0;
};

/// `ms` is the time between the measurements, and not 0.
utilisation utilisation_between(const process_time& from,
                                const process_time& to, uint64_t ms);

} // namespace covey
