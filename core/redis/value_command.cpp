#include "covey/core/redis/value_command.hpp"

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/command_list.hpp"

namespace covey::core {

namespace {

const command_table& value_rows() {
  static const auto result = [] {
    std::vector<value_command> all;
    add_string_commands(all);
    add_number_commands(all);
    add_bit_commands(all);
    add_expiry_commands(all);
    add_hash_commands(all);
    add_set_commands(all);
    add_replace_command(all);
    return command_table{std::move(all)};
  }();
  return result;
}

} // namespace

const std::vector<value_command>& value_commands() {
  return value_rows().rows();
}

const value_command* find_value_command(std::string_view name) {
  return value_rows().find(name);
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
  return execute_command(*command, {arguments, state, context});
}

reply execute_command(const command_spec& command, const command_call& call) {
  auto count = call.arguments.size();
  if (!command.accepts_count(count)
      || (command.has(command_flag::per_key) && count != 2))
    return wrong_arity(command.name);
  if (call.state.value && command.of && call.state.kind() != *command.of) {
    // What is wrong with the arguments comes first, as in Redis.
    value_state none;
    auto answer = command.run({call.arguments, none, call.context});
    return answer.is_error() ? answer : reply::error(wrong_kind);
  }
  return command.run(call);
}

} // namespace covey::core
