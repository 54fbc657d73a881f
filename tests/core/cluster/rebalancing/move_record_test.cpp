#define CAF_SUITE core.move_record

#include "covey/core/cluster/rebalancing/move_record.hpp"

#include <caf/test/unit_test.hpp>

namespace move_record_test {

using namespace covey::core;

CAF_TEST(slots that follow each other take a few bytes) {
  move_record x{{1, 7}, {}};
  for (uint32_t i = 0; i < 16384; ++i)
    x.done.push_back({5, static_cast<uint16_t>(i)});
  x.done.push_back({6, 0});
  x.done.push_back({6, 2});
  auto bytes = encode(x);
  CAF_CHECK_EQUAL(bytes.size(), 18u + 3 * 8);
  auto y = decode_move_record(bytes);
  CAF_REQUIRE(y);
  CAF_CHECK(y->since == x.since);
  CAF_CHECK(y->done == x.done);
}

CAF_TEST(what is damaged is no record) {
  move_record x{{1, 7}, {{5, 1}, {5, 2}, {7, 16383}}};
  auto bytes = encode(x);
  CAF_CHECK(decode_move_record(bytes));
  for (size_t i = 0; i < bytes.size(); ++i)
    CAF_CHECK(!decode_move_record(bytes.substr(0, i)));
  CAF_CHECK(!decode_move_record(bytes + "x"));
  // Past the last slot.
  auto beyond = bytes;
  beyond.back() = 1;
  CAF_CHECK(!decode_move_record(beyond));
  // Two runs that are one.
  move_record y{{1, 7}, {{5, 1}, {5, 3}}};
  auto split = encode(y);
  split[split.size() - 3] = 2;
  CAF_CHECK(!decode_move_record(split));
}

} // namespace move_record_test
