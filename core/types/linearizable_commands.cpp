#include "covey/core/types/linearizable_commands.hpp"

#include "covey/core/types/row_commands.hpp"

namespace covey::core {

const command_table& on_rows::linearizable_commands() {
  static const auto result = [] {
    std::vector<command_spec> all;
    lists::add_list_commands(all);
    lists::add_list_pops(all);
    return command_table{std::move(all)};
  }();
  return result;
}

} // namespace covey::core
