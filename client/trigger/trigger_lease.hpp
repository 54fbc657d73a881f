// Lets one copy of a trigger deliver at a time, and stores its progress.

#pragma once

#include "covey/client/dynamodb/dynamodb_connection.hpp"
#include "covey/client/trigger/trigger_arguments.hpp"
#include "covey/core/dynamodb/trigger/checkpoint.hpp"

#include <atomic>

namespace covey::client {

/// A steady time that also runs while the machine is suspended.
uint64_t lease_clock_ms();

/// One thread uses it, but any may call `is_valid`.
class trigger_lease {
public:
  using checkpoint = core::dynamodb::trigger_checkpoint;

  /// `link` outlives this, and must keep working after an interrupt.
  trigger_lease(const trigger_arguments& given, dynamodb_connection& link);

  /// Waits until no other copy holds the lease, and takes it. `first` gives the
  /// stream and position of a new trigger. False after an interrupt. Throws a
  /// `tool_error`, also if the trigger belongs to another function.
  bool acquire(const std::function<checkpoint()>& first);
  /// As it was last sent.
  const checkpoint& held() const {
    return held_;
  }
  /// Whether no other copy can have taken over yet.
  bool is_valid() const {
    return lease_clock_ms() < valid_until_ms_;
  }

  enum class renewal { renewed, failed, lost };
  /// Also stores the progress. After `failed`, `problem` has the cause.
  renewal renew(core::dynamodb::trigger_progress progress);
  /// Likewise, but lets another copy take over at once.
  renewal release(core::dynamodb::trigger_progress progress);
  const std::string& problem() const {
    return problem_;
  }

  /// Deletes the checkpoint when its lease has ended. False if there is none.
  /// Throws a `tool_error`, also if a copy is running.
  bool remove();

private:
  /// Retries only briefly, and sets `problem_`.
  dynamodb_response call(const char* operation, const std::string& request);
  dynamodb_response write(const std::string& request);
  /// Retries until the endpoint responds, or `retries` end.
  std::optional<checkpoint> read(retry_schedule retries);

  const trigger_arguments& given_;
  dynamodb_connection& link_;
  const core::dynamodb::checkpoint_address address_;
  const std::string own_name_;
  checkpoint held_;
  bool has_existed_ = false;
  std::string problem_;
  std::atomic<uint64_t> valid_until_ms_{0};
};

} // namespace covey::client
