#include "covey/core/cluster/scaling/calendar.hpp"

#include "covey/core/base/parsing.hpp"

#include <algorithm>
#include <array>

namespace covey::core {

namespace {

constexpr std::array<std::string_view, 7> day_names{"mon", "tue", "wed", "thu",
                                                    "fri", "sat", "sun"};
constexpr uint8_t all_days = 0x7f;
constexpr uint16_t day_minutes = 1440;
constexpr uint32_t highest_number = 1024;

std::optional<size_t> day(std::string_view text) {
  const auto* i = std::find(day_names.begin(), day_names.end(), text);
  if (i == day_names.end())
    return std::nullopt;
  return static_cast<size_t>(i - day_names.begin());
}

/// "mon-fri,sun", or "daily"; 0 for anything else.
uint8_t days(std::string_view text) {
  if (text == "daily")
    return all_days;
  unsigned result = 0;
  while (!text.empty()) {
    auto part = take_until(text, ',');
    auto dash = part.find('-');
    auto first = day(part.substr(0, dash));
    auto last
      = dash == std::string_view::npos ? first : day(part.substr(dash + 1));
    if (!first || !last)
      return 0;
    for (auto i = *first; i != *last; i = (i + 1) % day_names.size())
      result |= 1u << i;
    result |= 1u << *last;
  }
  return static_cast<uint8_t>(result);
}

std::optional<uint16_t> minute(std::string_view text) {
  auto hours = to_number<uint32_t>(take_until(text, ':'), 0, 24);
  auto minutes = to_number<uint32_t>(text, 0, 59);
  if (text.size() != 2 || !hours || !minutes
      || *hours * 60 + *minutes > day_minutes)
    return std::nullopt;
  return static_cast<uint16_t>(*hours * 60 + *minutes);
}

bool holds(const calendar_entry& x, size_t weekday, size_t at) {
  auto is_on = [&](size_t which) {
    return (x.days >> (which % day_names.size()) & 1) != 0;
  };
  if (x.from < x.until)
    return is_on(weekday) && at >= x.from && at < x.until;
  return (is_on(weekday) && at >= x.from)
         || (is_on(weekday + day_names.size() - 1) && at < x.until);
}

} // namespace

std::optional<calendar_entry> parse_calendar_entry(std::string_view text) {
  calendar_entry result;
  result.days = days(take_until(text, ' '));
  auto times = take_until(text, ' ');
  auto from = minute(take_until(times, '-'));
  auto until = minute(times);
  auto what = take_until(text, ' ');
  if (result.days == 0 || !from || !until || *from == day_minutes)
    return std::nullopt;
  result.from = *from;
  result.until = *until;
  if (what == "quiet" && text.empty()) {
    result.says.quiet = true;
    return result;
  }
  auto nodes = to_number<uint32_t>(text, 1, highest_number);
  if (!nodes || (what != "least" && what != "most"))
    return std::nullopt;
  (what == "least" ? result.says.least_nodes : result.says.most_nodes) = *nodes;
  return result;
}

scaling_hours hours_at(const std::vector<calendar_entry>& calendar,
                       uint64_t date_s) {
  auto minutes = date_s / 60;
  // 1970 began on a Thursday.
  auto weekday = (minutes / day_minutes + 3) % day_names.size();
  scaling_hours result;
  for (const auto& x : calendar) {
    if (!holds(x, weekday, minutes % day_minutes))
      continue;
    result.least_nodes = std::max(result.least_nodes, x.says.least_nodes);
    result.most_nodes = std::max(result.most_nodes, x.says.most_nodes);
    result.quiet = result.quiet || x.says.quiet;
  }
  return result;
}

std::string calendar_problem(const std::vector<calendar_entry>& calendar,
                             uint32_t least_nodes, uint32_t most_nodes) {
  // What holds changes where an entry begins or ends.
  for (uint64_t day = 0; day < day_names.size(); ++day)
    for (const auto& x : calendar)
      for (uint64_t at : {x.from, x.until}) {
        // Monday 1970-01-05 was the fifth day.
        auto now = hours_at(calendar, ((day + 4) * day_minutes + at) * 60);
        auto least = std::max(least_nodes, now.least_nodes);
        auto most = now.most_nodes == 0 ? most_nodes
                                        : std::min(most_nodes, now.most_nodes);
        if (least <= most)
          continue;
        auto two = [](uint64_t number) {
          return (number < 10 ? "0" : "") + std::to_string(number);
        };
        auto shown = (at / day_minutes + day) % day_names.size();
        return "on " + std::string{day_names[shown]} + " at "
               + two(at % day_minutes / 60) + ":" + two(at % 60)
               + " the minimum of " + std::to_string(least)
               + " nodes exceeds the maximum of " + std::to_string(most)
               + " nodes";
      }
  return {};
}

} // namespace covey::core
