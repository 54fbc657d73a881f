// The requests of a host's clients that wait for the next record of a feed.

#pragma once

#include "covey/core/linearizable/feed/feed_record.hpp"
#include "covey/core/linearizable/host_share.hpp"

#include <map>
#include <vector>

namespace covey::core {

/// A request first asks the leader whether records follow its position. If none
/// do, it waits here, where it holds no lane, until the leader sends a notice.
/// Notices may be lost, so every wait has a time limit.
class feed_waits {
public:
  /// The ticket of a request, and the page to answer it with.
  using ended_wait = std::pair<uint64_t, feed_page>;

  /// Call it before the request is sent, because a notice may overtake the
  /// leader's response.
  void add(const partition_id& partition, uint64_t ticket, uint64_t until_ms);
  /// Takes the leader's response, or nothing if the request has failed. Returns
  /// true if the request waits now; otherwise it is forgotten, and `page` is
  /// its answer.
  bool begin(const partition_id& partition, uint64_t ticket, feed_page* page);
  std::vector<ended_wait> wake(const partition_id& partition);
  std::vector<ended_wait> expire(uint64_t now_ms);

private:
  struct wait {
    uint64_t until_ms = 0;
    bool is_woken = false;
    /// Empty until the leader has responded.
    std::optional<feed_page> page;
  };

  std::map<std::pair<partition_id, uint64_t>, wait> waits_;
};

} // namespace covey::core
