// The replies of one connection, in the order of its commands.

#pragma once

#include "covey/core/base/ring_queue.hpp"
#include "covey/core/flow/client_memory.hpp"
#include "covey/core/flow/output_queue.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

namespace covey {

/// Commands may end in any order. A reply moves to the output once those of all
/// earlier commands have.
class reply_queue {
public:
  explicit reply_queue(core::answer_charge backlog)
    : output(std::move(backlog)) {}

  /// Adds a command that holds `argument_bytes`, and returns its number.
  uint64_t open(size_t argument_bytes);
  /// The number that `open` returns next.
  uint64_t end() const {
    return first_ + slots_.size();
  }
  /// `write(std::string&)` appends the reply of that command to its argument.
  /// Returns whether the output has grown.
  template <class Write>
  bool complete(uint64_t number, Write write) {
    if (number != first_) {
      auto reply = std::make_unique<std::string>();
      write(*reply);
      keep(slots_[number - first_], std::move(reply));
      return false;
    }
    auto size_before = output.size();
    output.append_with(write);
    note_size(output.size() - size_before);
    advance();
    return true;
  }
  /// Whether another command may start if the unsent replies, and the expected
  /// ones, are to stay within `limit`. Few may run until replies have come.
  bool has_room(uint64_t limit) const;
  /// Releases the output, and the replies that wait for earlier ones.
  void drop_replies();

  /// The commands whose replies are not in the output yet.
  size_t size() const {
    return slots_.size();
  }
  bool empty() const {
    return slots_.empty();
  }
  /// The number of the first of them.
  uint64_t first() const {
    return first_;
  }
  /// Of their arguments, and of the replies that wait for earlier ones.
  size_t bytes() const {
    return bytes_;
  }
  /// The part of `bytes` that running commands hold.
  size_t argument_bytes() const {
    return bytes_ - kept_bytes_;
  }
  /// Whether that part is too large for the budget to ignore.
  bool has_large_commands() const {
    return argument_bytes() > core::client_memory::small_bytes;
  }
  /// Whether `drop_replies` would release anything.
  bool has_replies() const {
    return output.size() > 0 || kept_bytes_ > 0;
  }

  core::output_queue output;

private:
  struct slot {
    /// Set if the command has ended before an earlier one.
    std::unique_ptr<std::string> reply;
    /// What the slot adds to `bytes_`.
    size_t bytes = 0;
  };

  void note_size(size_t reply_bytes) {
    usual_reply_bytes_ = std::max(reply_bytes, usual_reply_bytes_ / 4 * 3);
  }
  void keep(slot& done, std::unique_ptr<std::string> reply);
  /// Removes the first slot, and appends the replies that have waited for it.
  void advance();

  core::ring_queue<slot, 2 << 10> slots_;
  uint64_t first_ = 0;
  size_t bytes_ = 0;
  /// Of the replies in `slots_`.
  size_t kept_bytes_ = 0;
  /// The largest reply, and less after each smaller one.
  size_t usual_reply_bytes_ = 1 << 20;
};

} // namespace covey
