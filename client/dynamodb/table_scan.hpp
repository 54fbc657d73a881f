// Reads a table with a parallel, strongly consistent Scan.

#pragma once

#include "covey/client/dynamodb/dynamodb_connection.hpp"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <thread>

namespace covey::client {

struct segment_position {
  /// The JSON of LastEvaluatedKey. Empty at the start.
  std::string last_key{};
  bool is_finished = false;
};

struct item_page {
  size_t segment = 0;
  /// The JSON of each item.
  std::vector<std::string> items{};
  /// Where the segment continues after this page.
  segment_position next{};
};

inline constexpr double bytes_per_read_unit = 4096;

/// Spaces requests so that they consume a number of capacity units a second.
/// Thread-safe.
class capacity_limit {
public:
  /// 0: no limit.
  explicit capacity_limit(uint32_t units_per_s) : units_per_s_(units_per_s) {}

  /// Small enough for a request to stay near one second's units.
  uint32_t items_per_request(uint32_t at_most) const;
  /// Waits until earlier requests are paid for, or `is_stopped` is true.
  void wait(const std::function<bool()>& is_stopped);
  void consume(double units);

private:
  using clock = std::chrono::steady_clock;

  const uint32_t units_per_s_;
  std::mutex mutex_;
  clock::time_point paid_at_{};
};

/// Each segment has a thread, which reads one page ahead.
class table_scan {
public:
  /// `from` has one element for each segment. `limit` must outlive the scan.
  table_scan(dynamodb_endpoint endpoint, std::string table,
             const std::vector<segment_position>& from, capacity_limit& limit);
  ~table_scan();
  table_scan(const table_scan&) = delete;
  table_scan& operator=(const table_scan&) = delete;

  /// The next page of any segment, if one arrives within `wait`. Throws a
  /// `tool_error` once the scan has failed.
  std::optional<item_page> take(std::chrono::milliseconds wait);
  /// Whether all pages have been taken.
  bool is_finished() const;

private:
  void scan_segment(size_t segment, segment_position from);
  item_page read_page(dynamodb_connection& link, size_t segment,
                      const std::string& last_key);

  const dynamodb_endpoint endpoint_;
  const std::string table_;
  const size_t segments_;
  capacity_limit& limit_;
  std::atomic<bool> is_stopped_{false};
  /// Guards the members below.
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<item_page> arrived_;
  size_t unfinished_ = 0;
  std::exception_ptr failure_;
  std::vector<std::thread> workers_;
};

} // namespace covey::client
