// The settings that follow a node's memory limit, and what it says about them.

#pragma once

#include "covey/runtime/config/config.hpp"

#include <set>
#include <string>

namespace covey::runtime {

/// Physical memory.
uint64_t machine_memory_mb();

/// The limit of the process's control groups, but no more than the machine has.
/// 0 if there is none.
uint64_t detected_memory_mb();

/// Sets the memory settings that are not in `given`, the full names of all
/// explicit settings. limits.memory-mb overrides `detected_mb`.
void derive_memory(node_config& config, const std::set<std::string>& given,
                   uint64_t detected_mb, uint64_t machine_mb);

/// Derives them again for the actual shards and for the cache keyspaces of
/// `epoch`. The store is open by then, so its cache keeps its size.
void settle_memory(node_config& config, const core::epoch& epoch);

/// The limit and the budgets. Empty if there is no limit.
std::string memory_summary(const node_config& config);

/// Advice for budgets that do not fit the limit. Empty if they do.
std::string memory_warning(const node_config& config);

} // namespace covey::runtime
