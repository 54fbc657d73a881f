#define CAF_SUITE core.damaged_records

#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/leaderless/repair/damaged_records.hpp"

#include <caf/test/unit_test.hpp>

namespace damaged_records_test {

using namespace covey::core;

namespace {

std::string record_of(uint64_t counter, std::string_view value) {
  record x;
  x.siblings.push_back({{1, counter}, counter * 1000, 0, {}, false, value});
  for (uint64_t i = 1; i <= counter; ++i)
    x.seen.advance({1, i});
  std::string result;
  encode(x, result);
  return result;
}

range_page merged(const std::vector<range_page>& pages) {
  return merge_pages(pages, conflict_policy::lww).value_or(range_page{});
}

} // namespace

CAF_TEST(the newest record of any replica wins up to the shortest page) {
  auto older = record_of(1, "older");
  auto newer = record_of(2, "newer");
  auto page = merged({{true, "", {{"a", older}, {"b", newer}, {"z", older}}},
                      {false, "m", {{"a", newer}, {"c", older}}}});
  CAF_CHECK(page.is_complete);
  CAF_CHECK_EQUAL(page.end, "m");
  CAF_CHECK((page.records
             == std::map<std::string, std::string>{
               {"a", newer}, {"b", newer}, {"c", older}}));
}

CAF_TEST(a range is incomplete without an undamaged replica) {
  CAF_CHECK(!merged({}).is_complete);
  auto page = merged({{false, "", {{"a", record_of(1, "x")}}}, {}});
  CAF_CHECK(!page.is_complete);
  CAF_CHECK_EQUAL(page.records.size(), 1U);
}

CAF_TEST(a record that cannot be decoded repairs nothing) {
  CAF_CHECK(!merge_pages({{true, "", {{"a", "?"}}}}, conflict_policy::lww));
}

CAF_TEST(a record below the damage stays unless it may have been purged) {
  auto older = record_of(1, "older");
  auto newer = record_of(2, "newer");
  constexpr auto policy = conflict_policy::lww;
  CAF_CHECK_EQUAL(repaired_record(older, "", 1, policy), older);
  CAF_CHECK_EQUAL(repaired_record(older, "", 2, policy), "");
  CAF_CHECK_EQUAL(repaired_record(older, newer, 0, policy), newer);
  CAF_CHECK_EQUAL(repaired_record(newer, older, 0, policy), newer);
  CAF_CHECK_EQUAL(repaired_record("", older, 9, policy), older);
}

CAF_TEST(a page survives its encoding) {
  for (auto is_complete : {false, true}) {
    range_page page{is_complete, "end", {{"a", "1"}, {"b", "2"}}};
    auto copy = decode_range_page(encode(page)).value_or(range_page{});
    CAF_CHECK(copy.is_complete == is_complete && copy.end == page.end
              && copy.records == page.records);
  }
  CAF_CHECK(!decode_range_page("\x02"));
}

} // namespace damaged_records_test
