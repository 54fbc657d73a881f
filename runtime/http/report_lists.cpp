#include "covey/runtime/http/report_lists.hpp"

#include "covey/core/base/printable.hpp"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>
#include <vector>

namespace covey::runtime {

namespace {

using core::escaped_text;
using nlohmann::json;
using member_event = wire::MemberReport::Event;

constexpr size_t max_list_rows = 100;
/// Members notice an event within this time of each other.
constexpr uint64_t same_event_us = 10'000'000;

template <class Item>
using report_list = const google::protobuf::RepeatedPtrField<Item>& (
  wire::MemberReport::*)() const;

/// The items of all reports, each with its member's name. Newest first.
template <class Item>
std::vector<std::pair<const Item*, std::string_view>>
newest_of_all(const cluster_survey& survey, report_list<Item> list) {
  std::vector<std::pair<const Item*, std::string_view>> result;
  for (const auto& [id, report] : survey.reports)
    for (const auto& x : (report.*list)())
      result.emplace_back(&x, report.status().node());
  std::stable_sort(result.begin(), result.end(),
                   [](const auto& x, const auto& y) {
                     return x.first->date_us() > y.first->date_us();
                   });
  return result;
}

json merged_events(const cluster_survey& survey,
                   report_list<member_event> list) {
  struct group {
    /// The earliest.
    const member_event* event;
    std::set<std::string_view> members;
  };
  std::vector<group> groups;
  std::map<std::string_view, size_t> latest;
  for (auto [event, member] : newest_of_all(survey, list)) {
    auto i = latest.find(event->text());
    if (i != latest.end()
        && groups[i->second].event->date_us() - event->date_us() < same_event_us
        && groups[i->second].members.insert(member).second) {
      groups[i->second].event = event;
    } else if (groups.size() < max_list_rows) {
      latest[event->text()] = groups.size();
      groups.push_back({event, {member}});
    }
  }
  std::stable_sort(groups.begin(), groups.end(),
                   [](const auto& x, const auto& y) {
                     return x.event->date_us() > y.event->date_us();
                   });
  auto result = json::array();
  for (const auto& [event, members] : groups)
    result.push_back({{"date_ms", event->date_us() / 1'000},
                      {"severity", event->severity()},
                      {"text", escaped_text(event->text())},
                      {"members", members}});
  return result;
}

} // namespace

json events_json(const cluster_survey& survey) {
  return merged_events(survey, &wire::MemberReport::events);
}

json warnings_json(const cluster_survey& survey, const core::permissions& may) {
  return may.has(core::cluster_role::admin)
           ? merged_events(survey, &wire::MemberReport::warnings)
           : json{};
}

json hot_keys_json(const cluster_survey& survey, const core::permissions& may) {
  struct hot_key {
    const wire::HotKey* hottest = nullptr;
    std::set<std::string_view> members;
  };
  std::map<std::pair<std::string_view, std::string_view>, hot_key> by_key;
  for (const auto& [id, report] : survey.reports)
    for (const auto& x : report.status().hot_keys()) {
      if (!may.has(core::keyspace_right::read, x.keyspace()))
        continue;
      auto& found = by_key[{x.keyspace(), x.key()}];
      if (found.hottest == nullptr || found.hottest->permille() < x.permille())
        found.hottest = &x;
      found.members.insert(report.status().node());
    }
  std::vector<hot_key> keys;
  keys.reserve(by_key.size());
  for (auto& [key, x] : by_key)
    keys.push_back(std::move(x));
  std::stable_sort(keys.begin(), keys.end(), [](const auto& x, const auto& y) {
    return x.hottest->permille() > y.hottest->permille();
  });
  keys.resize(std::min(keys.size(), max_list_rows));
  auto result = json::array();
  for (const auto& [x, members] : keys)
    result.push_back({{"keyspace", x->keyspace()},
                      {"key", escaped_text(x->key())},
                      {"permille", x->permille()},
                      {"members", members}});
  return result;
}

json slow_commands_json(const cluster_survey& survey,
                        const core::permissions& may) {
  auto commands = newest_of_all<wire::MemberReport::SlowCommand>(
    survey, &wire::MemberReport::slow_commands);
  commands.resize(std::min(commands.size(), max_list_rows));
  auto result = json::array();
  for (auto [x, member] : commands) {
    auto is_redacted = x->arguments_size() > 1
                       && !may.has(core::keyspace_right::read, x->keyspace());
    auto line = json::array();
    for (int i = 0; i < (is_redacted ? 1 : x->arguments_size()); ++i)
      line.push_back(escaped_text(x->arguments(i)));
    result.push_back({{"date_ms", x->date_us() / 1'000},
                      {"duration_us", x->duration_us()},
                      {"member", member},
                      {"keyspace", x->keyspace()},
                      {"line", std::move(line)},
                      {"redacted", is_redacted},
                      {"client_address", x->client_address()},
                      {"client_name", escaped_text(x->client_name())}});
  }
  return result;
}

} // namespace covey::runtime
