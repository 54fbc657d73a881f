// The checker of histories where the last write wins: each breaks one rule, or
// bends it as far as it may be.

#define CAF_SUITE simulation.history_lww

#include "covey/tests/simulation/checks/history_fixture.hpp"

#include <caf/test/unit_test.hpp>

namespace history_lww_test {

using namespace covey::simulation;

namespace {

struct lww_fixture : history_fixture {
  lww_fixture() {
    lww = true;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(lww_tests, lww_fixture)

CAF_TEST(the highest stamp wins whoever came last) {
  stamped("a", 0, 10, 7);
  stamped("b", 20, 30, 5);
  get({"a"}, 40, 50, 7);
  CAF_CHECK(sound());
}

CAF_TEST(a lower stamp than one acknowledged is a loss) {
  stamped("a", 0, 10, 7);
  stamped("b", 20, 30, 5);
  get({"b"}, 40, 50, 5);
  CAF_CHECK(complains("misses a, acknowledged"));
}

CAF_TEST(a higher stamp that only fallbacks have counts when handed over) {
  stamped("a", 0, 10, 5);
  log.put(stamped("b", 20, 30, 7)).by_homes = false;
  get({"a"}, 40, 50, 5);
  CAF_CHECK(sound());
  log.handed_over(60);
  CAF_CHECK(sound());
  get({"a"}, 60, 70, 5);
  CAF_CHECK(complains("misses b, acknowledged"));
}

CAF_TEST(a lower stamp than one read goes backwards) {
  log.put(stamped("a", 0, 10, 7)).result = outcome::unknown;
  stamped("b", 0, 10, 5);
  get({"a"}, 20, 30, 7);
  get({"b"}, 40, 50, 5);
  CAF_CHECK(complains("goes backwards"));
}

CAF_TEST(another value than the newest is found) {
  stamped("a", 0, 10, 7);
  stamped("b", 0, 10, 5);
  get({"b"}, 40, 50, 7);
  CAF_CHECK(complains("not the newest"));
}

CAF_TEST(a copy may have another stamp and may not undo a later put) {
  auto a = stamped("a", 0, 10, 5);
  log.put(a).stamps = {{5, 8}, {9, 25}};
  get({"a"}, 12, 15, 9);
  CAF_CHECK(sound());
  stamped("b", 20, 30, 7);
  get({"a"}, 40, 50, 9);
  CAF_CHECK(complains("a copy of which has undone b"));
}

CAF_TEST(
  a copy from before a later put may have the higher stamp by its clock) {
  auto a = stamped("a", 0, 10, 5);
  log.put(a).stamps = {{5, 8}, {9, 9}};
  stamped("b", 20, 30, 7);
  get({"a"}, 40, 50, 9);
  CAF_CHECK(sound());
}

CAF_TEST(several values are too many) {
  stamped("a", 0, 10, 7);
  stamped("b", 0, 10, 7);
  get({"a", "b"}, 40, 50, 7);
  CAF_CHECK(complains("several values"));
}

CAF_TEST(nothing is found only where something may have been deleted) {
  stamped("a", 0, 10, 7);
  get({}, 20, 30, 7);
  CAF_CHECK(complains("nobody deleted it"));
  log.put(stamped("d", 0, 10, 8)).tombstone = true;
  CAF_CHECK(sound() || complains("misses d"));
}

CAF_TEST(a key without a known value may be absent at any timestamp) {
  log.put(put("a", 0, 10)).result = outcome::unknown;
  get({}, 20, 30, 7);
  get({}, 40, 50, 7);
  CAF_CHECK(sound());
  get({"a"}, 60, 70, 8);
  get({}, 80, 90, 9);
  CAF_CHECK(complains("nobody deleted it"));
}

CAF_TEST(a delete of unknown outcome may have the stamp of a value) {
  stamped("a", 0, 10, 7);
  auto d = put("d", 20, 30);
  log.put(d).result = outcome::unknown;
  log.put(d).tombstone = true;
  get({}, 40, 50, 7);
  CAF_CHECK(sound());
}

CAF_TEST(a get returns the value of its stamp) {
  stamped("a", 0, 10, 7);
  auto d = stamped("d", 0, 10, 5);
  log.put(d).tombstone = true;
  log.put(put("b", 0, 10)).result = outcome::unknown;
  get({"a"}, 20, 30, 7);
  CAF_CHECK(sound());
  get({}, 20, 30, 7);
  CAF_CHECK(complains("does not return a"));
}

CAF_TEST(a write that failed is not returned under the stamp of another) {
  stamped("a", 0, 10, 7);
  log.put(put("b", 0, 10)).result = outcome::unknown;
  get({"b"}, 40, 50, 7);
  CAF_CHECK(complains("does not return a"));
}

CAF_TEST(a get finds nothing at the stamp of a delete or of what has expired) {
  log.put(stamped("a", 0, 10, 7)).ttl_us = 1000;
  get({}, 1000, 1010, 7);
  log.put(stamped("d", 1020, 1030, 8)).tombstone = true;
  get({}, 1040, 1050, 8);
  CAF_CHECK(sound());
  get({}, 500, 510, 7);
  CAF_CHECK(complains("does not return a"));
}

CAF_TEST(a scan knows no stamp but the values) {
  stamped("a", 0, 10, 7);
  stamped("b", 0, 10, 5);
  get_event e;
  e.key = "k";
  e.lww = true;
  e.scanned = true;
  e.invoked_us = 20;
  e.answered_us = 30;
  e.values = {"a"};
  log.add(e);
  CAF_CHECK(sound());
  e.values = {"b"};
  log.add(e);
  CAF_CHECK(complains("misses a"));
}

CAF_TEST(a delete may be forgotten with its stamp and a value may not ) {
  log = history{{{{true, false}, {false, false}}, 100, true}};
  stamped("a", 0, 10, 7);
  log.put(stamped("d", 20, 30, 8)).tombstone = true;
  get({}, 40, 50);
  CAF_CHECK(sound());
  stamped("b", 60, 70, 9);
  get({}, 80, 90);
  CAF_CHECK(complains("misses b"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace history_lww_test
