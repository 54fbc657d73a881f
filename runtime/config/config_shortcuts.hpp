// Flags that stand for several settings, and --preset among them.

#pragma once

#include "covey/runtime/config/config_schema.hpp"

#include <map>
#include <string>

namespace covey::runtime {

struct implied_settings {
  /// By full name, with values as in flags.
  std::map<std::string, std::string> values;
  /// If it is set, the values do not count.
  std::string error;
  text_list warnings{};
};

/// Several presets give each protocol its own keyspaces, and open the console.
implied_settings preset_settings(const text_list& names);

} // namespace covey::runtime
