// The settings that --certs and --join stand for.

#pragma once

#include "covey/runtime/config/config_shortcuts.hpp"

#include <string>

namespace covey::runtime {

/// Of a node that has no configuration file.
inline constexpr const char* default_data_directory = "./covey-data";

/// Finds out which of the nodes this is, which may resolve their host names.
/// `draft` has all other sources. `certs` or `join` may be empty.
///
/// If the data directory knows a cluster, then `join` and the file `nodes` in
/// `certs` are only hints: whatever is wrong with them gives a warning.
implied_settings machine_settings(const config_draft& draft,
                                  const std::string& certs,
                                  const text_list& join);

} // namespace covey::runtime
