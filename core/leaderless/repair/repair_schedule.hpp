// Decides which anti-entropy session this node starts next.

#pragma once

#include "covey/core/leaderless/repair/repair_requests.hpp"
#include "covey/core/leaderless/repair/repair_view.hpp"

#include <random>

namespace covey::core {

enum class repair_reason : uint8_t { periodic, doubt, marks, request, manual };

/// The work of one session. Only a request can set `gives`.
struct repair_task : comparison_job {
  repair_reason why = repair_reason::periodic;
  /// Sorted.
  std::vector<uint16_t> slots;
};

/// A disk in doubt comes first, then the slot mover's requests, then slots that
/// are marked for repair, and then the periodic sessions.
class repair_schedule {
public:
  repair_schedule(repair_view& peers, uint64_t interval_ms, uint64_t retry_ms)
    : marks_interval_ms(std::min<uint64_t>(10'000, interval_ms)), peers_(peers),
      interval_ms_(interval_ms), retry_ms_(retry_ms) {}

  /// `doubted_since_us` is 0 while the disk is trusted.
  std::optional<repair_task> next(uint64_t now_ms, uint64_t doubted_since_us,
                                  std::mt19937_64& random);
  void ended(const repair_task& task, bool complete, uint64_t now_ms);
  /// Ignores the slots that the job cannot compare.
  void request(const comparison_job& job, const std::vector<uint16_t>& slots);
  /// Call when the epoch has changed, or a peer may have become reachable.
  void reconsider() {
    next_due_ms_ = 0;
  }
  /// Call when the index `m` has been given to a new member.
  void forget(member_index m);

  /// How often marks are read from the shards, and compared with each peer.
  const uint64_t marks_interval_ms;
  std::map<group_and_peer, std::set<uint16_t>> marks;
  repair_requests requests;

private:
  std::optional<repair_task> next_in_doubt(uint64_t now_ms, uint64_t since_us);
  std::optional<repair_task> next_periodic(uint64_t now_ms,
                                           std::mt19937_64& random);

  repair_view& peers_;
  uint64_t interval_ms_;
  uint64_t retry_ms_;
  std::map<group_and_peer, uint64_t> due_ms_, marks_due_ms_, doubt_due_ms_;
  /// No periodic session is due before this time.
  uint64_t next_due_ms_ = 0;
};

} // namespace covey::core
