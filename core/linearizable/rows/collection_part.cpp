#include "covey/core/linearizable/rows/collection_part.hpp"

#include <algorithm>

namespace covey::core {

bool collection_part::add(std::string field, std::string value, bool forced) {
  auto bytes = bytes_ + field.size() + value.size();
  if (!forced && !items_.empty()
      && (items_.size() >= max_items_ || bytes > max_bytes_))
    return false;
  bytes_ = bytes;
  items_.emplace_back(std::move(field), std::move(value));
  return true;
}

collection_items collection_part::sorted_items() const {
  collection_items result{items_.begin(), items_.end()};
  // Comparing pairs would compare each two fields twice.
  auto by_field = [](const auto& x, const auto& y) {
    return x.first < y.first;
  };
  if (!std::is_sorted(result.begin(), result.end(), by_field))
    std::sort(result.begin(), result.end(), by_field);
  return result;
}

} // namespace covey::core
