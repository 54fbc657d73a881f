// The rules for operations that wait inside a shard.

#pragma once

#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_request.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace covey {

struct waiting_request {
  shard_request request;
  uint64_t since_us = 0;
};

/// Limits and counts the operations in one queue, and repeats the gate's
/// checks when they leave it. An operation that has waited is thus treated as
/// if it had only just arrived. Functions that reject an operation add its
/// error to `ready`.
class wait_ledger {
public:
  /// `waits` and `waited_us` are the statistics of the queue.
  wait_ledger(const shard_context& context, std::atomic<uint64_t>& waits,
              std::atomic<uint64_t>& waited_us)
    : context_(context), waits_(waits), waited_us_(waited_us) {}

  /// Rejects the request if the queue is full.
  std::optional<waiting_request> enter(shard_request&& request,
                                       answer_groups& ready);
  /// Ends the wait of a request, without checks.
  void forget(const waiting_request& waiting);
  /// Rejects and forgets the request if its deadline has passed, its epoch has
  /// become stale, or the ledger is closed.
  bool reject_if_obsolete(const waiting_request& waiting, answer_groups& ready);
  /// Ends the wait. False if the request was obsolete.
  bool leave(const waiting_request& waiting, answer_groups& ready);
  /// Rejects and removes the obsolete requests.
  template <class Queue>
  void prune(Queue& queue, answer_groups& ready) {
    auto is_rejected = [&](const waiting_request& waiting) {
      return reject_if_obsolete(waiting, ready);
    };
    queue.erase(std::remove_if(queue.begin(), queue.end(), is_rejected),
                queue.end());
  }
  /// The shard is shutting down.
  void close() {
    closed_ = true;
  }

private:
  errc check(const replica_op& op) const;

  const shard_context& context_;
  std::atomic<uint64_t>& waits_;
  std::atomic<uint64_t>& waited_us_;
  size_t operations_ = 0;
  size_t bytes_ = 0;
  bool closed_ = false;
};

} // namespace covey
