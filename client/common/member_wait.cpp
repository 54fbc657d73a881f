#include "covey/client/common/member_wait.hpp"

#include "covey/client/common/ask_members.hpp"
#include "covey/client/common/keyspace_status.hpp"
#include "covey/client/common/polling.hpp"
#include "covey/client/common/tool_error.hpp"

#include <algorithm>
#include <cstdio>
#include <thread>

namespace covey::client {

namespace {

/// Lets admitted writes finish, and the nodes update their counts of hints.
constexpr auto settle_time = std::chrono::milliseconds{1500};
constexpr auto survey_interval = std::chrono::milliseconds{250};

bool has_no_hints(const wire::StatusReply& x) {
  return std::none_of(x.statistics().begin(), x.statistics().end(),
                      [](const wire::Statistic& s) {
                        return s.name() == "hints.pending" && s.value() > 0;
                      });
}

} // namespace

member_wait::member_wait(const wire::StatusReply& status,
                         const cluster_options& access,
                         std::chrono::milliseconds patience)
  : access_(access), patience_(patience) {
  for (const auto& member : status.members())
    members_.push_back(
      parse_node_address(member.address()).value_or(node_address{}));
}

void member_wait::until(const member_test& test) const {
  auto waiting = members_;
  for (poll_schedule polls{survey_interval}; polls.next();) {
    auto replies = ask_members(waiting, access_, patience_);
    std::vector<node_address> rest;
    for (size_t i = 0; i < replies.size(); ++i) {
      if (replies[i].code() != 0)
        throw tool_error{"all members must be up, but " + to_string(waiting[i])
                         + " does not respond: " + replies[i].text()};
      if (!test(replies[i]))
        rest.push_back(waiting[i]);
    }
    waiting = std::move(rest);
    if (waiting.empty())
      return;
  }
  throw tool_error{"interrupted"};
}

void member_wait::until_settled(const wire::KeyspaceStatus& keyspace) const {
  until([&keyspace](const wire::StatusReply& x) {
    const auto* own = find_keyspace(x, keyspace.name());
    return own != nullptr && own->read_only();
  });
  std::this_thread::sleep_for(settle_time);
  if (is_linearizable(keyspace))
    return;
  std::fprintf(stderr, "waiting for hints to be replayed\n");
  until(has_no_hints);
}

} // namespace covey::client
