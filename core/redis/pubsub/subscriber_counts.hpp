// The numbers of subscribers, for the reply of PUBLISH.

#pragma once

#include "covey/core/redis/pubsub/pattern_index.hpp"
#include "covey/core/redis/pubsub/subscription_quota.hpp"

#include <map>
#include <string>

namespace covey::core {

/// Names the subscribers of a channel or pattern who receive the messages of
/// one keyspace, or with `keyspace` 0 those of all. A channel appears as its
/// hash. The result travels (docs/internals/format/messages.md).
std::string subscriber_group(channel_kind kind, std::string_view name,
                             uint32_t keyspace);

class subscriber_counts {
public:
  subscriber_counts() = default;
  subscriber_counts(const subscriber_counts&) = delete;
  subscriber_counts& operator=(const subscriber_counts&) = delete;

  /// Ignores a malformed group.
  void add(std::string_view group, int64_t change);
  /// How many deliveries a message has.
  int64_t count(uint32_t keyspace, std::string_view channel,
                bool is_sharded) const;
  /// The same without the subscribers of patterns.
  int64_t count_subscribers(uint32_t keyspace, std::string_view channel,
                            bool is_sharded) const;
  bool empty() const {
    return groups_.empty();
  }

private:
  /// Of the groups that begin with `name`, and may read the keyspace.
  int64_t count_readers(std::string name, uint32_t keyspace) const;

  std::map<std::string, int64_t, std::less<>> groups_;
  /// The number of groups that have each pattern.
  std::map<std::string, size_t, std::less<>> patterns_;
  pattern_index index_;
};

} // namespace covey::core
