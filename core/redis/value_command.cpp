#include "covey/core/redis/value_command.hpp"

#include "covey/core/redis/arguments.hpp"
#include "covey/core/redis/command_list.hpp"
#include "covey/core/redis/pack_arguments.hpp"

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

reply run_on_packed_string(const command_spec& command,
                           const command_call& call) {
  auto& state = call.state;
  if (state.value)
    state.value = unpack_string(std::move(*state.value));
  state.is_string = true;
  auto result = command.run(call);
  state.is_string = false;
  if (state.value)
    state.value = pack_string(std::move(*state.value));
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
  if (command.of != value_kind::string || call.state.is_string)
    return command.run(call);
  return run_on_packed_string(command, call);
}

void pack_arguments(std::vector<std::string>& line) {
  const auto* spec = find_value_command(line.front());
  if (spec == nullptr || spec->value_index == 0)
    return;
  // Options are left as they are, but the operand of IFEQ is packed too.
  for (auto i = spec->value_index; i < line.size(); ++i)
    line[i] = pack_string(std::move(line[i]));
}

} // namespace covey::core
