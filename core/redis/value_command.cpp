#include "covey/core/redis/value_command.hpp"

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/command_list.hpp"

#include <algorithm>
#include <unordered_map>

namespace covey::core {

const std::vector<value_command>& value_commands() {
  static const auto result = [] {
    std::vector<value_command> all;
    add_string_commands(all);
    add_number_commands(all);
    add_bit_commands(all);
    add_expiry_commands(all);
    add_hash_commands(all);
    add_set_commands(all);
    add_replace_command(all);
    std::sort(all.begin(), all.end(), [](const auto& x, const auto& y) {
      return x.name < y.name;
    });
    return all;
  }();
  return result;
}

const value_command* find_value_command(std::string_view name) {
  static const auto by_name = [] {
    std::unordered_map<std::string_view, const value_command*> result;
    for (const auto& x : value_commands())
      result.emplace(x.name, &x);
    return result;
  }();
  auto i = by_name.find(lower(name));
  return i != by_name.end() ? i->second : nullptr;
}

reply wrong_arity(std::string_view name) {
  return reply::error("ERR wrong number of arguments for '" + lower(name)
                      + "' command");
}

reply execute(const std::vector<std::string>& arguments, value_state& state,
              const command_context& context) {
  const auto* command = find_value_command(arguments.front());
  if (command == nullptr)
    return reply::error("ERR unknown command '" + arguments.front() + "'");
  auto n = static_cast<int>(arguments.size());
  if (command->arity > 0 ? n != command->arity : n < -command->arity)
    return wrong_arity(command->name);
  if (state.value && command->of && kind_of(*state.value) != *command->of) {
    // What is wrong with the arguments comes first, as in Redis.
    value_state none;
    auto answer = command->run({arguments, none, context});
    return answer.is_error() ? answer : reply::error(wrong_kind);
  }
  return command->run({arguments, state, context});
}

bool is_blind(const std::vector<std::string>& arguments) {
  auto name = lower(arguments.front());
  if (name == "setex" || name == "psetex")
    return true;
  if (name != "set")
    return false;
  // What follows one of these is its number.
  for (size_t i = 3; i < arguments.size(); i += 2) {
    auto option = lower(arguments[i]);
    if (option != "ex" && option != "px" && option != "exat"
        && option != "pxat")
      return false;
  }
  return true;
}

} // namespace covey::core
