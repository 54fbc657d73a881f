#include "covey/core/redis/procedures.hpp"

#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/core/redis/merge_commands.hpp"
#include "covey/core/redis/pack_arguments.hpp"
#include "covey/core/redis/value_command.hpp"

namespace covey::core {

procedure procedure_of(const command_spec& spec) {
  procedure result;
  result.name = spec.name;
  result.may_grow = spec.writes && !spec.has(command_flag::never_grows)
                    && (spec.merging == merge_action::refuse
                        || effect_of_command(spec) == edit_effect::adds);
  if (spec.is_value_command())
    result.on_value = [&spec](const command_call& call) {
      return execute_command(spec, call);
    };
  if (spec.runs_on_rows())
    result.on_rows
      = [&spec](database& db, const argument_list& call, std::string& out) {
          on_rows::append_result(spec, db, call, out);
        };
  // The port has further value commands, which are steps of its own commands.
  if (find_value_command(spec.name) == nullptr)
    return result;
  result.on_entries = [&spec](entry_writer& key, const argument_list& call) {
    return merge_commands{key, spec}.run(call);
  };
  result.effect = effect_of_command(spec);
  result.pack = spec.writes ? pack_arguments : nullptr;
  result.is_native = true;
  result.uses_parts = !spec.needs_whole_value();
  return result;
}

const procedure_table& redis_data_procedures() {
  static const auto result = [] {
    procedure_table table;
    for (const auto& spec : value_commands())
      table.add(procedure_of(spec));
    for (const auto& spec : on_rows::linearizable_commands().rows())
      table.add(procedure_of(spec));
    return table;
  }();
  return result;
}

} // namespace covey::core
