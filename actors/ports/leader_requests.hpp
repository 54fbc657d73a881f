// Turns the lanes of one worker's connections into requests for the leaders of
// partitions.

#pragma once

#include "covey/actors/ports/call_pipeline.hpp"
#include "covey/core/linearizable/operation.hpp"

#include <map>
#include <string>
#include <vector>

namespace covey {

/// A request is a pipeline, whose calls run and fail one by one. Lanes that
/// have only `gets`, or only `sets`, share one with other connections. Other
/// calls can make the rest of a pipeline wait, and so can any call in a
/// keyspace with splits or transactions. Calls of one lane that alternate
/// between partitions go as one transaction, which keeps their order.
class leader_requests {
public:
  explicit leader_requests(keyspace_host& host) : host_(host) {}

  /// From now on lanes share requests, and the caller must call `flush`.
  void share() {
    shares_ = true;
  }
  /// Sends as many of the lane's calls as fit into a request.
  void add(call_lane& from, bool may_share);
  /// Sends the shared requests.
  void flush();
  bool has_unsent() const {
    return !open_.empty();
  }

private:
  struct request {
    core::linked_queue<call_lane> lanes;
    size_t calls = 0;
    size_t bytes = 0;
    bool writes = false;
    bool may_be_stale = true;
    /// Its key in `positions_`.
    uint64_t group = 0;
  };

  /// Adds a request of one lane to the open request of its group.
  void join(const request& own);
  /// Chooses the sources that `x` brings along, and returns their size.
  size_t add_sources(const pending_call& x, call_lane& from);
  /// Returns false if the lane must wait for room. It is then added again.
  bool reserve_sources(call_lane& from);
  void send(const request& x);

  keyspace_host& host_;
  bool shares_ = false;
  std::vector<request> open_;
  core::flat_table<size_t> positions_;
  /// Of the request that `add` is about to send, by name.
  std::map<std::string_view, const std::string*> sources_;
  // Reused to avoid allocations.
  core::operation operation_;
  std::string buffer_;
};

} // namespace covey
