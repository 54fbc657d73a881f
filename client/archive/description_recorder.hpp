// Keeps the archive's description of the cluster current.

#pragma once

#include "covey/client/archive/archive_context.hpp"

#include <optional>

namespace covey::client {

/// One thread uses it. Failures throw `tool_error`.
class description_recorder {
public:
  explicit description_recorder(archive_context& context) : context_(context) {}

  /// Reads the newest description at the start, after a failure, and from time
  /// to time. Throws if the location belongs to another cluster.
  void load();
  /// Adds a description if the stored one is outdated, missing or damaged, and
  /// always for `covey backup`.
  /// `has_point` tells whether a keyspace has one.
  void record(const wire::StatusReply& status, bool is_secondary,
              const std::function<bool(const std::string&)>& has_point);

  const backup_manifest& newest() const {
    return newest_;
  }

private:
  using clock = std::chrono::steady_clock;

  archive_context& context_;
  const backup_arguments& opts_ = context_.opts;
  point_series series_{context_.location, {}};
  backup_manifest newest_;
  /// The next description is written even if nothing has changed.
  bool is_lost_ = false;
  /// The number of the cluster's epoch when `newest_` was last known to be
  /// current. Nothing at the start and after a failure.
  std::optional<uint64_t> described_epoch_;
  clock::time_point loaded_{};
};

} // namespace covey::client
