#include "covey/messages/status/change_obstacles.hpp"

#include "covey/core/cluster/ring/epoch.hpp"

#include <algorithm>

namespace covey {

namespace {

bool is_leaving_member(const wire::MemberStatus& m) {
  return m.state() == static_cast<uint32_t>(core::member_state::leaving);
}

/// What only the member itself knows.
void add_own_obstacles(const wire::StatusReply& own, bool others_are_done,
                       std::vector<std::string>& out) {
  if (auto slots = statistic_named(own, "moves.stuck"); slots > 0)
    out.push_back(own.node() + " has no usable source for "
                  + std::to_string(slots)
                  + " slots; start or remove any member that is down");
  if (auto hints = statistic_named(own, "hints.pending");
      hints > 0 && others_are_done)
    out.push_back(own.node() + " has " + std::to_string(hints)
                  + " hints left to replay; their replicas must be up and "
                    "have disk space");
}

} // namespace

uint64_t statistic_named(const wire::StatusReply& s, std::string_view name) {
  for (const auto& x : s.statistics())
    if (x.name() == name)
      return x.value();
  return 0;
}

bool has_failing_storage(const wire::StatusReply& s) {
  return statistic_named(s, "disk.failing") != 0
         || statistic_named(s, "raft.failing_workers") != 0;
}

std::vector<std::string> obstacles_to_change(const wire::StatusReply& s,
                                             const member_asker& ask) {
  std::vector<std::string> result;
  if (s.changes_size() == 0 || s.changes(0).waiting())
    return result;
  auto copies = [](const wire::MemberStatus& m) {
    return m.slots_copied() < m.slots_to_copy();
  };
  auto all_copied
    = std::none_of(s.members().begin(), s.members().end(), copies);
  // Among healthy members, sources and hints are only a matter of time.
  auto has_faults
    = std::any_of(s.members().begin(), s.members().end(), [](const auto& m) {
        return !m.up() || m.disk_full() || m.stalled() || m.catching_up();
      });
  std::vector<wire::MemberStatus> movers;
  for (const auto& m : s.members()) {
    if (copies(m) && (!m.up() || m.disk_full())) {
      result.push_back(
        m.name() + (m.up() ? " has a full disk and " : " is down and has ")
        + std::to_string(m.slots_to_copy() - m.slots_copied())
        + " slots left to copy; "
        + (m.up() ? "delete data, grow its disk, or cancel the change"
                  : "start it, or remove it"));
    } else if (has_faults && m.up()
               && (copies(m) || (all_copied && is_leaving_member(m)))) {
      movers.push_back(m);
    }
  }
  for (const auto& own : ask(movers))
    add_own_obstacles(own, all_copied, result);
  return result;
}

} // namespace covey
