#include "covey/core/redis/combination.hpp"

#include "covey/core/redis/arguments.hpp"

#include <algorithm>
#include <cstring>
#include <functional>
#include <iterator>

namespace covey::core {

namespace {

/// Combines the bytes that both strings have into `out`, a word at a time.
template <class F>
void combine_bytes(std::string& out, std::string_view other, F f) {
  auto* bytes = out.data();
  auto combine = [&](size_t offset, size_t count) {
    uint64_t x = 0;
    uint64_t y = 0;
    std::memcpy(&x, bytes + offset, count);
    std::memcpy(&y, other.data() + offset, count);
    x = f(x, y);
    std::memcpy(bytes + offset, &x, count);
  };
  auto size = std::min(out.size(), other.size());
  auto rest = size % sizeof(uint64_t);
  for (size_t offset = 0; offset < size - rest; offset += sizeof(uint64_t))
    combine(offset, sizeof(uint64_t));
  if (rest != 0)
    combine(size - rest, rest);
}

} // namespace

collection_items combined(set_operation how,
                          const std::vector<collection_items>& sets) {
  if (sets.empty())
    return {};
  // The work is proportional to the sizes of the sets, whatever their number.
  if (how == set_operation::intersection) {
    auto result = sets.front();
    for (size_t i = 1; i < sets.size(); ++i) {
      collection_items next;
      std::set_intersection(result.begin(), result.end(), sets[i].begin(),
                            sets[i].end(), std::back_inserter(next));
      result = std::move(next);
    }
    return result;
  }
  auto unites = how == set_operation::union_of;
  collection_items all;
  for (size_t i = unites ? 0 : 1; i < sets.size(); ++i)
    all.insert(all.end(), sets[i].begin(), sets[i].end());
  std::sort(all.begin(), all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  if (unites)
    return all;
  collection_items rest;
  std::set_difference(sets.front().begin(), sets.front().end(), all.begin(),
                      all.end(), std::back_inserter(rest));
  return rest;
}

std::string combined(bit_operation how,
                     const std::vector<std::string_view>& values) {
  if (values.empty())
    return {};
  std::string result{values.front()};
  if (how == bit_operation::not_of) {
    combine_bytes(result, values.front(), [](uint64_t x, uint64_t) {
      return ~x;
    });
    return result;
  }
  // A short value is padded with zeros, but only its own bytes are visited.
  auto longest = result.size();
  for (size_t i = 1; i < values.size(); ++i) {
    auto other = values[i];
    longest = std::max(longest, other.size());
    result.resize(how == bit_operation::and_of
                    ? std::min(result.size(), other.size())
                    : longest);
    if (how == bit_operation::and_of)
      combine_bytes(result, other, std::bit_and<>{});
    else if (how == bit_operation::or_of)
      combine_bytes(result, other, std::bit_or<>{});
    else
      combine_bytes(result, other, std::bit_xor<>{});
  }
  result.resize(longest);
  return result;
}

reply parse_bitop(const command_line& arguments, bit_operation& how) {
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

reply parse_sintercard(const command_line& arguments, sintercard_options& out) {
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
