// How many elements the next page of a large key should have.

#pragma once

#include "covey/core/redis/migration/key_pager.hpp"

#include <algorithm>

namespace covey::core::migration {

/// A source counts elements, not bytes. The size of an element is taken from
/// the whole key or from the last page, whichever has the larger ones.
class page_size {
public:
  static constexpr uint64_t max_bytes = 512 << 10;
  static constexpr uint64_t max_elements = 2000;

  explicit page_size(const key_measure& key)
    : element_bytes_(key.bytes / std::max<uint64_t>(key.length, 1) + 1),
      count_(std::clamp<uint64_t>(max_bytes / element_bytes_, 1, 8)) {}

  uint64_t count() const {
    return count_;
  }
  /// `page` was requested with `count`.
  void note(const reply& page) {
    auto seen = approximate_size(page) / count_;
    count_ = std::clamp<uint64_t>(max_bytes / std::max(element_bytes_, seen), 1,
                                  std::min(max_elements, 4 * count_));
  }

private:
  uint64_t element_bytes_;
  uint64_t count_;
};

} // namespace covey::core::migration
