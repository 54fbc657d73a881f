// The thread that takes one keyspace's points on schedule. A slow or
// unavailable keyspace thus delays no other.

#pragma once

#include "covey/client/archive/point_taker.hpp"

#include <thread>

namespace covey::client {

/// Thread-safe.
class keyspace_archiver {
public:
  struct progress {
    /// Of the newest point; 0 before the first.
    uint64_t number = 0;
    uint64_t point_ms = 0;
    /// The archive has all writes up to this time.
    uint64_t complete_ms = 0;
    /// As in `point_taker`.
    uint64_t current_ms = 0;
    bool has_lost_points = false;
    uint64_t scan_period_ms = 0;
    /// Only of a keyspace that can have tables. The newest first.
    std::vector<time_gap> gaps{};
  };

  /// `is_new` means that earlier points are those of a removed keyspace.
  keyspace_archiver(archive_context& context, const std::string& keyspace,
                    bool is_new);
  ~keyspace_archiver();
  keyspace_archiver(const keyspace_archiver&) = delete;
  keyspace_archiver& operator=(const keyspace_archiver&) = delete;

  progress state();
  /// Waits for a point that has all earlier writes, and returns its time.
  /// Throws `tool_error` if that takes long.
  uint64_t take_point_now();
  /// The points up to this one are damaged.
  void report_damage(uint64_t number) {
    damaged_ = number;
  }

private:
  void run();
  void take_point();
  void publish_state();

  archive_context& context_;
  std::string task_;
  point_taker taker_;
  /// The newest point whose gaps `state_` has.
  uint64_t gaps_up_to_ = 0;
  std::atomic<bool> is_stopped_{false};
  std::atomic<uint64_t> damaged_{0};
  /// The calls of `take_point_now`, and those that a point has followed.
  std::atomic<uint64_t> requested_;
  std::atomic<uint64_t> served_{0};
  std::mutex mutex_;
  progress state_;
  std::thread thread_;
};

} // namespace covey::client
