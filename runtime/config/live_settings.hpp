// Combines a node's own configuration with the settings of its cluster.

#pragma once

#include "covey/messages/client.pb.h"
#include "covey/runtime/config/config_schema.hpp"

#include <mutex>

namespace covey::runtime {

/// A value from the node's file, environment or flags takes precedence over the
/// cluster's. Thread-safe.
class live_settings {
public:
  /// `on_change` gets the configuration that is in effect from then on.
  live_settings(node_config own,
                std::function<void(const node_config&)> on_change);

  /// Returns why a value is unusable on this node, or nothing. An empty value
  /// only needs the name of a live setting.
  std::string check(const core::cluster_settings& values) const;
  /// Logs the changes, and skips unusable values with a warning.
  void adopt(const core::cluster_settings& values);
  /// Adds each setting with its value and source, except those of keyspaces.
  void list(wire::StatusReply& out) const;

private:
  const node_config own_;
  const std::function<void(const node_config&)> on_change_;
  mutable std::mutex mutex_;
  core::cluster_settings adopted_;
  config_draft current_;
};

} // namespace covey::runtime
