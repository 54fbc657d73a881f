// Requests in flight, found again by a ticket.

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace covey {

/// Where an answer belongs: the request, and who was asked.
struct ticket {
  uint32_t index = 0;
  uint32_t generation = 0;
  /// In the preference list.
  uint8_t place = 0;
  /// Distinguishes a read from the repair that follows it, and the like.
  uint8_t purpose = 0;
  /// Which of the request's plans it belongs to: places mean others in each.
  uint8_t plan = 0;

  /// For what nobody waits for.
  static ticket nobody() {
    return {0xffffff, 0, 0, 0, 0};
  }

  static constexpr uint8_t max_purpose = 7;
  static constexpr uint8_t max_plan = 31;

  /// 24 bits of index, 24 of generation, 8 of place, 5 of plan, 3 of purpose.
  uint64_t pack() const {
    return uint64_t{index} << 40 | uint64_t{generation & 0xffffff} << 16
           | uint64_t{place} << 8 | uint64_t{plan} << 3 | purpose;
  }
  static ticket unpack(uint64_t x) {
    return {static_cast<uint32_t>(x >> 40),
            static_cast<uint32_t>(x >> 16 & 0xffffff),
            static_cast<uint8_t>(x >> 8), static_cast<uint8_t>(x & max_purpose),
            static_cast<uint8_t>(x >> 3 & max_plan)};
  }
};

/// Owns requests; addresses stay while others come and go. A ticket of a
/// request that is gone finds nothing, also when its row was taken again.
template <class Request>
class request_table {
public:
  static constexpr uint32_t capacity = (1 << 24) - 1;

  /// Null when full.
  Request* add(ticket& out) {
    if (first_spare_ == none && !add_spare())
      return nullptr;
    auto index = first_spare_;
    auto& row = rows_[index];
    first_spare_ = std::exchange(row.next, in_use);
    --spare_;
    ++size_;
    out = {index, row.generation, 0, 0, 0};
    return &row.request->emplace();
  }

  Request* find(const ticket& t) {
    if (t.index >= rows_.size())
      return nullptr;
    auto& row = rows_[t.index];
    return row.generation == t.generation && row.next == in_use ? &**row.request
                                                                : nullptr;
  }

  void remove(const ticket& t) {
    if (find(t) == nullptr)
      return;
    auto index = t.index;
    rows_[index].generation = (t.generation + 1) & 0xffffff;
    rows_[index].next = none;
    --size_;
    // The destructor may add and remove other requests.
    rows_[index].request->reset();
    auto& row = rows_[index];
    if (spare_ < max_spare) {
      row.next = std::exchange(first_spare_, index);
      ++spare_;
    } else {
      row.request.reset();
      row.next = std::exchange(first_empty_, index);
    }
  }

  /// Calls `f(ticket, request)` for each; `f` may remove the one it is given.
  template <class F>
  void each(F f) {
    for (uint32_t i = 0; i < rows_.size(); ++i)
      if (rows_[i].next == in_use)
        f(ticket{i, rows_[i].generation, 0, 0, 0}, **rows_[i].request);
  }

  size_t size() const {
    return size_;
  }

private:
  /// The memory of this many removed requests is kept for later ones.
  static constexpr uint32_t max_spare = 4096;
  static constexpr uint32_t none = UINT32_MAX;
  static constexpr uint32_t in_use = none - 1;

  struct entry {
    std::unique_ptr<std::optional<Request>> request;
    uint32_t generation = 1;
    /// `in_use`, or the next free row in the same list.
    uint32_t next = none;
  };

  /// Gives a free row memory. The list of spare rows must be empty.
  [[gnu::noinline]] bool add_spare() {
    if (first_empty_ == none) {
      if (rows_.size() == capacity)
        return false;
      first_empty_ = static_cast<uint32_t>(rows_.size());
      rows_.emplace_back();
    }
    auto& row = rows_[first_empty_];
    row.request = std::make_unique<std::optional<Request>>();
    first_spare_ = std::exchange(first_empty_, std::exchange(row.next, none));
    ++spare_;
    return true;
  }

  std::vector<entry> rows_;
  /// The lists of free rows with and without memory for a request.
  uint32_t first_spare_ = none;
  uint32_t first_empty_ = none;
  uint32_t spare_ = 0;
  uint32_t size_ = 0;
};

} // namespace covey
