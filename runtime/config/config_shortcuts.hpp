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
  /// As in `node_config`.
  bool is_missing_from_join = false;
};

/// Several presets give each protocol its own keyspaces, and open the console.
implied_settings preset_settings(const text_list& names);

/// Whether no setting names other members.
bool is_single_node(const node_config& config);

/// Sets `redis.cluster-port` unless a setting does, and decides who is sent
/// there. Call it once all settings are read.
void derive_cluster_port(const text_list& presets, node_config& config);

} // namespace covey::runtime
