// The workers of a node, as its status describes them.

#pragma once

#include "covey/messages/client.pb.h"

#include <cstdint>
#include <string>
#include <vector>

namespace covey::client {

struct worker_summary {
  explicit worker_summary(const wire::StatusReply& status);

  /// "12 %, 3 %".
  std::string utilisation_text() const;

  /// By worker, from 0 to 1. Empty if the node's version reports no workers.
  std::vector<double> utilisation;
  uint64_t shards = 0;
};

} // namespace covey::client
