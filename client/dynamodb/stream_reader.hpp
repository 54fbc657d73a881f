// Reads all shards of a DynamoDB stream, in the order of each item's changes.

#pragma once

#include "covey/client/dynamodb/dynamodb_connection.hpp"
#include "covey/core/dynamodb/client/stream_messages.hpp"

#include <atomic>
#include <condition_variable>
#include <thread>

namespace covey::client {

/// The `error_type` of a `tool_error` that reports lost records.
inline constexpr const char* trimmed_records = "TrimmedDataAccessException";

struct stream_reader_options {
  dynamodb_endpoint endpoint;
  std::string arn;
  core::dynamodb::polling_intervals every{};
  /// Of one page.
  uint32_t max_records = 1000;
  /// Bounds the pages that are being read or are not acknowledged.
  size_t max_pages = 16;
};

struct stream_status {
  /// Covers only acknowledged pages.
  core::dynamodb::stream_position position;
  /// By the endpoint's clock, in whole seconds. Nothing while unknown.
  std::optional<uint64_t> lag_ms;
  /// These two are as in `shard_tracker`.
  uint64_t quiet_ms = 0;
  bool has_ended = false;
};

/// Throws a `tool_error`, or an `api_error` for a malformed response.
core::dynamodb::shard_listing list_stream_shards(dynamodb_connection& link,
                                                 const std::string& arn);

/// Reads on threads of its own. Thread-safe.
class stream_reader {
public:
  using page = core::dynamodb::record_page;

  stream_reader(stream_reader_options options,
                core::dynamodb::stream_position from);
  ~stream_reader();
  stream_reader(const stream_reader&) = delete;
  stream_reader& operator=(const stream_reader&) = delete;

  /// The pages that have arrived, or that arrive first within `wait`. Each has
  /// records, and no two have the same item. Throws a `tool_error` once the
  /// reader has failed, for example because records were trimmed.
  std::vector<page> take(std::chrono::milliseconds wait);
  /// All records of the page have been handled. Until then, neither its shard
  /// nor that shard's children are read.
  void acknowledge(const page& x);
  stream_status status() const;
  /// Only later reads count towards `quiet_ms`.
  void restart_quiet_time();

private:
  void work();
  /// These two are called with the lock, and release it while they wait.
  void list_shards(dynamodb_connection& link,
                   std::unique_lock<std::mutex>& lock);
  void read_shard(dynamodb_connection& link, std::unique_lock<std::mutex>& lock,
                  core::dynamodb::shard_request read);
  std::string open_shard(dynamodb_connection& link,
                         const core::dynamodb::shard_request& read) const;
  /// Throws unless the response is a success.
  void check(std::string_view operation, const dynamodb_response& x,
             const std::string& shard) const;

  const stream_reader_options options_;
  std::atomic<bool> is_stopped_{false};
  /// Guards the members below.
  mutable std::mutex mutex_;
  std::condition_variable has_work_;
  std::condition_variable has_pages_;
  core::dynamodb::shard_tracker tracker_;
  std::vector<page> arrived_;
  size_t pages_ = 0;
  /// The dates of the endpoint's first and latest responses.
  uint64_t started_ms_ = 0;
  uint64_t date_ms_ = 0;
  /// The steady time of the latest response.
  uint64_t dated_ms_ = 0;
  std::exception_ptr failure_;
  std::vector<std::thread> workers_;
};

} // namespace covey::client
