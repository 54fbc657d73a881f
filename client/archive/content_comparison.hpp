// Compares a point with the snapshot that it was taken from, at a low rate.

#pragma once

#include "covey/client/archive/keyspace_copy.hpp"
#include "covey/client/archive/point_series.hpp"

namespace covey::client {

/// Runs on a thread of its own, beside the next points. A snapshot delays
/// splits and garbage collection, so one object compares for a few minutes at
/// most, and the next continues with a newer point.
class content_comparison {
public:
  struct outcome {
    /// The place where the next comparison continues; empty at the end.
    std::string next_place;
    uint64_t differences = 0;
    /// The first key that differs.
    std::string key;
  };

  /// `snapshot` is that of `point`, and is released at the end.
  content_comparison(client& kv, request_options how, shared_rate& rate,
                     point_series series, backup_manifest point,
                     std::unique_ptr<partition_snapshots> snapshot);
  ~content_comparison();
  content_comparison(const content_comparison&) = delete;
  content_comparison& operator=(const content_comparison&) = delete;

  bool has_ended() const {
    return running_.wait_for(std::chrono::seconds{0})
           == std::future_status::ready;
  }
  /// Once, after the end. Throws the comparison's `tool_error`.
  outcome take_outcome() {
    return running_.get();
  }

private:
  outcome compare(partition_snapshots& snapshot);

  client& kv_;
  request_options how_;
  shared_rate& rate_;
  point_series series_;
  backup_manifest point_;
  std::atomic<bool> is_stopped_{false};
  std::future<outcome> running_;
};

} // namespace covey::client
