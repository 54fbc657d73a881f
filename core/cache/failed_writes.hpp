// The failed writes of which the owners of their keys must still be told.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace covey::core {

/// Applications ignore errors of a cache, so a write that fails must at least
/// remove the value that it would have replaced.
class failed_writes {
public:
  struct write {
    uint32_t keyspace = 0;
    uint16_t slot = 0;
    /// Empty: any key of the keyspace.
    std::string key{};
    /// From `invalidation_of`.
    std::string request{};
  };

  static constexpr size_t max_bytes = 8 << 20;

  /// Beyond `max_bytes`, it remembers only the keyspace.
  void add(member_index owner, write x);
  /// Removes up to `count` writes.
  std::vector<write> take(member_index owner, size_t count);
  std::vector<member_index> owners() const;

private:
  struct backlog {
    std::deque<write> writes;
    std::set<uint32_t> keyspaces;
  };

  std::map<member_index, backlog> owners_;
  size_t bytes_ = 0;
};

} // namespace covey::core
