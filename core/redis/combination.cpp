#include "covey/core/redis/combination.hpp"

#include "covey/core/redis/arguments.hpp"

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

reply parse_bitop(const std::vector<std::string>& arguments,
                  bit_operation& how) {
  auto name = lower(arguments[1]);
  how = name == "and"   ? bit_operation::and_of
        : name == "or"  ? bit_operation::or_of
        : name == "xor" ? bit_operation::xor_of
                        : bit_operation::not_of;
  if (how != bit_operation::not_of || (name == "not" && arguments.size() == 4))
    return {};
  return reply::error(
    name == "not" ? "ERR BITOP NOT must be called with a single source key."
                  : syntax_error);
}

reply parse_sintercard(const std::vector<std::string>& arguments,
                       sintercard_options& out) {
  auto keys = to_integer(arguments[1]).value_or(0);
  if (keys < 1)
    return reply::error("ERR numkeys should be greater than 0");
  out.keys = static_cast<size_t>(keys);
  if (out.keys > arguments.size() - 2)
    return reply::error(
      "ERR Number of keys can't be greater than number of args");
  auto rest = 2 + out.keys;
  if (rest == arguments.size())
    return {};
  if (arguments.size() - rest != 2 || lower(arguments[rest]) != "limit")
    return reply::error(syntax_error);
  auto limit = to_integer(arguments[rest + 1]).value_or(-1);
  if (limit < 0)
    return reply::error("ERR LIMIT can't be negative");
  out.limit = limit > 0 ? limit : INT64_MAX;
  return {};
}

} // namespace covey::core
