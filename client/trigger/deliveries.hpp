// Reads a stream and posts its records, for as long as a copy holds the lease.

#pragma once

#include "covey/client/dynamodb/stream_reader.hpp"
#include "covey/client/trigger/function_client.hpp"
#include "covey/client/trigger/trigger_lease.hpp"

namespace covey::client {

struct delivery_status {
  core::dynamodb::trigger_progress progress;
  /// Why records are held up, or an empty string.
  std::string problem;
  /// As in `stream_status`.
  bool has_ended = false;
  /// The error that has stopped the deliveries, if any.
  std::exception_ptr failure;
};

/// Works on threads of its own, and pauses while the lease is not valid.
class deliveries {
public:
  /// Begins at the lease's checkpoint. `given` and `lease` outlive this.
  deliveries(const trigger_arguments& given, const dynamodb_endpoint& endpoint,
             std::vector<std::string> headers, const trigger_lease& lease);
  ~deliveries();
  deliveries(const deliveries&) = delete;
  deliveries& operator=(const deliveries&) = delete;

  delivery_status status() const;
  /// Gives the requests in flight a few seconds, and then cancels them.
  void stop();

private:
  stream_reader_options reader_options(const dynamodb_endpoint& endpoint);
  void work();
  /// Waits briefly for records if no job is due.
  std::optional<core::dynamodb::delivery_job> next_job();
  core::dynamodb::batch_outcome run(const core::dynamodb::delivery_job& job,
                                    function_client& function,
                                    dynamodb_connection& tables);
  bool must_cancel() const {
    return !lease_.is_valid() || lease_clock_ms() >= cancel_at_ms_;
  }

  const trigger_arguments& given_;
  const dynamodb_endpoint endpoint_;
  const trigger_lease& lease_;
  const std::string stream_arn_;
  std::vector<std::string> headers_;
  uint64_t term_;
  /// The maximum until `stop` is called.
  std::atomic<uint64_t> cancel_at_ms_{UINT64_MAX};
  /// Guards the next four members, and keeps the reader's position in step with
  /// the queue.
  mutable std::mutex mutex_;
  core::dynamodb::delivery_queue queue_;
  std::string read_problem_;
  uint64_t read_problem_ms_ = 0;
  std::exception_ptr failure_;
  /// Its threads use the members above.
  stream_reader reader_;
  std::vector<std::thread> workers_;
};

} // namespace covey::client
