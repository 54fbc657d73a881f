// Finds a keyspace in a node's status, and tests its policy.

#pragma once

#include "covey/messages/client.pb.h"

#include <string>

namespace covey::client {

inline bool is_linearizable(const wire::KeyspaceStatus& x) {
  return x.policy() == "linearizable";
}

inline bool is_mergeable(const wire::KeyspaceStatus& x) {
  return x.policy() == "mergeable";
}

inline bool is_cache(const wire::KeyspaceStatus& x) {
  return x.policy() == "cache";
}

/// Null if the cluster has no such keyspace.
inline const wire::KeyspaceStatus*
find_keyspace(const wire::StatusReply& status, const std::string& name) {
  for (const auto& x : status.keyspaces())
    if (x.name() == name)
      return &x;
  return nullptr;
}

} // namespace covey::client
