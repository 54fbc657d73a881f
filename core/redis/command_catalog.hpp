// The commands of a Redis port, with their rules and procedures.

#pragma once

#include "covey/core/redis/command_rules.hpp"
#include "covey/core/values/procedure_table.hpp"

namespace covey::core {

/// The version whose commands these are: clients refuse older ones.
inline constexpr const char* redis_version = "7.2.11";

class command_catalog : public command_table {
public:
  explicit command_catalog(std::vector<command_spec> specs);

  /// An unknown name gets a hidden row that has no name and no function.
  const command_spec& row_of(std::string_view name) const {
    const auto* found = find(name);
    return found != nullptr ? *found : unknown_;
  }
  /// `spec` is one of the rows.
  const procedure& procedure_for(const command_spec& spec) const {
    return procedures_[static_cast<size_t>(&spec - rows().data())];
  }
  const command_rules& rules() const {
    return rules_;
  }

private:
  command_spec unknown_;
  command_rules rules_{*this};
  std::vector<procedure> procedures_;
};

} // namespace covey::core
