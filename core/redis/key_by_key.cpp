#include "covey/core/redis/key_by_key.hpp"

namespace covey::core {

std::vector<std::vector<std::string>>
lines_by_key(const command_spec& spec, std::vector<std::string> line) {
  auto has_values = spec.sets_pairs();
  if (has_values && line.size() % 2 == 0)
    return {{line[0], line[1], {}, {}}};
  std::vector<std::vector<std::string>> result;
  for (size_t i = 1; i < line.size(); ++i) {
    auto& own = result.emplace_back();
    own.emplace_back(has_values ? "mset" : spec.name);
    own.push_back(std::move(line[i]));
    if (has_values)
      own.push_back(std::move(line[++i]));
  }
  return result;
}

reply join_replies(const command_spec& spec, reply* first, size_t count) {
  auto result = spec.has(command_flag::array_reply)         ? reply::array()
                : spec.has(command_flag::needs_absent_keys) ? reply::integer(1)
                : spec.sets_pairs()                         ? reply::ok()
                                                            : reply::integer(0);
  for (auto* x = first; x != first + count; ++x) {
    if (x->is_error())
      return std::move(*x);
    result.number += spec.has(command_flag::per_key) ? x->number : 0;
    for (auto& item : x->items)
      result.items.push_back(std::move(item));
  }
  return result;
}

} // namespace covey::core
