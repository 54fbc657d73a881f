#include "covey/core/redis/combination.hpp"

#include <algorithm>
#include <iterator>

namespace covey::core {

collection_items combined(set_operation how,
                          const std::vector<collection_items>& sets) {
  if (sets.empty())
    return {};
  auto result = sets.front();
  for (size_t i = 1; i < sets.size(); ++i) {
    const auto& other = sets[i];
    collection_items next;
    auto out = std::back_inserter(next);
    if (how == set_operation::intersection)
      std::set_intersection(result.begin(), result.end(), other.begin(),
                            other.end(), out);
    else if (how == set_operation::union_of)
      std::set_union(result.begin(), result.end(), other.begin(), other.end(),
                     out);
    else
      std::set_difference(result.begin(), result.end(), other.begin(),
                          other.end(), out);
    result = std::move(next);
  }
  return result;
}

std::string combined(bit_operation how,
                     const std::vector<std::string_view>& values) {
  if (values.empty())
    return {};
  std::string result{values.front()};
  if (how == bit_operation::not_of) {
    for (auto& c : result)
      c = static_cast<char>(~c);
    return result;
  }
  for (size_t i = 1; i < values.size(); ++i) {
    auto other = values[i];
    result.resize(std::max(result.size(), other.size()));
    for (size_t at = 0; at < result.size(); ++at) {
      auto x = at < other.size() ? other[at] : '\0';
      auto& c = result[at];
      c = static_cast<char>(how == bit_operation::and_of  ? c & x
                            : how == bit_operation::or_of ? c | x
                                                          : c ^ x);
    }
  }
  return result;
}

} // namespace covey::core
