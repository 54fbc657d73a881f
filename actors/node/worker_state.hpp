// Counters and memory budgets that belong to one event loop.

#pragma once

#include "covey/actors/node/node_statistics.hpp"
#include "covey/core/flow/answer_budget.hpp"

#include <cstdint>
#include <memory>

namespace covey {

struct worker_state {
  node_counters counters;
  /// Responses held by replicas and coordinators. Reads beyond it are refused.
  std::shared_ptr<core::answer_budget> answers
    = std::make_shared<core::answer_budget>(256ull << 20);
  /// Responses that clients have not acknowledged yet.
  std::shared_ptr<core::answer_budget> answers_under_way
    = std::make_shared<core::answer_budget>(256ull << 20);
  /// Data that peers have not acknowledged yet.
  std::shared_ptr<core::answer_budget> links_under_way
    = std::make_shared<core::answer_budget>(512ull << 20);

  /// Client operations served so far, as coordinator or replica.
  uint64_t operations() const {
    return counters.puts + counters.gets + counters.replica_operations;
  }
};

} // namespace covey
