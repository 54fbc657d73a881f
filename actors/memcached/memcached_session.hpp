// One client of the Memcached port.

#pragma once

#include "covey/actors/ports/basic_session.hpp"
#include "covey/actors/ports/rate_pause.hpp"
#include "covey/core/memcached/port_counters.hpp"
#include "covey/core/memcached/reply_writer.hpp"

#include <functional>
#include <optional>
#include <string>

namespace covey::memcached {

namespace protocol = core::memcached;

struct session_config {
  std::string keyspace;
  size_t max_value_bytes = 1 << 20;
  /// Nothing if there is no such group of statistics.
  std::function<std::optional<protocol::statistics>(std::string_view group)>
    statistics;
  /// Of the session's worker.
  protocol::port_counters* counters = nullptr;
};

/// Clients choose features by this version.
inline constexpr std::string_view reported_version = "1.6.18";

class memcached_session final : public basic_session {
public:
  memcached_session(session_start start, session_config config);

private:
  /// What a reply needs after the input of its command has been consumed.
  struct saved_command;
  using saved_ptr = std::shared_ptr<const saved_command>;

  step start_command(std::string_view& input) override;
  void on_transfer(size_t received, size_t sent) override;
  /// These return false if the command must wait for earlier ones.
  bool run(const protocol::command& x);
  bool run_item(const protocol::command& x);
  bool run_flush(const protocol::command& x);
  void run_login(const protocol::command& x);
  void run_statistics(const protocol::command& x);
  /// Replies with the refusal unless the user has the right.
  bool allows(const protocol::command& x, core::keyspace_right needed);
  saved_ptr save(const protocol::command& x, key_order::claim claim);
  void account_for(const saved_command& x, const core::reply& result);
  void finish_item(const saved_command& x, const core::reply& result);
  /// The only function that turns a failure into a Memcached reply.
  void fail(const saved_command& x, request_failure failure);
  void reply(const protocol::reply_form& form, const protocol::outcome& x);
  void write(const protocol::reply_form& form, const protocol::outcome& x,
             std::string& out);

  session_config config_;
  protocol::parser_state parser_;
  rate_pause pause_{*this};
  /// Of the current text get with several keys: those without a reply yet, and
  /// the first error, which takes the place of its END.
  size_t open_keys_ = 0;
  std::optional<std::pair<protocol::status, std::string>> keys_error_;
};

} // namespace covey::memcached
