#include "covey/core/redis/command_spec.hpp"

#include "covey/core/redis/arguments.hpp"

#include <cstdlib>

namespace covey::core {

std::vector<std::string_view>
command_spec::keys_in(const command_line& arguments) const {
  if (find_keys != nullptr)
    return find_keys(arguments);
  std::vector<std::string_view> result;
  if (keys.first < 0) {
    auto first = static_cast<size_t>(-keys.first);
    auto count = arguments.size() > first
                   ? to_integer(arguments[first - 1]).value_or(0)
                   : 0;
    for (auto i = first; i < arguments.size() && count > 0; ++i, --count)
      result.emplace_back(arguments[i]);
  } else {
    for_each_key(arguments, [&result](std::string_view key) {
      result.push_back(key);
    });
  }
  return result;
}

bool command_spec::is_blind_write(const command_line& arguments) const {
  if (!has(command_flag::overwrite))
    return false;
  // Each expiry option is followed by its number.
  for (auto i = static_cast<size_t>(std::abs(arity)); i < arguments.size();
       i += 2) {
    auto option = lower(arguments[i]);
    if (option != "ex" && option != "px" && option != "exat"
        && option != "pxat")
      return false;
  }
  return true;
}

} // namespace covey::core
