// Sets of slots, and the reports that carry them.

#define CAF_SUITE core.hint_report

#include "covey/core/leaderless/repair/hint_report.hpp"

#include <caf/test/unit_test.hpp>

#include <random>
#include <set>

namespace hint_report_test {

using namespace covey::core;

namespace {

std::set<uint16_t> listed(const slot_set& slots) {
  std::set<uint16_t> result;
  for (uint16_t slot = 0; slot < slot_count; ++slot)
    if (slots.contains(slot))
      result.insert(slot);
  return result;
}

} // namespace

CAF_TEST(reports of any density survive encoding) {
  std::mt19937_64 random{1};
  for (uint64_t permille : {0, 1, 30, 500, 999, 1000}) {
    hint_report x{random(), {}};
    for (uint16_t slot = 0; slot < slot_count; ++slot)
      if (random() % 1000 < permille)
        x.slots.insert(slot);
    auto y = decode_hint_report(encode(x));
    CAF_REQUIRE(y);
    CAF_CHECK_EQUAL(y->as_of_ms, x.as_of_ms);
    CAF_CHECK(listed(y->slots) == listed(x.slots));
  }
}

CAF_TEST(the encoding is frozen) {
  hint_report x{258, {}};
  x.slots.insert(2);
  x.slots.insert(3);
  CAF_CHECK_EQUAL(encode(x), std::string("\1\0\0\0\0\0\0\1\2\2\2\xfc\x7f", 13));
}

CAF_TEST(malformed reports are rejected) {
  hint_report x{7, {}};
  x.slots.insert(100);
  auto bytes = encode(x);
  for (size_t size = 0; size < bytes.size(); ++size)
    CAF_CHECK(!decode_hint_report(bytes.substr(0, size)));
  CAF_CHECK(!decode_hint_report(bytes + '\0'));
  CAF_CHECK(!decode_hint_report('\2' + bytes.substr(1)));
  // A run beyond the last slot, and an empty run.
  CAF_CHECK(!decode_hint_report(bytes.substr(0, 9) + "\1\x80\x80\1"));
  CAF_CHECK(
    !decode_hint_report(bytes.substr(0, 9) + std::string("\0\0\x80\x80\1", 5)));
}

CAF_TEST(a slot counts until the hints of all its targets are gone) {
  hinted_slots x;
  x.add({0, 1}, 5);
  x.add({0, 1}, 6);
  x.add({0, 2}, 6);
  x.forget({0, 1});
  CAF_CHECK(listed(x.all()) == std::set<uint16_t>{6});
  x.forget({0, 2});
  CAF_CHECK(x.all().empty());
}

} // namespace hint_report_test
