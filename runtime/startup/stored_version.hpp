// The cluster version in a data directory (docs/internals/design/upgrades.md).

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/runtime/config/config.hpp"
#include "covey/storage/failure.hpp"

namespace covey::runtime {

struct stored_version {
  /// As `version_signals::current`.
  uint32_t current = 0;
  /// The node does not know yet whether its whole cluster is new.
  bool is_new = false;
};

/// Reads the state of a data directory that this process has opened with the
/// boot generation `run`. `previous_run` is 0 at the first start. Returns
/// nothing and sets `error` on failure.
std::optional<stored_version> load_version(const std::string& directory,
                                           uint64_t previous_run, uint64_t run,
                                           storage::failure& error);

/// Gives `node` its cluster version, and the hook that stores a later one.
/// `config` must outlive the node's actors.
void attach_version(node_context& node, const node_config& config,
                    const stored_version& stored);

} // namespace covey::runtime
