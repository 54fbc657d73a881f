// A queue of objects that others own.

#pragma once

#include <utility>

namespace covey::core {

/// Links its elements through their member `T* next`, so it neither allocates
/// nor moves anything. An element is in one queue at a time.
template <class T>
class linked_queue {
public:
  bool empty() const {
    return first_ == nullptr;
  }
  /// Null if the queue is empty.
  T* first() const {
    return first_;
  }
  void push_back(T& x) {
    x.next = nullptr;
    (empty() ? first_ : last_->next) = &x;
    last_ = &x;
  }
  /// Moves all elements of `other` to the front, in their order.
  void prepend(linked_queue& other) {
    if (other.empty())
      return;
    if (empty())
      last_ = other.last_;
    other.last_->next = first_;
    first_ = std::exchange(other.first_, nullptr);
  }
  /// The queue must not be empty.
  T& pop_front() {
    return *std::exchange(first_, first_->next);
  }

private:
  T* first_ = nullptr;
  /// Valid unless the queue is empty.
  T* last_ = nullptr;
};

} // namespace covey::core
