// What the sessions of a `basic_port` need from their worker
// (docs/internals/design/ports.md).

#pragma once

#include "covey/actors/ports/keyspace_host.hpp"
#include "covey/core/flow/time_slicer.hpp"
#include "covey/messages/login.hpp"

#include <functional>
#include <memory>

namespace covey {

/// Its `error_reply` is the plain text of the failure, and has its `errc` as
/// the number.
class port_host : public keyspace_host {
public:
  using login_handler = std::function<void(const core::login_result&)>;

  virtual core::time_slicer& slicer() = 0;
  /// Adopts the newest view and time. Commands that have arrived since the last
  /// call must not run before the next one.
  virtual void refresh() = 0;
  /// Of `view`.
  virtual const std::shared_ptr<const core::access_policy>& users() const = 0;
  /// The authenticator limits, counts and logs the failures.
  virtual void check_password(login_attempt x, login_handler done) = 0;
  virtual void count_denied() = 0;
  /// Monotonic, as of the last `refresh`.
  virtual uint64_t now_us() const = 0;
  /// Calls `f` in a later time slice, unless the port has stopped by then.
  virtual void after(uint64_t delay_ms, std::function<void()> f) = 0;
  /// Counts a command that `keyspace_client::call` has completed.
  virtual void count_call(uint32_t keyspace, client_verb verb, errc code,
                          uint64_t started_us)
    = 0;
  /// Deletes all keys through an epoch. Replies OK or an error.
  virtual void empty_keyspace(const std::string& name, reply_to done) = 0;
};

} // namespace covey
