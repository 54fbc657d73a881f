#include "covey/runtime/startup/survey.hpp"

#include "covey/messages/member_changes.hpp"
#include "covey/messages/network/socket.hpp"
#include "covey/runtime/config/config_cluster.hpp"

#include <set>
#include <utility>

namespace covey::runtime {

namespace {

void read_answer(const wire::StatusReply& status, core::survey_answer& out) {
  out.cluster = status.cluster();
  if (status.code() == 0) {
    out.found = core::survey_answer::kind::member;
    for (const auto& m : status.members())
      out.members.push_back(m.name());
  } else if (auto node = described_node(status.empty_node())) {
    out.found = core::survey_answer::kind::empty;
    out.node = std::move(*node);
    out.founding_hash = status.founding_hash();
  } else {
    out.problem = status.text();
  }
}

} // namespace

survey take_survey(const inquiry& ask, const std::vector<node_address>& nodes) {
  survey result;
  std::vector<core::survey_answer> unresolved;
  std::set<std::string> seen;
  for (const auto& node : nodes) {
    core::survey_answer answer;
    answer.address = address_text(node);
    auto ips = network::resolve(node.host, answer.problem);
    if (ips.empty())
      unresolved.push_back(answer);
    for (const auto& ip : ips) {
      if (!seen.insert(address_text({ip, node.port})).second)
        continue;
      result.addresses.push_back({ip, node.port});
      result.answers.push_back(answer);
      if (ip != node.host)
        result.answers.back().address += " at " + ip;
    }
  }
  auto replies = ask.status(result.addresses);
  for (size_t i = 0; i < replies.size(); ++i)
    read_answer(replies[i], result.answers[i]);
  result.answers.insert(result.answers.end(), unresolved.begin(),
                        unresolved.end());
  return result;
}

} // namespace covey::runtime
