// The hot keys of a node, from the samples of its workers.

#pragma once

#include "covey/core/flow/hot_keys.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace covey::core {

/// Weights each worker by its share of the node's recent requests, so that the
/// keys of a worker that has gone idle fade. The order of requests between two
/// calls is unknown: call it every few seconds while there are requests.
/// Use a new merger when the workers start counting from 0 again.
class hot_key_merger {
public:
  using key_list = std::vector<hot_keys::found>;

  /// Takes `hot_keys::hottest` of each worker; empty if it did not respond.
  /// Returns at most `limit` keys that have at least 1% of the node's requests,
  /// the hottest first.
  key_list merge(const std::vector<key_list>& by_worker, size_t limit);

private:
  struct source {
    uint64_t requests = 0;
    double weight = 0;
  };

  /// Returns the sum of the weights.
  double update_weights(const std::vector<key_list>& by_worker);

  std::vector<source> sources_;
};

} // namespace covey::core
