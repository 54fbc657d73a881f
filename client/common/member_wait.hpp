// Waits until every member of a cluster reports a condition.

#pragma once

#include "covey/client/common/cluster_options.hpp"

#include <chrono>
#include <functional>
#include <vector>

namespace covey::client {

/// The functions throw a `tool_error` if a member does not respond within
/// `patience`, or the command is interrupted.
class member_wait {
public:
  using member_test = std::function<bool(const wire::StatusReply&)>;

  member_wait(const wire::StatusReply& status, const cluster_options& access,
              std::chrono::milliseconds patience);

  /// Until each member has passed the test once.
  void until(const member_test& test) const;
  /// Until the replicas of a read-only keyspace have every acknowledged write.
  /// In a leaderless keyspace, a hint can be the only copy of one.
  void until_settled(const wire::KeyspaceStatus& keyspace) const;

private:
  std::vector<node_address> members_;
  const cluster_options& access_;
  std::chrono::milliseconds patience_;
};

} // namespace covey::client
