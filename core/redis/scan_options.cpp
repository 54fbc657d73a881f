#include "covey/core/redis/scan_options.hpp"

#include "covey/core/redis/arguments.hpp"

namespace covey::core {

reply key_scan_options::parse(const command_line& line) {
  auto first = to_integer(line[1]);
  if (!first)
    return reply::error("ERR invalid cursor");
  cursor = *first;
  for (size_t i = 2; i < line.size(); i += 2) {
    auto option = lower(line[i]);
    auto known = option == "match" || option == "count" || option == "type";
    if (!known || i + 1 == line.size())
      return reply::error(syntax_error);
    if (option == "match")
      pattern = line[i + 1];
    else if (option == "type")
      type = lower(line[i + 1]);
    else if (auto n = to_integer(line[i + 1]); n && *n > 0)
      count = static_cast<size_t>(*n);
    else
      return reply::error(n ? syntax_error : not_an_integer);
  }
  return {};
}

} // namespace covey::core
