// How much a sender may have under way to one receiver.

#pragma once

#include "covey/core/flow/answer_budget.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

namespace covey::core {

/// Bytes sent and not yet acknowledged, and requests not yet answered, each
/// with a limit. The receiver acknowledges a running total of bytes, so lost
/// acknowledgements do no harm.
class credit_window {
public:
  /// `all` counts what is under way to all receivers of a node. Each may have
  /// as much as is left of it, so that some who take nothing leave room for the
  /// others, however many they are.
  credit_window(uint64_t max_bytes, uint32_t max_requests,
                std::shared_ptr<answer_budget> all = nullptr)
    : max_bytes_(max_bytes), max_requests_(max_requests), all_(std::move(all)),
      charge_(all_, 0) {}

  /// Something larger than the limit may go alone, or it could never go.
  bool admits(uint64_t bytes) const {
    return requests_ < max_requests_
           && (sent_ == acked_ || sent_ - acked_ + bytes <= room());
  }
  /// Answers need no credit, but their values may fill half of the window at
  /// most: requests keep the rest.
  bool admits_answer(uint64_t bytes) const {
    return sent_ == acked_ || sent_ - acked_ + bytes <= room() / 2;
  }
  void sent(uint64_t bytes) {
    sent_ += bytes;
    charge_.resize(bytes_under_way());
  }
  void acknowledged(uint64_t total) {
    acked_ = std::max(acked_, std::min(total, sent_));
    charge_.resize(bytes_under_way());
  }
  void opened() {
    ++requests_;
  }
  void closed(uint32_t count = 1) {
    requests_ -= std::min(count, requests_);
  }
  /// A new session: nothing is under way.
  void reset() {
    sent_ = acked_ = 0;
    requests_ = 0;
    charge_.resize(0);
  }
  uint64_t bytes_under_way() const {
    return sent_ - acked_;
  }
  uint32_t requests() const {
    return requests_;
  }

private:
  uint64_t room() const {
    if (!all_)
      return max_bytes_;
    auto held = std::min(all_->held(), all_->limit());
    return std::min(max_bytes_, all_->limit() - held);
  }

  uint64_t max_bytes_;
  uint32_t max_requests_;
  std::shared_ptr<answer_budget> all_;
  answer_charge charge_;
  uint64_t sent_ = 0;
  uint64_t acked_ = 0;
  uint32_t requests_ = 0;
};

} // namespace covey::core
