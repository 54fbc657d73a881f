// A set in a sorted vector.

#pragma once

#include <algorithm>
#include <vector>

namespace covey::core {

/// Unlike std::set, it allocates nothing when it is filled and cleared again.
template <class T>
class flat_set {
public:
  void insert(const T& x) {
    auto i = std::lower_bound(items_.begin(), items_.end(), x);
    if (i == items_.end() || x < *i)
      items_.insert(i, x);
  }
  void erase(const T& x) {
    auto [first, last] = std::equal_range(items_.begin(), items_.end(), x);
    items_.erase(first, last);
  }
  void clear() {
    items_.clear();
  }
  bool empty() const {
    return items_.empty();
  }
  auto begin() const {
    return items_.begin();
  }
  auto end() const {
    return items_.end();
  }

private:
  std::vector<T> items_;
};

} // namespace covey::core
