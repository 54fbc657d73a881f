// The lines of INFO that describe the process.

#pragma once

#include "covey/actors/node/node_context.hpp"

#include <map>
#include <string>

namespace covey::runtime {

/// By section.
std::map<std::string, std::string>
process_figures(const node_context& node, uint64_t uptime_s,
                std::optional<uint64_t> used_bytes);

} // namespace covey::runtime
