// The order in which a shard runs competing read-modify-write rounds.

#pragma once

#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_request.hpp"
#include "covey/core/leaderless/caspaxos/turn_queue.hpp"

#include <cstdint>
#include <vector>

namespace covey {

/// Holds back a prepare while another round on its key is in progress.
class round_scheduler {
public:
  /// How long an unresponsive executor blocks other rounds on a key.
  static constexpr uint64_t timeout_us = 500'000;

  explicit round_scheduler(const shard_context& context) : context_(context) {}

  /// Takes a prepare, accept or release. Appends the requests that can run now
  /// to `runnable`, and adds errors for superseded prepares to `ready`.
  void submit(shard_request request, std::vector<shard_request>& runnable,
              answer_groups& ready);
  /// Ends rounds that have timed out, and returns the prepares that can run.
  std::vector<shard_request> expire();

private:
  const shard_context& context_;
  core::turn_queue<shard_request> turns_;
};

} // namespace covey
