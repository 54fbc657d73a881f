// The keys that the change feed has named since a point.

#pragma once

#include "covey/client/backup/record_scan.hpp"
#include "covey/client/feed/feed_shard.hpp"

#include <unordered_set>

namespace covey::client {

/// It may also collect keys that change later than asked for. That is harmless,
/// because a point reads the values from its snapshot.
class changed_keys {
public:
  /// `cursor` is that of the point. `how` names the keyspace.
  changed_keys(client& kv, const request_options& how,
               const std::string& cursor, uint64_t max_bytes);

  /// Reads the feeds up to `ends`, or without any, about up to their present
  /// ends. Throws `backup_error` if the cluster is unavailable.
  void read(const std::vector<feed_shard>& ends);

  /// Why the keys are not known, so that a scan is needed. Empty if they are.
  const std::string& why_unknown() const {
    return why_unknown_;
  }
  size_t size() const {
    return keys_.size();
  }
  /// How many of the keys existed at the point.
  uint64_t existed() const {
    return existed_;
  }
  std::string cursor() const {
    return feed_cursor_text(shards_);
  }
  /// Removes the keys, and returns their places in order.
  std::vector<std::string> take_places(slot_rule slots);

private:
  void add(wire::FeedRecord& x);

  client& kv_;
  feed_options options_;
  std::vector<feed_shard> shards_;
  uint64_t max_bytes_;
  uint64_t bytes_ = 0;
  std::unordered_set<std::string> keys_;
  uint64_t existed_ = 0;
  std::string why_unknown_;
};

} // namespace covey::client
