// Bytes of answers, or of messages, that a node has in memory, against a limit.

#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

namespace covey::core {

/// A limit that the workers of a node share.
struct alignas(64) node_budget {
  node_budget(uint64_t limit_bytes, uint32_t worker_count)
    : limit(limit_bytes), workers(worker_count) {}

  const uint64_t limit;
  const uint32_t workers;
  std::atomic<uint64_t> reported{0};
};

/// Counts what its charges hold. Any thread may change a charge. The counters
/// order nothing, so concurrent charges may pass the limit by as many answers
/// as there are threads.
class answer_budget {
public:
  explicit answer_budget(uint64_t limit) : limit_(limit) {}
  /// One worker's share. Shares report their use to `node` in large steps, so
  /// together they underestimate it by at most 1/64 of the limit.
  explicit answer_budget(std::shared_ptr<node_budget> node)
    : limit_(node->limit), node_(std::move(node)) {
    auto step = limit_ / 64 / node_->workers;
    reported_bits_ = UINT64_MAX << (63 - __builtin_clzll(step | 1));
  }

  /// Null unless this is a share.
  const std::shared_ptr<node_budget>& node() const {
    return node_;
  }

  /// True if `bytes` more may be held. Something larger than the limit may be
  /// held alone, or it could never be answered.
  bool admits(uint64_t bytes) const {
    auto now = held();
    return now == 0 || now + bytes <= limit_;
  }
  /// The same for what begins a read. The other half is for what completes
  /// those begun, or all would hold a record and wait for room for the next.
  bool admits_first(uint64_t bytes) const {
    auto now = held();
    return now == 0 || now + bytes <= limit_ / 2;
  }
  /// The bytes of this budget's charges.
  uint64_t own() const {
    return own_.load(std::memory_order_relaxed);
  }
  /// Also the bytes that other shares have reported.
  uint64_t held() const {
    auto bytes = own();
    if (node_ == nullptr)
      return bytes;
    // Negative while another thread is between the two counters.
    auto others
      = static_cast<int64_t>(node_->reported.load(std::memory_order_relaxed)
                             - (bytes & reported_bits_));
    return bytes + static_cast<uint64_t>(std::max<int64_t>(others, 0));
  }
  uint64_t limit() const {
    return limit_;
  }

private:
  friend class answer_charge;
  /// A charge changes from `before` to `after`. The sums wrap around.
  void change(uint64_t before, uint64_t after) {
    if (before == after)
      return;
    auto old = own_.fetch_add(after - before, std::memory_order_relaxed);
    auto steps
      = ((old + after - before) & reported_bits_) - (old & reported_bits_);
    if (steps != 0)
      node_->reported.fetch_add(steps, std::memory_order_relaxed);
  }

  std::atomic<uint64_t> own_{0};
  uint64_t limit_;
  std::shared_ptr<node_budget> node_;
  /// The bits of `own_` that `node_` counts.
  uint64_t reported_bits_ = 0;
};

/// For another worker: a new share if `budget` is one, or else `budget` itself.
inline std::shared_ptr<answer_budget>
next_share(const std::shared_ptr<answer_budget>& budget) {
  return budget->node() ? std::make_shared<answer_budget>(budget->node())
                        : budget;
}

/// Bytes of a budget, held while this lives. A copy holds as much again, as the
/// bytes that it stands for do.
class answer_charge {
public:
  answer_charge() = default;
  answer_charge(std::shared_ptr<answer_budget> budget, uint64_t bytes)
    : budget_(std::move(budget)), bytes_(bytes) {
    if (budget_)
      budget_->change(0, bytes_);
  }
  answer_charge(const answer_charge& x) : answer_charge(x.budget_, x.bytes_) {}
  answer_charge(answer_charge&& x) noexcept
    : budget_(std::move(x.budget_)), bytes_(std::exchange(x.bytes_, 0)) {}
  answer_charge& operator=(answer_charge x) noexcept {
    std::swap(budget_, x.budget_);
    std::swap(bytes_, x.bytes_);
    return *this;
  }
  ~answer_charge() {
    if (budget_)
      budget_->change(bytes_, 0);
  }

  uint64_t bytes() const {
    return bytes_;
  }
  /// Holds `bytes` from now on.
  void resize(uint64_t bytes) {
    if (budget_)
      budget_->change(bytes_, bytes);
    bytes_ = bytes;
  }
  /// Takes over what `x` holds of the same budget, or of another share of it.
  void absorb(answer_charge x) {
    if (!budget_)
      *this = std::move(x);
    else if (budget_ == x.budget_)
      bytes_ += std::exchange(x.bytes_, 0);
    else
      resize(bytes_ + x.bytes_);
  }

private:
  std::shared_ptr<answer_budget> budget_;
  uint64_t bytes_ = 0;
};

} // namespace covey::core
