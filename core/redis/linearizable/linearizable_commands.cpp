#include "covey/core/redis/linearizable/linearizable_commands.hpp"

#include "covey/core/redis/linearizable/catalog_commands.hpp"
#include "covey/core/redis/linearizable/row_commands.hpp"

namespace covey::core {

const command_table& on_rows::linearizable_commands() {
  static const auto result = [] {
    std::vector<command_spec> all;
    lists::add_list_commands(all);
    lists::add_list_pops(all);
    sorted_sets::add_member_commands(all);
    sorted_sets::add_range_commands(all);
    sorted_sets::add_pop_commands(all);
    sorted_sets::add_combining_commands(all);
    geo::add_position_commands(all);
    geo::add_search_commands(all);
    streams::add_stream_commands(all);
    expiring_fields::add_field_expiry_commands(all);
    function_store::add_catalog_commands(all);
    sorting::add_sort_commands(all);
    two_keys::add_two_key_commands(all);
    spanning::add_spanning_commands(all);
    sketches::add_hyperloglog_commands(all);
    return command_table{std::move(all)};
  }();
  return result;
}

} // namespace covey::core
