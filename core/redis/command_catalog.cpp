#include "covey/core/redis/command_catalog.hpp"

#include "covey/core/redis/procedures.hpp"

namespace covey::core {

command_catalog::command_catalog(std::vector<command_spec> specs)
  : command_table(std::move(specs)),
    unknown_("", -1, command_flag::hidden,
             static_cast<command_spec::port_function*>(nullptr)) {
  procedures_.reserve(rows().size());
  for (const auto& x : rows())
    procedures_.push_back(procedure_of(x));
}

} // namespace covey::core
