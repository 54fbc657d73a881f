// What an operation asks its gateway to do once it has been committed.

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

struct published_message {
  std::string channel;
  std::string payload;
  /// Sent by SPUBLISH.
  bool is_sharded = false;
};

/// Tells an operation how many clients will receive a message. Thread-safe.
class message_audience {
public:
  virtual ~message_audience() = default;

  virtual int64_t count(uint32_t keyspace, const published_message& x) = 0;
  /// Those who have subscribed to the channel itself, and not to a pattern.
  virtual int64_t count_subscribers(uint32_t keyspace, std::string_view channel,
                                    bool is_sharded)
    = 0;
};

/// A key has changed for which clients of that member wait.
struct wake_notice {
  uint32_t member = 0;
  std::string key;
};

/// A blocking command has found nothing.
struct block_request {
  std::vector<std::string> keys;
  /// 0: forever.
  uint64_t timeout_ms = 0;
  /// Clients with the same queue compete for the same elements of a key, and
  /// retry one at a time. Empty: the client retries after every change.
  std::string queue;
  /// The command line of later attempts; empty if it stays the same.
  std::vector<std::string> retry{};
};

/// A blocking command has taken elements of a key for which other clients wait.
struct served_queue {
  std::string key;
  /// How many further clients of the same member and queue should try now. The
  /// leader reports the next change of the key to that member.
  uint64_t next_waiters = 0;
};

/// Travels with the operation's result, so a retry does not repeat it.
struct operation_events {
  std::vector<published_message> messages;
  std::vector<wake_notice> wakes;
  /// At most one, and only for `command_mode::blocking`.
  std::vector<block_request> blocks;
  /// Needs `feature::served_queues`.
  std::optional<served_queue> served{};

  bool empty() const {
    return messages.empty() && wakes.empty() && blocks.empty() && !served;
  }
};

} // namespace covey::core
