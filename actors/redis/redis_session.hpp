// One client of the Redis port: its commands, in order, and their answers.

#pragma once

#include "covey/actors/frontend/client_activity.hpp"
#include "covey/actors/redis/connection_state.hpp"
#include "covey/actors/redis/port_monitor.hpp"
#include "covey/actors/redis/redis_commands.hpp"
#include "covey/actors/redis/update_pipeline.hpp"
#include "covey/core/flow/output_queue.hpp"
#include "covey/core/redis/resp_parser.hpp"

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace covey::redis {

/// Commands that come without waiting for answers run side by side as long as
/// nobody could tell: not if one changes a key that another one names.
class redis_session : public std::enable_shared_from_this<redis_session> {
public:
  /// `on_output` is called when there is something to send, or room for input.
  redis_session(redis_host& host, redis_client client,
                const core::resp_parser::limits& limits,
                std::function<void()> on_output);
  ~redis_session();

  redis_session(const redis_session&) = delete;
  redis_session& operator=(const redis_session&) = delete;

  /// Takes what has come.
  void feed(std::string_view bytes);
  /// What is ready to be sent; valid until the next call.
  std::string_view output() const {
    return output_.ready();
  }
  /// The first `n` bytes of the output have been sent.
  void sent(size_t n);
  bool has_output() const {
    return !output().empty();
  }
  const core::output_queue& unsent() const {
    return output_;
  }
  /// Moves up to `max_bytes` of waiting messages to the output.
  void prepare_output(size_t max_bytes) {
    output_.prepare(max_bytes);
  }
  void deliver(core::shared_message_ptr message);
  /// Sends a reply before the last one of the running exclusive command.
  void send_ahead(const core::reply& x);
  const connection_state& state() const {
    return *state_;
  }
  redis_client& client() {
    return state_->client;
  }
  size_t input_bytes() const {
    return in_.size();
  }
  /// What this client holds of the node's budget.
  uint64_t memory_bytes() const {
    return charge_.bytes();
  }
  /// Commands that access no data, such as PING, do not count as requests.
  const client_activity& activity() const {
    return activity_;
  }
  /// Ends a blocking command, so that it takes no element that would be lost.
  void client_left();
  /// Drops the buffers, and the commands that have not started.
  void abandon();
  /// Abandons the session and asks the host to close the connection now. The
  /// host logs `why`, a literal, unless it is empty.
  void kill(std::string_view why = {});
  std::optional<std::string_view> kill_reason() const {
    return kill_reason_;
  }
  void close_after_replies();
  /// To be closed: all that it has said was taken.
  bool ends() const {
    return state_->closing && slots_.empty() && output_.size() == 0;
  }
  /// Too much is unanswered: nothing more is to be read.
  bool is_full() const;
  /// All that has come is answered, or is no whole command.
  bool is_idle() const {
    return slots_.empty() && (!held_ || state_->closing) && !pumping_
           && !has_output();
  }

private:
  static constexpr size_t most_in_flight = 256;
  /// A replica may run these back to back, each up to its time limit.
  static constexpr size_t max_scripts_in_flight = 16;
  /// Arguments of the commands in flight, and replies waiting behind them.
  static constexpr size_t max_slot_bytes = 16 << 20;

  /// What somebody may send who has not said who it is.
  static core::resp_parser::limits stranger() {
    return {10, 16 << 10, 64 << 10, 0};
  }

  struct slot {
    std::string bytes;
    bool ready = false;
    /// Hashes of the keys that the command names.
    std::vector<uint64_t> keys;
    bool writes = false;
    bool is_script = false;
    bool publishes = false;
    size_t argument_bytes = 0;
    command_trace trace;
  };
  /// How many commands under way name a key, and how many of them change it.
  struct hold {
    uint32_t all = 0;
    uint32_t writes = 0;
    /// They all run through `updates_`, which keeps them in order.
    bool pipelined = false;
  };

  bool is_known() const {
    return state_->client.rights->may().is_known();
  }
  /// The limits for parsing the next command depend on a login in progress.
  bool awaits_login() const {
    return alone_ && !is_known();
  }
  /// Starts as many commands as possible, now or in a later time slice.
  void pump();
  void start_commands();
  void update_charge();
  bool next_command();
  /// Answers a command that cannot be read.
  void refuse(std::string why);
  /// How many commands may be under way: few until answers have come.
  size_t room() const;
  /// Whether the command goes to a linearizable keyspace, whose pipeline keeps
  /// such commands in order.
  bool is_ordered_by_leader(const redis_request& request) const;
  /// Whether the command runs through `updates_`.
  bool is_pipelined(const redis_request& request) const;
  bool is_exclusive(const redis_request& request) const;
  bool may_start(const redis_request& request) const;
  bool may_publish() const;
  void start(redis_request request);
  /// The reply to a command that this connection cannot run as usual.
  std::optional<core::reply> intercept(const redis_request& request);
  void run(redis_request request, bool pipelined, reply_to done);
  void finish(uint64_t slot, const core::reply& x);

  redis_host& host_;
  std::shared_ptr<connection_state> state_;
  core::resp_parser::limits limits_;
  core::resp_parser parser_;
  std::function<void()> on_output_;
  core::answer_charge charge_;
  client_activity activity_;
  core::byte_queue in_;
  core::output_queue output_;
  /// Of the command that is being parsed, or is in `held_`.
  size_t parsed_bytes_ = 0;
  /// Held by `slots_`.
  size_t slot_bytes_ = 0;
  size_t scripts_in_flight_ = 0;
  /// The slots of PUBLISH and SPUBLISH commands.
  size_t publishing_slots_ = 0;
  /// Bytes of answers: the largest, and less with each that is smaller.
  size_t usual_answer_ = 1 << 20;
  /// Read, and not begun yet.
  std::optional<redis_request> held_;
  std::deque<slot> slots_;
  uint64_t first_slot_ = 0;
  std::unordered_map<uint64_t, hold> holds_;
  /// The slot of a command that runs alone.
  std::optional<uint64_t> alone_;
  /// `start_commands` is running, or waiting for a time slice.
  bool pumping_ = false;
  std::optional<std::string_view> kill_reason_;
  std::shared_ptr<update_pipeline> updates_
    = std::make_shared<update_pipeline>();
};

} // namespace covey::redis
