// One worker's use of a memory budget of the whole node.

#pragma once

#include "covey/core/flow/answer_budget.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>

namespace covey::core {

struct alignas(64) node_budget {
  node_budget(uint64_t limit_bytes, uint32_t worker_count)
    : limit(limit_bytes), workers(worker_count) {}

  const uint64_t limit;
  const uint32_t workers;
  std::atomic<uint64_t> reported{0};
};

/// Charges change only this worker's counter. Workers report their use in large
/// steps, so together they underestimate it by at most 1/64 of the limit.
class budget_share {
public:
  explicit budget_share(std::shared_ptr<node_budget> node)
    : node_(std::move(node)),
      own_(std::make_shared<answer_budget>(node_->limit)),
      step_(std::max<uint64_t>(node_->limit / 64 / node_->workers, 1)) {}

  /// An empty charge.
  answer_charge charge() const {
    return {own_, 0};
  }
  /// The bytes of this worker.
  uint64_t own() const {
    return own_->held();
  }
  /// The bytes of all workers.
  uint64_t held() const {
    return own() + node_->reported.load(std::memory_order_relaxed) - reported_;
  }
  uint64_t limit() const {
    return node_->limit;
  }
  uint32_t workers() const {
    return node_->workers;
  }
  /// Whether the node holds more than `bytes`, and this worker more than an
  /// equal part of them. Only such a worker should disconnect clients.
  bool exceeds(uint64_t bytes) const {
    return own() > bytes / workers() && held() > bytes;
  }
  /// Call after each batch of work.
  void report() {
    auto rounded = own() / step_ * step_;
    if (rounded == reported_)
      return;
    node_->reported.fetch_add(rounded - reported_, std::memory_order_relaxed);
    reported_ = rounded;
  }

private:
  std::shared_ptr<node_budget> node_;
  std::shared_ptr<answer_budget> own_;
  uint64_t step_;
  uint64_t reported_ = 0;
};

} // namespace covey::core
