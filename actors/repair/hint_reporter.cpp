#include "covey/actors/repair/hint_reporter.hpp"

#include "covey/core/leaderless/repair/hint_report.hpp"

#include <algorithm>
#include <memory>

namespace covey {

namespace {

constexpr uint64_t reports_per_margin = 4;
constexpr size_t reports_per_tick = 16;

/// Empty if gossip says enough, or if a shard has not reported yet.
std::string make_report(const node_context& node, uint64_t interval_ms) {
  core::hint_report result{UINT64_MAX, {}};
  auto oldest_ms = UINT64_MAX;
  for (uint32_t shard = 0; shard < node.shards; ++shard) {
    auto part = std::atomic_load(&node.disk.hint_reports[shard]);
    if (!part)
      return {};
    result.as_of_ms = std::min(result.as_of_ms, part->as_of_ms);
    result.slots.insert(part->slots);
    oldest_ms = std::min<uint64_t>(oldest_ms, node.disk.oldest_hint_ms[shard]);
  }
  if (const uint64_t since = node.cluster.moves.left_over_since_ms; since != 0)
    result.as_of_ms = std::min(result.as_of_ms, since);
  return oldest_ms + interval_ms <= result.as_of_ms ? core::encode(result)
                                                    : std::string{};
}

} // namespace

void hint_reporter::tick(const node_context& node, size_t members,
                         uint64_t margin_ms, const sender& send) {
  auto now_ms = node.wall_us() / 1000;
  if (report_.empty() && margin_ms != 0 && now_ms >= due_ms_) {
    auto interval_ms = margin_ms / reports_per_margin;
    due_ms_ = now_ms + interval_ms;
    report_ = make_report(node, interval_ms);
    next_member_ = 0;
  }
  if (report_.empty())
    return;
  auto end = std::min(next_member_ + reports_per_tick, members);
  for (; next_member_ < end; ++next_member_)
    send(static_cast<core::member_index>(next_member_), report_);
  if (next_member_ == members)
    report_.clear();
}

} // namespace covey
