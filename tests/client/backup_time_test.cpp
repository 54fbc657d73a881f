#define CAF_SUITE client.backup_time

#include "covey/client/backup/backup_time.hpp"

#include <caf/test/unit_test.hpp>

namespace backup_time_test {

using covey::client::parse_time;

CAF_TEST(a time may lack its seconds and have any zone) {
  constexpr uint64_t day_ms = 86'400'000;
  for (const auto* text :
       {"1970-01-02T00:00:00Z", "1970-01-02 00:00Z", "1970-01-02T01:00+01",
        "1970-01-02 01:30:00 +0130", "1970-01-01T19:00:00-05:00"})
    CAF_CHECK_EQUAL(parse_time(text, 0).value_or(0), day_ms);
  for (const auto* text :
       {"1970-01-02T00:00:00.2509Z", "1970-01-02 00:00:00,25+00:00"})
    CAF_CHECK_EQUAL(parse_time(text, 0).value_or(0), day_ms + 250);
}

CAF_TEST(a time without a zone or outside the calendar is refused) {
  for (const auto* text :
       {"", "2027-01-05", "2027-01-05T14:03:00", "2027-02-30T00:00Z",
        "2027-01-05T14:03Zx", "1969-12-31T23:59Z", "infinite-future"})
    CAF_CHECK(!parse_time(text, 0));
}

} // namespace backup_time_test
