// The cluster version in a data directory (docs/internals/design/upgrades.md).

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/runtime/config/config.hpp"
#include "covey/runtime/startup/settling.hpp"
#include "covey/storage/failure.hpp"

namespace covey::runtime {

struct stored_version {
  /// As `version_signals::current`.
  uint32_t current = 0;
  /// The node does not know yet whether its whole cluster is new.
  bool is_new = false;
};

/// Fails if the directory has data of a cluster whose version is below that of
/// release 0.6.0, unless `config.migrate` is set. Changes nothing, and leaves
/// unreadable files for the later steps of the start to report.
storage::failure check_version(const node_config& config);

/// With `config.migrate`, gives such data the version of release 0.6.0. That
/// cannot be undone, so it fails instead if a member still runs with an older
/// version, or if the node's settings or free space would not let it start.
/// Call it after `settle`.
next_step migrate_version(const node_config& config, storage::failure& error);

/// Call it before the store is opened or rewritten. It fails as `check_version`
/// does, and keeps a new directory new until `note_run`. Returns nothing and
/// sets `error` on failure.
std::optional<stored_version> load_version(const node_config& config,
                                           storage::failure& error);

/// Call it once the store is open with the boot generation `run`.
void note_run(const std::string& directory, const stored_version& stored,
              uint64_t run);

/// Gives `node` its cluster version, and the hook that stores a later one.
/// `config` must outlive the node's actors.
void attach_version(node_context& node, const node_config& config,
                    const stored_version& stored);

} // namespace covey::runtime
