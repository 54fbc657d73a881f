// Reads the change feeds of several partitions at the same time.

#pragma once

#include "covey/client/feed/feed_shard.hpp"

#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>

namespace covey::client {

/// Each partition has at most one request in flight: a read, or a wait once a
/// read has found nothing. Its position advances only when the batch is taken,
/// so a slow caller bounds the memory, and the positions never skip a record.
/// A partition that a split has added is read only once its source's feed has
/// reported the split, which keeps the records of each key in order.
class feed_follower {
public:
  /// `ends` has the newest position of each partition by its first slot, at
  /// which a reader stops that does not follow. `key_slot` is that of the
  /// options' key. `kv` and `options` outlive this object.
  feed_follower(client& kv, const feed_options& options,
                const std::vector<feed_shard>& shards,
                std::map<uint32_t, key_version> ends, uint32_t key_slot);

  /// Returns an empty batch if none arrives soon.
  feed_batch next();
  bool is_done() const {
    return finished_ == shards_.size();
  }
  const std::vector<feed_shard>& shards() const {
    return shards_;
  }

private:
  using time_point = feed_retries::time_point;

  struct progress {
    /// The next request, or the one in flight, is a wait.
    bool waits = false;
    /// The last batch that had records was partial.
    bool is_partial = false;
    time_point sent{};
    feed_retries retries{};
  };
  /// Shared with the callbacks, which may run after this object is gone.
  struct inbox {
    std::mutex mutex;
    std::condition_variable filled;
    std::deque<std::pair<size_t, wire::ScanReply>> replies;
  };

  /// Returns when it should be called again at the latest.
  time_point send_requests(time_point until);
  void send(size_t shard);
  void add(const feed_shard& x);
  /// Continues the shard's slots from `slot` on in another partition. Returns
  /// false if the shard has become that one, because it has the reader's key.
  bool divide(size_t shard, uint32_t slot, const key_version& position);
  /// Takes the position and slots of a read. Returns false as `divide` does.
  bool advance(size_t shard, wire::FeedPage& page, feed_batch& out);
  bool has_ended(const feed_shard& x, const wire::FeedPage& page) const;
  /// Returns whether `out` is for the caller.
  bool take(size_t shard, wire::ScanReply& reply, feed_batch& out);

  client& kv_;
  const feed_options& options_;
  std::vector<feed_shard> shards_;
  std::deque<progress> progress_;
  std::map<uint32_t, key_version> ends_;
  uint32_t key_slot_;
  /// The shards without a request, in the order in which they get one.
  std::deque<size_t> ready_;
  /// The shards that pause after a failure.
  std::vector<size_t> resting_;
  size_t reads_ = 0;
  size_t finished_ = 0;
  std::shared_ptr<inbox> inbox_ = std::make_shared<inbox>();
};

} // namespace covey::client
