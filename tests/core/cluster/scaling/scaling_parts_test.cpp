// The calendar, growth, and the keys that are asked for most.

#define CAF_SUITE core.scaling_parts

#include "covey/core/cluster/scaling/calendar.hpp"
#include "covey/core/cluster/scaling/growth.hpp"
#include "covey/core/cluster/scaling/scaling_basis.hpp"

#include <caf/test/unit_test.hpp>

#include <string>
#include <vector>

namespace scaling_parts_test {

using namespace covey::core;

namespace {

constexpr uint64_t hour = 3600;
/// Monday 1970-01-05.
constexpr uint64_t monday = hour * 24 * 4;

scaling_hours at(const char* entry, uint64_t date_s) {
  auto x = parse_calendar_entry(entry);
  if (!x)
    CAF_FAIL("refused: " << entry);
  return hours_at({*x}, date_s);
}

} // namespace

CAF_TEST(an entry holds at its hours) {
  const auto* entry = "mon-fri 07:30-19:00 least 5";
  CAF_CHECK_EQUAL(at(entry, monday + 7 * hour + 1799).least_nodes, 0u);
  CAF_CHECK_EQUAL(at(entry, monday + 7 * hour + 1800).least_nodes, 5u);
  CAF_CHECK_EQUAL(at(entry, monday + 19 * hour).least_nodes, 0u);
  CAF_CHECK_EQUAL(at(entry, monday + (5 * 24 + 12) * hour).least_nodes, 0u);
  CAF_CHECK_EQUAL(at("sat,sun 00:00-24:00 most 4", monday - hour).most_nodes,
                  4u);
}

CAF_TEST(a night belongs to the day on which it begins) {
  const auto* entry = "fri 22:00-06:00 quiet";
  CAF_CHECK(at(entry, monday + (4 * 24 + 23) * hour).quiet);
  CAF_CHECK(at(entry, monday + (5 * 24 + 5) * hour).quiet);
  CAF_CHECK(!at(entry, monday + (5 * 24 + 6) * hour).quiet);
  CAF_CHECK(!at(entry, monday + (4 * 24 + 5) * hour).quiet);
  CAF_CHECK(at("sun 22:00-06:00 quiet", monday + hour).quiet);
  CAF_CHECK(at("daily 00:00-00:00 quiet", monday + 5 * hour).quiet);
}

CAF_TEST(what is no entry is refused) {
  for (const auto* text :
       {"", "mon", "mon 08:00-09:00", "mon 8-9 quiet", "mon 08:00-25:00 quiet",
        "mon 24:00-02:00 quiet", "mon 08:00-09:60 quiet",
        "moon 08:00-09:00 quiet", "mon 08:00-09:00 least",
        "mon 08:00-09:00 least 0", "mon 08:00-09:00 least x",
        "mon 08:00-09:00 quiet now", "mon- 08:00-09:00 quiet",
        "mon 08:00 09:00 quiet"})
    if (parse_calendar_entry(text))
      CAF_ERROR("taken: " << text);
}

CAF_TEST(a calendar that asks for more nodes than it allows is refused) {
  auto problem = [](const std::vector<const char*>& entries, uint32_t least = 3,
                    uint32_t most = 64) {
    std::vector<calendar_entry> calendar;
    for (const auto* text : entries)
      calendar.push_back(parse_calendar_entry(text).value());
    return calendar_problem(calendar, least, most);
  };
  CAF_CHECK_EQUAL(problem({}), "");
  CAF_CHECK_EQUAL(
    problem({"daily 08:00-18:00 least 6", "daily 18:00-08:00 most 4",
             "sun 00:00-24:00 quiet"}),
    "");
  CAF_CHECK_EQUAL(
    problem({"tue 08:30-18:00 least 65"}),
    "on tue at 08:30 the minimum of 65 nodes exceeds the maximum of 64 nodes");
  // Only on Saturdays, until six.
  CAF_CHECK_EQUAL(
    problem({"fri 22:00-06:00 least 6", "sat 05:00-12:00 most 4"}),
    "on sat at 05:00 the minimum of 6 nodes exceeds the maximum of 4 nodes");
  CAF_CHECK(!problem({"daily 22:00-06:00 most 2"}).empty());
}

CAF_TEST(what a cluster goes by can be told in a line) {
  scaling_basis x;
  x.goals.busy = 0.5;
  x.goals.p99_us = 7'000;
  x.goals.most_nodes = 9;
  x.hours = {5, 8, true};
  auto y = parse_scaling_basis(to_string(x));
  CAF_REQUIRE(y.has_value());
  CAF_CHECK_EQUAL(y->goals.busy, 0.5);
  CAF_CHECK_EQUAL(y->goals.disk, 0.75);
  CAF_CHECK_EQUAL(y->goals.p99_us, 7'000u);
  CAF_CHECK_EQUAL(y->goals.least_nodes, 3u);
  CAF_CHECK_EQUAL(y->goals.most_nodes, 9u);
  CAF_CHECK_EQUAL(y->hours.least_nodes, 5u);
  CAF_CHECK_EQUAL(y->hours.most_nodes, 8u);
  CAF_CHECK(y->hours.quiet);
  for (const auto* text : {"", "a node is to be added", "busy-percent=60",
                           "busy-percent=x disk-percent=75"})
    CAF_CHECK(!parse_scaling_basis(text));
}

CAF_TEST(growth is told once it was looked at for half an hour) {
  growth x;
  for (uint64_t t = 0; t < 1800; t += 10)
    x.note(t, 5 * t);
  CAF_CHECK_EQUAL(x.per_s(), 0);
  x.note(1800, 9000);
  CAF_CHECK_EQUAL(x.per_s(), 5);
  x.forget();
  CAF_CHECK_EQUAL(x.per_s(), 0);
}

} // namespace scaling_parts_test
