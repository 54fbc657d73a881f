#include "covey/actors/redis/redis_procedures.hpp"

#include "covey/actors/redis/base/redis_request.hpp"
#include "covey/actors/redis/commands/redis_commands.hpp"
#include "covey/actors/redis/commands/script_runner.hpp"

namespace covey::redis {

void register_procedures(core::procedure_table& table) {
  for (const auto& spec : redis_commands().rows()) {
    auto x = redis_commands().procedure_for(spec);
    if (spec.has(flag::script) && !spec.has(flag::by_hash))
      x.on_value = [&spec](const core::command_call& call) {
        return run_script(spec, call);
      };
    if (x.on_value || x.on_rows)
      table.add(std::move(x));
  }
}

} // namespace covey::redis
