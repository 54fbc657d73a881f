#include "covey/messages/status/data_centres.hpp"

#include <algorithm>
#include <map>
#include <string_view>

namespace covey {

namespace {

/// By member.
std::map<std::string_view, backlog> kept_in(const wire::StatusReply& status) {
  constexpr std::pair<std::string_view, uint64_t backlog::*> parts[]
    = {{"hints.pending.", &backlog::hints},
       {"hints.bytes.", &backlog::bytes},
       {"hints.waiting_s.", &backlog::waiting_s}};
  std::map<std::string_view, backlog> result;
  for (const auto& x : status.statistics())
    for (const auto& [start, part] : parts)
      if (std::string_view name = x.name();
          name.substr(0, start.size()) == start)
        result[name.substr(start.size())].*part = x.value();
  return result;
}

} // namespace

void backlog::add(const backlog& x) {
  hints += x.hints;
  bytes += x.bytes;
  waiting_s = std::max(waiting_s, x.waiting_s);
}

bool is_connected(const wire::MemberStatus& m) {
  return m.up();
}

bool is_healthy(const wire::MemberStatus& m) {
  return m.health() == 0;
}

std::vector<data_centre>
data_centres_of(const wire::StatusReply& status,
                bool (*is_up)(const wire::MemberStatus&)) {
  auto kept = kept_in(status);
  std::map<std::string, data_centre> found;
  for (const auto& m : status.members()) {
    auto& x = found[m.data_centre()];
    (is_up(m) ? x.up : x.away).push_back(m.name());
    if (auto i = kept.find(m.name()); i != kept.end())
      x.lacks.add(i->second);
  }
  std::vector<data_centre> result;
  for (auto& [name, x] : found) {
    x.name = name;
    result.push_back(std::move(x));
  }
  return result;
}

} // namespace covey
