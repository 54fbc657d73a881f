// A session that has one of covey's users and one keyspace
// (docs/internals/design/ports.md).

#pragma once

#include "covey/actors/ports/keyspace_client.hpp"
#include "covey/actors/ports/port_host.hpp"
#include "covey/actors/ports/port_session.hpp"
#include "covey/actors/ports/session_accounts.hpp"

#include <string>
#include <utility>

namespace covey {

/// What a `basic_port` knows about a new connection.
struct session_start {
  port_host& host;
  /// For the log. It is a literal.
  const char* protocol;
  /// Without the port.
  std::string address;
  core::transport_identity transport;
  std::function<void()> on_output;
  /// The address with the port.
  std::string endpoint{};
};

/// A session of a `basic_port`.
class identified_session : public port_session {
public:
  using port_session::port_session;

  /// The TLS handshake has ended.
  virtual void identify(const core::transport_identity& peer) = 0;
};

/// Handles the login and the rights, and keeps commands and replies in order. A
/// protocol derives from it to parse and run commands.
class basic_session : public identified_session {
public:
  basic_session(session_start start, const std::string& keyspace);

  void identify(const core::transport_identity& peer) final;
  bool is_logged_in() const final {
    return core::permissions{*host_.users(), who_}.is_known();
  }

protected:
  /// A command whose reply is still to come.
  struct open_command {
    uint64_t number = 0;
    key_order::claim claim;
    uint64_t started_us = 0;
  };
  enum class step : uint8_t {
    started,
    /// The connection closes after the reply to this command.
    started_last,
    needs_input,
    must_wait,
  };

  /// Parses a command from `input`, removes it and starts it. A command that
  /// must wait stays in `input`, and is parsed again later.
  virtual step start_command(std::string_view& input) = 0;

  port_host& host() const {
    return host_;
  }
  const keyspace_client& keyspace() const {
    return keyspace_;
  }
  const core::permissions& may() const {
    return may_;
  }
  /// Empty if the user has that right on the keyspace, and otherwise why not.
  std::string refusal(core::keyspace_right needed) const;
  /// The user and the address, for the log.
  std::string describe_client() const {
    return who_.describe() + " at " + origin_.address;
  }
  audit_entry entry_for(audit_entry::kind what, std::string text) const {
    return {what, origin_.port, who_.name(), origin_.address, std::move(text)};
  }
  /// No command starts until `done` has learnt the outcome.
  void log_in(std::string_view user, std::string_view password,
              std::function<void(core::login_outcome)> done);

  /// Adds a command that has ended to the accounts for `covey top`.
  void account(std::string_view command, std::string_view key,
               const core::request_cost& cost);

  bool has_open_commands() const {
    return !replies().empty();
  }
  /// `write(std::string&)` appends the reply of a command that has ended at
  /// once.
  template <class Write>
  void reply_now(Write write) {
    if (has_open_commands())
      complete(queue_->open(0), write);
    else
      unsent().append_with(write);
  }
  /// `keyspace().order()` must allow the claim.
  open_command open(key_order::claim claim, size_t argument_bytes);
  template <class Write>
  void finish(const open_command& x, Write write) {
    keyspace_.order().end(x.claim);
    complete(x.number, write);
  }
  /// Returns a callback that calls `f` only while this session exists.
  template <class F>
  auto while_open(F f) {
    return [weak = weak_from_this(), f = std::move(f)](const auto& x) {
      if (auto session = weak.lock())
        f(x);
    };
  }

private:
  bool start_next(core::byte_queue& input, reply_queue& replies) final;
  void flush_commands(reply_queue&) final {
    keyspace_.flush();
  }
  input_state state_of_input() const final;
  size_t protocol_bytes() const final {
    return 0;
  }
  void update_permissions();

  port_host& host_;
  std::string keyspace_name_;
  keyspace_client keyspace_;
  session_accounts accounts_;
  /// Without the user and the password.
  login_attempt origin_;
  core::credentials who_;
  /// Keeps `may_` valid.
  std::shared_ptr<const core::access_policy> users_;
  core::permissions may_;
  /// Set by `start_next`.
  reply_queue* queue_ = nullptr;
  bool is_waiting_ = false;
  bool is_logging_in_ = false;
};

} // namespace covey
