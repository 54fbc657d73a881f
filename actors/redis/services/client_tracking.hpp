// CLIENT TRACKING for the clients of one worker.

#pragma once

#include "covey/actors/redis/base/redis_request.hpp"
#include "covey/actors/redis/services/tracking_redirects.hpp"
#include "covey/core/linearizable/rows/key_change.hpp"
#include "covey/core/redis/pubsub/tracking_table.hpp"

#include <deque>

namespace covey::redis {

struct tracking_options {
  /// Its client is 0 if the tracking client itself gets the invalidations.
  tracking_target redirect;
  bool is_broadcast = false;
  bool opts_in = false;
  bool opts_out = false;
  bool skips_own_writes = false;
  std::set<std::string> prefixes;
};

/// A read and the invalidation of its key take different paths from the leader.
/// A key is therefore tracked before it is read, and an invalidation waits for
/// the replies of the reads that have started before it.
class client_tracking {
public:
  struct invalidation {
    /// It waits for the replies of the commands before this one.
    uint64_t awaited_end = 0;
    /// Empty: all keys.
    std::vector<std::string> keys;
  };
  struct tracker {
    tracking_options options;
    /// CLIENT CACHING has preceded the next command or transaction.
    bool has_exception = false;
    /// The client has read a key since its cache was last emptied.
    bool has_keys = false;
    /// The number of the last tracked read, plus 1.
    uint64_t reads_end = 0;
    std::deque<invalidation> waiting{};
    size_t waiting_keys = 0;
    /// Tracking a read that blocks would delay all other invalidations, so its
    /// keys are invalidated right after its reply.
    std::deque<invalidation> blocking_reads{};
  };

  client_tracking(redis_host& host, client_directory& links,
                  tracking_redirects& redirects);

  bool empty() const {
    return clients_.empty();
  }
  /// Null unless the client is tracking.
  tracker* find(uint64_t client);
  /// Keeps the client's earlier prefixes. Returns false if there are too many.
  bool start(uint64_t client, tracking_options options);
  void stop(uint64_t client);

  /// The client is about to run `request` as its command with that number.
  /// `queued` has the commands of its open transaction.
  void note_command(const redis_client& client, const redis_request& request,
                    const std::vector<redis_request>& queued, uint64_t number);
  /// Sends the client's invalidations whose reads have been answered.
  void release(uint64_t client);
  void invalidate(uint32_t keyspace,
                  const std::vector<core::key_change>& changes);

private:
  void note_keys(const redis_client& client, const redis_request& request,
                 size_t database, uint64_t number);
  /// Adds the clients of the keys that make room to `affected`.
  void track(uint64_t client, std::string_view key,
             std::set<uint64_t>& affected);
  /// No key: all keys.
  void mark_stale(uint64_t client, std::optional<std::string_view> key);

  redis_host& host_;
  client_directory& links_;
  tracking_redirects& redirects_;
  core::tracking_table table_;
  std::unordered_map<uint64_t, tracker> clients_;
};

} // namespace covey::redis
