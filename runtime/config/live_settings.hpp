// Combines a node's own configuration with the settings of its cluster.

#pragma once

#include "covey/core/cluster/changes/limit_change.hpp"
#include "covey/messages/client.pb.h"
#include "covey/runtime/config/config_schema.hpp"

#include <mutex>

namespace covey::runtime {

/// A value from the node's file, environment or flags takes precedence over the
/// cluster's, except in what the node applies as a leader or a replica
/// (cluster_limits.hpp). Thread-safe.
class live_settings {
public:
  /// Gets the configuration that is in effect from then on, and the limits of
  /// the cluster.
  using listener
    = std::function<void(const node_config&, const limits_section&)>;

  live_settings(node_config own, listener on_change);

  /// Returns why a value is unusable on this node, or nothing. An empty value
  /// only needs the name of a live setting.
  std::string check(const core::cluster_settings& values) const;
  /// Logs the changes, and skips unusable values with a warning.
  void adopt(const core::cluster_settings& values);
  /// The node's limits above their defaults that the cluster lacks. A written
  /// limit also raises the cluster's, but only once, so that an operator can
  /// lower it again.
  core::store_limits raised_limits() const;
  core::lowered_limits lowered_limits() const;
  /// Adds each setting with its value and source, except those of keyspaces.
  void list(wire::StatusReply& out) const;

private:
  /// Returns why the node's own ports and settings do not follow the value.
  std::string take_own(config_draft& draft, const std::string& name,
                       const std::string& value) const;

  const node_config own_;
  const listener on_change_;
  mutable std::mutex mutex_;
  core::cluster_settings adopted_;
  config_draft current_;
  core::store_limits raised_;
  core::lowered_limits lowered_;
};

} // namespace covey::runtime
