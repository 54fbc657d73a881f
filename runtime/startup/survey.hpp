// Asks every IP address of some host names what it knows of a cluster.

#pragma once

#include "covey/core/cluster/gossip/founding.hpp"
#include "covey/runtime/startup/inquiry.hpp"

#include <vector>

namespace covey::runtime {

struct survey {
  /// Has `addresses` at the same indexes, and then the names that did not
  /// resolve.
  std::vector<core::survey_answer> answers;
  std::vector<node_address> addresses;
};

/// Blocks for the name lookups, and for some seconds at most after them.
survey take_survey(const inquiry& ask, const std::vector<node_address>& nodes);

} // namespace covey::runtime
