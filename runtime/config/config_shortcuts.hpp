// The flags that stand for several settings: --preset, --certs and --join.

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
};

/// Several presets give each protocol its own keyspaces, and open the console.
implied_settings preset_settings(const text_list& names);

/// Finds out which of the nodes this is, which may resolve their host names.
/// `draft` has all other sources. `certs` or `join` may be empty.
implied_settings machine_settings(const config_draft& draft,
                                  const std::string& certs,
                                  const text_list& join);

} // namespace covey::runtime
