#include "covey/client/command/data_centres.hpp"

#include "covey/client/common/table.hpp"

#include <algorithm>

namespace covey::client {

namespace {

using nlohmann::ordered_json;

/// Of a long list a line has only the beginning; --json has them all.
constexpr size_t shown_names = 16;

std::string names_text(const std::vector<std::string>& names) {
  std::string result;
  for (size_t i = 0; i < std::min(names.size(), shown_names); ++i)
    result += (i == 0 ? "" : " ") + names[i];
  if (names.size() > shown_names)
    result += " and " + std::to_string(names.size() - shown_names) + " more";
  return result.empty() ? "-" : result;
}

std::string called(const std::string& name) {
  return name.empty() ? "(none)" : name;
}

} // namespace

std::string data_centres_text(const std::vector<data_centre>& all) {
  if (all.size() < 2)
    return {};
  table t{{"DATA CENTRE", "UP", "MEMBERS UP", "NOT UP"}};
  for (const auto& x : all)
    t.add({called(x.name),
           std::to_string(x.up.size()) + " of " + std::to_string(x.members()),
           names_text(x.up), names_text(x.away)});
  return '\n' + t.str();
}

ordered_json data_centres_json(const std::vector<data_centre>& all) {
  auto result = ordered_json::array();
  for (const auto& x : all)
    result.push_back({{"name", x.name},
                      {"members", x.members()},
                      {"up", x.up},
                      {"not_up", x.away}});
  return result;
}

data_centre_lags::data_centre_lags(const wire::StatusReply& members) {
  for (const auto& m : members.members())
    silent_.emplace_back(m.data_centre(), m.name());
  auto all = data_centres_of(members, is_connected);
  has_lost_one_ = std::any_of(all.begin(), all.end(), [](const auto& x) {
    return x.up.empty();
  });
  for (const auto& x : all)
    for (const auto& y : all)
      if (x.name != y.name)
        lags_.push_back({x.name, y.name, {}});
}

void data_centre_lags::add(const wire::StatusReply& answer) {
  auto who = std::find_if(silent_.begin(), silent_.end(), [&](const auto& x) {
    return x.second == answer.node();
  });
  if (answer.code() != 0 || who == silent_.end())
    return;
  auto here = who->first;
  silent_.erase(who);
  for (const auto& there : data_centres_of(answer, is_connected))
    for (auto& x : lags_)
      if (x.name == there.name && x.behind == here)
        x.lacks.add(there.lacks);
  for (const auto& x : answer.statistics())
    if (x.name() == "repair.marked_slots")
      marked_slots_ += x.value();
}

std::vector<std::string>
data_centre_lags::silent_in(const std::string& data_centre) const {
  std::vector<std::string> result;
  for (const auto& [where, name] : silent_)
    if (where == data_centre)
      result.push_back(name);
  return result;
}

std::string data_centre_lags::str() const {
  std::string result;
  for (const auto& x : lags_) {
    auto silent = silent_in(x.behind);
    if (x.lacks.hints == 0 && silent.empty())
      continue;
    result += called(x.name)
              + (x.lacks.hints > 0 ? " is behind " : " may be behind ")
              + called(x.behind);
    if (x.lacks.hints > 0)
      result += ": " + std::to_string(x.lacks.hints) + " hints pending, "
                + show_bytes(x.lacks.bytes);
    if (x.lacks.waiting_s > 0)
      result += ", oldest at most " + show_seconds(x.lacks.waiting_s);
    if (!silent.empty())
      result += "; no response from " + names_text(silent);
    result += '\n';
  }
  if (marked_slots_ > 0)
    result += std::to_string(marked_slots_)
              + " slots are marked for repair: replicas are missing writes "
                "that hints do not cover\n";
  if (!result.empty())
    return result;
  // Linearizable keyspaces keep no hints.
  return has_lost_one_
           ? "no hints are pending, but a data centre is unreachable\n"
           : "all data centres are up to date with each other\n";
}

void data_centre_lags::add_to(ordered_json& object) const {
  auto lags = ordered_json::array();
  for (const auto& x : lags_)
    lags.push_back({{"data_centre", x.name},
                    {"behind", x.behind},
                    {"hints", x.lacks.hints},
                    {"hint_bytes", x.lacks.bytes},
                    {"waiting_s", x.lacks.waiting_s},
                    {"complete", silent_in(x.behind).empty()}});
  auto unanswered = ordered_json::array();
  for (const auto& x : silent_)
    unanswered.push_back(x.second);
  object["lags"] = std::move(lags);
  object["unanswered"] = std::move(unanswered);
  object["marked_slots"] = marked_slots_;
}

} // namespace covey::client
