// What the sessions of a `basic_port` need from their worker
// (docs/internals/design/ports.md).

#pragma once

#include "covey/actors/node/ended_request.hpp"
#include "covey/actors/ports/keyspace_host.hpp"
#include "covey/messages/login.hpp"

#include <functional>
#include <memory>

namespace covey {

class port_host : public keyspace_host {
public:
  using login_handler = std::function<void(const core::login_result&)>;

  /// Leaves the failure as it is. The session turns it into its protocol's
  /// reply.
  core::reply error_reply(const request_failure& x) const final {
    if (!x.text.empty())
      return core::reply::failure(x);
    return core::reply::failure(
      {x.code, x.maybe_written,
       to_string(x.code)
         + (x.maybe_written ? "; the write may or may not take effect" : "")});
  }
  core::reply memory_error() const final {
    return error_reply({errc::overloaded});
  }

  /// Adopts the newest view and time. Commands that have arrived since the last
  /// call must not run before the next one.
  virtual void refresh() = 0;
  /// Of `view`.
  virtual const std::shared_ptr<const core::access_policy>& users() const = 0;
  /// The authenticator limits, counts and logs the failures.
  virtual void check_password(login_attempt x, login_handler done) = 0;
  /// As `record_audit`.
  virtual void audit(const audit_entry& x) = 0;
  /// Monotonic, as of the last `refresh`.
  virtual uint64_t now_us() const = 0;
  /// The time since that `now_us`, as of the message that is being handled.
  virtual uint64_t elapsed_us(uint64_t since_us) const = 0;
  /// The worker was paused until a moment ago, so clients may have given up the
  /// commands that it reads now.
  virtual bool has_just_resumed() const {
    return false;
  }
  /// Calls `f` in a later time slice, unless the port has stopped by then.
  virtual void after(uint64_t delay_ms, std::function<void()> f) = 0;
  /// Ends a request that has begun at that `now_us`, and sets its duration.
  virtual void end_request(uint32_t keyspace, uint64_t started_us,
                           ended_request x)
    = 0;
  /// Deletes all keys through an epoch. Replies OK or an error.
  virtual void empty_keyspace(const std::string& name, reply_to done) = 0;
};

} // namespace covey
