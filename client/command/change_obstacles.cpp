#include "covey/client/command/change_obstacles.hpp"

#include "covey/client/common/ask_members.hpp"
#include "covey/messages/status/change_obstacles.hpp"

#include <algorithm>
#include <chrono>

namespace covey::client {

namespace {

constexpr auto mover_timeout = std::chrono::milliseconds{2000};

} // namespace

std::vector<std::string> change_obstacles(const options& opts,
                                          const wire::StatusReply& s) {
  return obstacles_to_change(s, [&opts](const auto& members) {
    std::vector<node_address> movers;
    for (const auto& m : members)
      if (auto where = parse_node_address(m.address()))
        movers.push_back(*where);
    return ask_members(movers, opts,
                       std::min(mover_timeout, opts.request.timeout));
  });
}

std::string obstacles_text(const std::vector<std::string>& reasons) {
  std::string result;
  for (const auto& reason : reasons)
    result += "the change is blocked: " + reason + '\n';
  return result;
}

} // namespace covey::client
