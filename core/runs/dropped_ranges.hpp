// Key ranges whose rows were deleted together, without a marker for each
// (docs/internals/design/sorted-runs.md#dropped-ranges).

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace covey::core::runs {

/// Includes `from`, but not `to`.
struct dropped_range {
  std::string from;
  std::string to;
  /// Orders the deletion among the rows. The owner defines its meaning.
  uint64_t mark = 0;
};

/// The ranges do not overlap.
class dropped_ranges {
public:
  /// Replaces the parts of other ranges that it overlaps. It is not empty.
  void add(dropped_range x);

  /// The range that has `key`, or else the next one. Null if there is none.
  const dropped_range* at_or_after(std::string_view key) const;
  /// The last range that begins before `key`. Null if there is none.
  const dropped_range* before(std::string_view key) const;

  template <class Predicate>
  void erase_if(Predicate is_needless) {
    for (auto i = by_end_.begin(); i != by_end_.end();)
      i = is_needless(i->second) ? by_end_.erase(i) : std::next(i);
  }
  /// In key order.
  template <class F>
  void for_each(F f) const {
    for (const auto& entry : by_end_)
      f(entry.second);
  }
  size_t size() const {
    return by_end_.size();
  }
  bool empty() const {
    return by_end_.empty();
  }

private:
  std::map<std::string, dropped_range, std::less<>> by_end_;
};

} // namespace covey::core::runs
