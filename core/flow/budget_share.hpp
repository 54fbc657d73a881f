// One worker's use of a memory budget of the whole node.

#pragma once

#include "covey/core/flow/answer_budget.hpp"

#include <cstdint>
#include <memory>
#include <utility>

namespace covey::core {

/// Owns a share of a budget, and decides whether its worker takes too much.
class budget_share {
public:
  explicit budget_share(std::shared_ptr<node_budget> node)
    : own_(std::make_shared<answer_budget>(std::move(node))) {}

  /// An empty charge.
  answer_charge charge() const {
    return {own_, 0};
  }
  /// The bytes of this worker.
  uint64_t own() const {
    return own_->own();
  }
  /// The bytes of all workers.
  uint64_t held() const {
    return own_->held();
  }
  uint64_t limit() const {
    return own_->limit();
  }
  uint32_t workers() const {
    return own_->node()->workers;
  }
  /// Whether the node holds more than `bytes`, and this worker more than an
  /// equal part of them. Only such a worker should disconnect clients.
  bool exceeds(uint64_t bytes) const {
    return held() > bytes && own() > bytes / workers();
  }

private:
  std::shared_ptr<answer_budget> own_;
};

} // namespace covey::core
