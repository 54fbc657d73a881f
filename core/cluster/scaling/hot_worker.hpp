// Explains a node that is limited by one worker while the others have capacity.

#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace covey::core {

/// `utilisation` is by worker, from 0 to 1. A worker is hot if it exceeds both
/// `target` and twice the average of the others. Returns the figures, the
/// likely cause and the remedy for an operator, or nothing if no worker is hot.
std::string describe_hot_worker(const std::vector<double>& utilisation,
                                uint64_t shards, double target);

} // namespace covey::core
