// A queue in one circular buffer.

#pragma once

#include "covey/core/base/check.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

namespace covey::core {

/// Unlike std::deque, it allocates nothing while elements flow through it. It
/// keeps up to `KeptBytes` when it is empty. Adding an element invalidates
/// references to the others.
template <class T, size_t KeptBytes = 64 << 10>
class ring_queue {
public:
  bool empty() const {
    return size_ == 0;
  }
  size_t size() const {
    return size_;
  }
  T& operator[](size_t i) {
    return items_[position(i)];
  }
  const T& operator[](size_t i) const {
    return items_[position(i)];
  }
  T& front() {
    return (*this)[0];
  }
  T& back() {
    return (*this)[size_ - 1];
  }

  /// Adds a default element.
  T& emplace_back() {
    if (size_ == items_.size())
      grow();
    ++size_;
    return back();
  }
  /// `x` must not be an element of this queue.
  template <class From = T>
  void push_back(From&& x) {
    emplace_back() = std::forward<From>(x);
  }
  /// Removes the first element, and returns it.
  T pop_front() {
    auto result = std::exchange(front(), T{});
    // An empty queue starts again where the processor's cache has its memory.
    first_ = --size_ == 0 ? 0 : (first_ + 1) & (items_.size() - 1);
    if (size_ == 0 && items_.size() * sizeof(T) > KeptBytes)
      *this = {};
    return result;
  }

private:
  size_t position(size_t i) const {
    COVEY_CHECK(i < size_);
    return (first_ + i) & (items_.size() - 1);
  }
  void grow() {
    std::vector<T> larger(std::max<size_t>(2 * size_, 1));
    for (size_t i = 0; i < size_; ++i)
      larger[i] = std::move((*this)[i]);
    items_.swap(larger);
    first_ = 0;
  }

  /// The size is zero or a power of two.
  std::vector<T> items_;
  size_t first_ = 0;
  size_t size_ = 0;
};

} // namespace covey::core
