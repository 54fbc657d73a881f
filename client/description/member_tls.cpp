#include "covey/client/description/member_tls.hpp"

#include "covey/client/common/ask_members.hpp"

#include <algorithm>

namespace covey::client {

namespace {

bool dials_with_tls(const wire::StatusReply& status) {
  const auto& all = status.statistics();
  return std::any_of(all.begin(), all.end(), [](const wire::Statistic& x) {
    return x.name() == "security.dials_with_tls" && x.value() != 0;
  });
}

} // namespace

failure check_members_use_tls(const common_arguments& opts, client& kv) {
  auto status = kv.status(opts.request);
  if (status.code() != 0)
    return {static_cast<errc>(status.code()), status.text()};
  std::vector<node_address> members;
  for (const auto& member : status.members())
    if (auto address = parse_node_address(member.address()))
      members.push_back(*address);
  auto replies = ask_members(members, opts, opts.request.timeout);
  replies.push_back(status);
  for (const auto& reply : replies)
    if (reply.code() == 0 && !dials_with_tls(reply))
      return {errc::change_refused,
              "access control needs TLS between the nodes, but member "
                + reply.node()
                + " connects without it; see 'Enable TLS' in the security "
                  "guide"};
  return {};
}

} // namespace covey::client
