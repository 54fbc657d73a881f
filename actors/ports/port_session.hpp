// One connection of a port, whatever its protocol
// (docs/internals/design/ports.md).

#pragma once

#include "covey/actors/node/clients/client_activity.hpp"
#include "covey/actors/ports/reply_queue.hpp"
#include "covey/core/flow/client_memory.hpp"
#include "covey/core/flow/time_slicer.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

namespace covey {

/// Commands may change these, even after their session has ended.
struct connection_flags {
  /// No more commands start; the connection closes after the last reply.
  bool closing = false;
  /// The client sends no more and may be gone, so its commands do not block.
  bool has_ended_input = false;
  /// The client has disconnected, so its replies are dropped.
  bool has_left = false;
};

/// Buffers input and replies, counts their memory, and starts commands in time
/// slices. A protocol derives from it to parse and run the commands.
class port_session : public std::enable_shared_from_this<port_session> {
public:
  /// Of the session's worker.
  struct services {
    const core::client_memory& memory;
    core::time_slicer& slicer;
    /// Counts the output that waits behind shared messages.
    core::answer_charge backlog;
    /// Called when there is something to send, or room for input.
    std::function<void()> on_output;
  };

  port_session(services worker, std::shared_ptr<connection_flags> flags);
  virtual ~port_session() = default;
  port_session(const port_session&) = delete;
  port_session& operator=(const port_session&) = delete;

  /// The caller must then check `is_full`, even without `on_output`.
  void feed(std::string_view bytes);
  /// What is ready to be sent; valid until the next call.
  std::string_view output() const {
    return replies_.output.ready();
  }
  core::output_queue& unsent() {
    return replies_.output;
  }
  /// The first `n` bytes of the output have been sent. With 0, this only starts
  /// the commands that can start now.
  void sent(size_t n);
  size_t input_bytes() const {
    return input_.size();
  }
  /// What this client holds of the node's budget.
  uint64_t memory_bytes() const {
    return charge_.bytes();
  }
  client_activity& activity() {
    return activity_;
  }

  /// The client has closed its sending side, or both sides. The connection
  /// closes after the replies to the commands that have arrived.
  virtual void end_input();
  /// The commands that have arrived still run, and their replies are dropped.
  virtual void client_left();
  /// Drops the buffers and the commands that have not started, and asks the
  /// broker to close the connection now. The broker logs `why`, a literal,
  /// unless it is empty. Large running commands count in the budget until they
  /// end, or the session does.
  void kill(std::string_view why = {});
  std::optional<std::string_view> kill_reason() const {
    return kill_reason_;
  }
  /// Starts no more commands, and ends those that wait for other clients. The
  /// connection closes after the last reply.
  virtual void drain();
  const reply_queue& replies() const {
    return replies_;
  }
  /// The connection is closing, and all replies have been sent.
  bool ends() const;
  /// Sends a message that is no reply.
  void deliver_shared(core::shared_message_ptr message);
  /// Too much input is unanswered, so no more must be read.
  bool is_full() const;
  /// All whole commands have been answered.
  bool is_idle() const;
  /// By the current users. True if the client needs no login.
  virtual bool is_logged_in() const = 0;
  /// Whether the idle timeout spares this client.
  virtual bool may_stay_silent() const {
    return false;
  }

protected:
  enum class input_state : uint8_t {
    /// The next command starts as soon as it has arrived.
    awaits_input,
    /// A parsed command waits for earlier ones.
    holds_command,
    /// Parsing waits for an earlier command.
    paused,
  };

  /// Consumes `input` until a command is whole, and starts that command. False
  /// if none can start now. It may set `is_short_step`.
  virtual bool start_next(core::byte_queue& input, reply_queue& replies) = 0;
  /// Follows each run of `start_next` calls.
  virtual void flush_commands(reply_queue& /*replies*/) {}
  virtual input_state state_of_input() const = 0;
  /// The memory that the protocol holds for this client.
  virtual size_t protocol_bytes() const = 0;
  /// Whether to read although too much input is unanswered.
  virtual bool must_keep_reading() const {
    return false;
  }
  /// Called before new input is parsed, and after output was sent.
  virtual void on_transfer(size_t /*received*/, size_t /*sent*/) {}

  /// As `reply_queue::complete`. Then starts the commands that have waited,
  /// unless the caller promises that another call follows at once.
  template <class Write>
  void complete(uint64_t number, Write write, bool is_followed = false) {
    has_new_output_ |= replies_.complete(number, write);
    if (is_followed)
      return;
    if (std::exchange(has_new_output_, false))
      on_output_();
    pump();
  }

  /// The command that `start_next` has started took about a microsecond.
  bool is_short_step = false;

private:
  /// Starts as many commands as possible, now or in a later time slice. Drops
  /// the replies first if the client has left.
  void pump();
  void start_commands();
  void update_charge();

  const core::client_memory& memory_;
  core::time_slicer& slicer_;
  std::function<void()> on_output_;
  std::shared_ptr<connection_flags> flags_;
  core::answer_charge charge_;
  client_activity activity_;
  core::byte_queue input_;
  reply_queue replies_;
  /// `start_commands` is running, or waiting for a time slice.
  bool pumping_ = false;
  bool is_feeding_ = false;
  bool has_new_output_ = false;
  std::optional<std::string_view> kill_reason_;
};

} // namespace covey
