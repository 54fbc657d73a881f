// Events that actors report to the runtime, which records them on disk.

#pragma once

#include "covey/actors/node/audit_entry.hpp"
#include "covey/core/base/uuid.hpp"
#include "covey/core/cluster/changes/limit_change.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace covey {

/// Any hook may be empty.
struct node_hooks {
  /// One peer reports that the disk has lost data.
  std::function<void(const std::string& why)> on_disk_doubted;
  /// A majority reports it, so the local data is to be replaced.
  std::function<void(const std::string& why)> on_disk_lost;
  /// The lost data has been repaired.
  std::function<void()> on_disk_whole;
  /// The members have confirmed that a copied data directory is current.
  std::function<void()> on_copy_confirmed;
  /// A peer has a newer boot generation.
  std::function<void(const core::uuid& peer, uint64_t run)> on_run_met;
  /// Called periodically with the number of a peer's durable commits.
  std::function<void(const core::uuid& peer, uint64_t run, uint64_t written)>
    on_written_met;
  /// Records the cluster version, and that the data directory
  /// is no longer new. Returns whether both are on disk.
  std::function<bool(uint32_t version)> store_version;
  /// This node has adopted an epoch that removes it.
  std::function<void()> on_removed;
  /// Called with the settings of each epoch, before the actors get its view.
  std::function<void(const std::map<std::string, std::string>&)> on_settings;
  /// Return the limits of this node's configuration that the cluster has yet to
  /// store: those above their defaults, and those below.
  std::function<core::store_limits()> raised_limits;
  std::function<core::lowered_limits()> lowered_limits;
  /// Set if there is an audit log.
  std::function<void(const audit_entry&)> on_audit;
};

} // namespace covey
