// The node-wide memory budget of Redis clients.

#pragma once

#include "covey/core/flow/budget_share.hpp"

#include <algorithm>
#include <cstdint>
#include <memory>

namespace covey::core {

/// Counts unread input, commands, waits, open transactions and unsent replies.
/// Above half of the budget large transactions and waits are refused; above the
/// budget clients are slowed down; above twice the budget the largest are
/// disconnected. Each worker has its own instance.
class client_memory {
public:
  /// A client that holds no more than this is never refused or disconnected.
  static constexpr uint64_t small_bytes = 64 << 10;
  static constexpr uint64_t stall_timeout_ms = 30'000;

  /// `client_bytes` limits the unsent replies of one client.
  client_memory(std::shared_ptr<node_budget> node, uint64_t client_bytes)
    : budget_(std::move(node)), client_bytes_(client_bytes) {}

  /// An empty charge against the budget.
  answer_charge charge() const {
    return budget_.charge();
  }
  /// The bytes of this worker's clients.
  uint64_t held() const {
    return budget_.own();
  }

  /// A client starts no command while it has, or expects, this many bytes of
  /// unsent replies.
  uint64_t reply_limit() const {
    return is_tight() ? small_bytes : client_bytes_;
  }
  /// How much input to read ahead. Many clients send a whole pipeline before
  /// they read any reply, and would deadlock if the node stopped reading.
  uint64_t input_limit(uint64_t unsent_bytes) const {
    return !is_tight() && unsent_bytes >= client_bytes_ ? 4 * client_bytes_
                                                        : small_bytes;
  }
  /// Bytes of commands that may wait behind a blocking command.
  uint64_t blocked_input_limit() const {
    return client_bytes_;
  }
  /// Bytes of requests and expected responses in flight, for this worker.
  uint64_t request_window() const {
    return budget_.limit() / (is_tight() ? 256 : 4) / budget_.workers();
  }
  /// Whether an open transaction may grow to `bytes`. `user` counts them and
  /// the rest of what the client's user holds; null without a login.
  bool admits_transaction(uint64_t bytes,
                          const answer_budget* user = nullptr) const {
    return bytes <= small_bytes || others(bytes) <= budget_.limit() / 2
           || is_within_share(user);
  }
  /// Whether a command may wait, holding `bytes` that are already charged.
  bool admits_wait(uint64_t bytes, const answer_budget* user = nullptr) const {
    return bytes <= small_bytes || budget_.held() <= budget_.limit() / 2
           || is_within_share(user);
  }
  bool is_exhausted() const {
    return budget_.exceeds(2 * budget_.limit());
  }
  /// Whether a holder of `bytes` has to give them up now.
  bool must_release(uint64_t bytes) const {
    return is_exhausted() && bytes > small_bytes;
  }
  /// Whether to disconnect a client that has made no progress for `silent_ms`.
  bool is_stalled(uint64_t bytes, uint64_t unsent_bytes,
                  uint64_t silent_ms) const {
    return silent_ms >= stall_timeout_ms
           && (unsent_bytes >= client_bytes_ / 2
               || (is_tight() && bytes > small_bytes));
  }

private:
  bool is_tight() const {
    return budget_.held() > budget_.limit();
  }
  /// The second half of the budget is for users that did not fill the first.
  bool is_within_share(const answer_budget* user) const {
    return user != nullptr && user->held() <= budget_.limit() / 8
           && !is_tight();
  }
  uint64_t others(uint64_t own_bytes) const {
    auto all = budget_.held();
    return all - std::min(all, own_bytes);
  }

  budget_share budget_;
  uint64_t client_bytes_;
};

} // namespace covey::core
