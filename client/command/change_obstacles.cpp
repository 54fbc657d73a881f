#include "covey/client/command/change_obstacles.hpp"

#include "covey/client/command/ask_members.hpp"
#include "covey/core/ring/epoch.hpp"

#include <algorithm>
#include <chrono>

namespace covey::client {

namespace {

constexpr auto mover_timeout = std::chrono::milliseconds{2000};

uint64_t statistic_named(const wire::StatusReply& s, const std::string& name) {
  for (const auto& x : s.statistics())
    if (x.name() == name)
      return x.value();
  return 0;
}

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

std::vector<std::string> change_obstacles(const options& opts,
                                          const wire::StatusReply& s) {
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
  std::vector<node_address> movers;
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
      if (auto where = parse_node_address(m.address()))
        movers.push_back(*where);
    }
  }
  for (const auto& own :
       ask_members(movers, opts, std::min(mover_timeout, opts.request.timeout)))
    add_own_obstacles(own, all_copied, result);
  return result;
}

std::string obstacles_text(const std::vector<std::string>& reasons) {
  std::string result;
  for (const auto& reason : reasons)
    result += "the change is blocked: " + reason + '\n';
  return result;
}

} // namespace covey::client
