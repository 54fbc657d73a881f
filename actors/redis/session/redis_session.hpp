// One client of the Redis port: parses its commands, and runs them.

#pragma once

#include "covey/actors/ports/port_session.hpp"
#include "covey/actors/ports/rate_pause.hpp"
#include "covey/actors/redis/session/command_accounts.hpp"
#include "covey/actors/redis/session/command_gate.hpp"
#include "covey/actors/redis/session/command_observers.hpp"
#include "covey/actors/redis/session/script_lookup.hpp"
#include "covey/actors/redis/session/session_link.hpp"
#include "covey/core/redis/resp_parser.hpp"

#include <memory>
#include <optional>
#include <string>

namespace covey::redis {

/// Commands that access no data, such as PING, do not count as requests in its
/// `activity`.
class redis_session final : public port_session, command_owner {
public:
  /// The parts of its worker that a session uses. All outlive the session.
  struct services {
    redis_host& host;
    const core::command_catalog& commands;
    command_gate& gate;
    command_runner& runner;
    command_slots& slots;
    command_outcomes& outcomes;
    command_observers& observers;
    client_directory& clients;
    client_roles& roles;
    port_monitor& monitor;
    message_publisher& publisher;
    known_scripts& scripts;
    function_cache& functions;
  };

  redis_session(const services& worker, redis_client client,
                const core::resp_parser::limits& limits,
                std::function<void()> on_output);
  ~redis_session() override;

  connection_state& state() {
    return *state_;
  }
  redis_client& client() {
    return state_->client;
  }
  // Both end a blocking command, so that it takes no element that may be lost.
  void end_input() override;
  void client_left() override;
  bool is_logged_in() const override {
    return is_known();
  }
  bool may_stay_silent() const override;
  void drain() override;

private:
  redis_session(const services& worker, std::shared_ptr<connection_state> state,
                const core::resp_parser::limits& limits,
                std::function<void()> on_output);

  bool start_next(core::byte_queue& input, reply_queue& replies) override;
  void flush_commands(reply_queue& replies) override;
  input_state state_of_input() const override;
  size_t protocol_bytes() const override;
  bool must_keep_reading() const override;
  void on_transfer(size_t received, size_t sent) override;

  bool is_known() const {
    return state_->client.rights->may().is_known();
  }
  /// Reads a command into `held_`, unless the limits for parsing it depend on a
  /// login in progress.
  bool parse(core::byte_queue& input, reply_queue& replies);
  /// Answers a command that cannot be read.
  void refuse(std::string why, reply_queue& replies);
  void send_early_replies(reply_queue& replies);
  /// Starts `held_`.
  void start(command_claim& claim, reply_queue& replies);
  void run(redis_request& request, running_command& command);
  /// Any command but a call on one key.
  void run_in_port(redis_request& request, running_command& command);
  void end_command(running_command& command, const core::reply& x,
                   reply_bytes body, uint64_t now_us) override;
  void finish(uint64_t number, const core::reply& x, reply_bytes body,
              std::string_view earlier, bool is_followed = false);

  const services& worker_;
  redis_host& host_ = worker_.host;
  std::shared_ptr<connection_state> state_;
  const core::command_spec& multi_ = *worker_.commands.find("multi");
  core::resp_parser::limits limits_;
  core::resp_parser parser_;
  /// Read and not started yet, or else only memory for the next command.
  redis_request held_;
  bool is_holding_ = false;
  /// As in `running_command`, until the next command takes them. Empty between
  /// runs of `start_next`.
  std::string early_replies_;
  command_order order_{host_, worker_.roles, *state_};
  rate_pause pause_{*this};
  script_lookup scripts_{host_, worker_.scripts, worker_.functions, *this};
  command_accounts accounts_{host_};
  session_link link_{*this, *state_};
};

} // namespace covey::redis
