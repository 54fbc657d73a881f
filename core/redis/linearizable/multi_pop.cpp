#include "covey/core/redis/linearizable/multi_pop.hpp"

#include "covey/core/redis/arguments.hpp"

namespace covey::core::on_rows {

std::vector<std::string_view>
destination_and_counted_keys(const command_line& line) {
  if (line.size() < 3)
    return {};
  std::vector<std::string_view> result{line[1]};
  auto count = to_integer(line[2]).value_or(0);
  for (size_t i = 3; i < line.size() && count > 0; ++i, --count)
    result.emplace_back(line[i]);
  return result;
}

reply parse_multi_pop(const command_line& line, size_t first,
                      std::pair<std::string_view, std::string_view> ends,
                      multi_pop& out) {
  auto keys = to_integer(line[first]).value_or(0);
  if (keys <= 0)
    return reply::error("ERR numkeys should be greater than 0");
  auto end_at = first + 1 + static_cast<size_t>(keys);
  auto end = end_at < line.size() ? lower(line[end_at]) : "";
  if (end != ends.first && end != ends.second)
    return reply::error(syntax_error);
  out.from_front = end == ends.first;
  for (auto i = first + 1; i < end_at; ++i)
    out.keys.emplace_back(line[i]);
  auto options = line.size() - end_at - 1;
  if (options >= 2 && lower(line[end_at + 1]) == "count") {
    auto count = to_integer(line[end_at + 2]).value_or(0);
    if (count <= 0)
      return reply::error("ERR count should be greater than 0");
    out.count = static_cast<uint64_t>(count);
    options -= 2;
  }
  return options == 0 ? reply{} : reply::error(syntax_error);
}

} // namespace covey::core::on_rows
