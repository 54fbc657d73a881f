#include "covey/tests/simulation/checks/key_history.hpp"

#include "covey/core/base/check.hpp"
#include "covey/tests/core/redis/redis_calls.hpp"

#include <algorithm>
#include <set>
#include <tuple>

namespace covey::simulation {

namespace {

/// Applies the event; false if it cannot come next.
bool apply_event(const key_event& event, core::value_state& state) {
  if (event.command.empty()) {
    auto is_due = state.expires_at_ms == event.expires_at_ms;
    state.remove();
    return is_due;
  }
  auto reply
    = core::encode(core::test::call_on_value(event.command, state, {}));
  return event.reply ? reply == *event.reply : state.changed;
}

} // namespace

bool is_linearizable(const std::vector<key_event>& events) {
  COVEY_CHECK(events.size() <= 64);
  // The events placed so far, and the value and expiry that they leave.
  using position = std::tuple<uint64_t, std::optional<std::string>, uint64_t>;
  std::set<position> visited;
  std::vector<position> stack(1);
  while (!stack.empty()) {
    auto [placed, value, expiry] = std::move(stack.back());
    stack.pop_back();
    auto first_end = UINT64_MAX;
    for (size_t i = 0; i < events.size(); ++i)
      if ((placed >> i & 1) == 0 && events[i].reply)
        first_end = std::min(first_end, events[i].end_us);
    if (first_end == UINT64_MAX)
      return true;
    for (size_t i = 0; i < events.size(); ++i) {
      core::value_state state{value, expiry, false, false};
      if ((placed >> i & 1) != 0 || events[i].start_us > first_end
          || !apply_event(events[i], state))
        continue;
      position next{placed | uint64_t{1} << i, state.value,
                    state.expires_at_ms};
      if (visited.insert(next).second)
        stack.push_back(std::move(next));
    }
  }
  return false;
}

std::string to_string(const std::vector<key_event>& events) {
  std::string result;
  for (const auto& x : events) {
    result += " | " + std::to_string(x.start_us / 1000) + " to "
              + std::to_string(x.end_us / 1000)
              + " ms:" + (x.command.empty() ? " expiry" : "");
    for (const auto& word : x.command)
      result += " " + word;
    auto reply = core::decode_reply(x.reply.value_or(""));
    result += " -> ";
    if (!reply)
      result += "unknown";
    else if (reply->what == core::reply::kind::integer)
      result += std::to_string(reply->number);
    else
      result += reply->text.empty() ? "nil" : reply->text;
  }
  return result;
}

} // namespace covey::simulation
