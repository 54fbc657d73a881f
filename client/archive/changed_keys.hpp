// The keys and elements that the change feed has named since a point.

#pragma once

#include "covey/client/archive/key_changes.hpp"
#include "covey/client/backup/record_scan.hpp"
#include "covey/client/feed/feed_shard.hpp"

namespace covey::client {

/// It may also collect keys that change later than asked for. That is harmless,
/// because a point reads the values from its snapshot.
class changed_keys {
public:
  struct options {
    /// Names the keyspace.
    request_options how;
    slot_rule slots = slot_rule::whole_key;
    uint64_t max_bytes = 0;
    /// Otherwise every changed key counts as replaced.
    bool has_patches = false;
  };

  /// `cursor` is that of the point.
  changed_keys(client& kv, options given, const std::string& cursor);

  /// Reads the feeds up to `ends`, or without any, about up to their present
  /// ends. Throws `tool_error` if the cluster is unavailable.
  void read(const std::vector<feed_shard>& ends);

  /// Why the keys are not known, so that a scan is needed. Empty if they are.
  const std::string& why_unknown() const {
    return why_unknown_;
  }
  std::string cursor() const {
    return feed_cursor_text(shards_);
  }
  key_changes& changes() {
    return changes_;
  }

private:
  void add(const wire::FeedRecord& x);

  client& kv_;
  options given_;
  feed_options feed_;
  std::vector<feed_shard> shards_;
  key_changes changes_;
  std::string why_unknown_;
};

} // namespace covey::client
