#include "covey/core/redis/migration/database_mapping.hpp"

#include "covey/core/base/text.hpp"

#include <algorithm>

namespace covey::core::migration {

namespace {

constexpr const char* skipped_mark = "(skipped)";
constexpr const char* with_default_names = "N=dbN";
constexpr const char* without_default_names = "N=(none)";

} // namespace

std::string database_mapping::keyspace_of(uint64_t database) const {
  if (auto i = named.find(database); i != named.end())
    return i->second;
  auto name = "db" + std::to_string(database);
  auto is_taken = std::any_of(named.begin(), named.end(), [&](const auto& x) {
    return x.second == name;
  });
  return has_default_names && !is_taken && skipped.count(database) == 0
           ? name
           : std::string{};
}

std::string encode_mapping(const database_mapping& x) {
  auto all = x.named;
  for (auto database : x.skipped)
    all[database] = skipped_mark;
  std::string result;
  for (const auto& [database, name] : all)
    result += std::to_string(database) + '=' + name + ',';
  return result
         + (x.has_default_names ? with_default_names : without_default_names);
}

std::optional<database_mapping> decode_mapping(std::string_view text) {
  database_mapping result;
  while (text != with_default_names && text != without_default_names) {
    auto end = text.find(',');
    auto sign = text.find('=');
    auto database = to_integer(text.substr(0, sign)).value_or(-1);
    if (end == std::string_view::npos || sign > end || database < 0)
      return std::nullopt;
    if (auto name = text.substr(sign + 1, end - sign - 1); name == skipped_mark)
      result.skipped.insert(static_cast<uint64_t>(database));
    else
      result.named[static_cast<uint64_t>(database)] = name;
    text.remove_prefix(end + 1);
  }
  result.has_default_names = text == with_default_names;
  return result;
}

} // namespace covey::core::migration
