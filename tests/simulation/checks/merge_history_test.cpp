#define CAF_SUITE simulation.merge_history

#include "covey/tests/simulation/checks/merge_history.hpp"

#include <caf/test/unit_test.hpp>

namespace merge_history_test {

using namespace covey::simulation;

namespace {

using kind = merge_event::kind;

constexpr size_t level_one = 1;
const merge_element apple{"apple", ""};
const merge_element pear{"pear", ""};
const merge_element one{"", "1"};
const merge_element four{"", "4"};

struct fixture {
  /// Appends an acknowledged QUORUM request that follows all earlier ones.
  merge_event& then(kind what, std::vector<merge_element> elements = {}) {
    auto start_us = 100 * (events.size() + 1);
    events.push_back({what, std::move(elements), start_us, start_us + 10,
                      outcome::acknowledged});
    return events.back();
  }

  /// The violation without the history.
  std::string verdict() const {
    auto text = check_merges(events, {{{true, false}, {false, false}}, 20});
    return text.substr(0, text.find(';'));
  }

  std::vector<merge_event> events;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(merge_history_tests, fixture)

CAF_TEST(an amount counts as often as its outcome allows) {
  then(kind::increment, {one});
  then(kind::increment, {four}).result = outcome::unknown;
  auto& read = then(kind::read, {one});
  CAF_CHECK_EQUAL(verdict(), "");
  read.elements = {four};
  CAF_CHECK_EQUAL(verdict(),
                  "read #2 lacks =1, which no remove can have observed");
  read.elements = {one, four, four};
  CAF_CHECK_EQUAL(verdict(), "read #2 counts =4 more than once");
  read.elements = {one, four};
  CAF_CHECK_EQUAL(verdict(), "");
  events[1].result = outcome::refused;
  CAF_CHECK_EQUAL(verdict(), "read #2 returns =4, which was never written");
}

CAF_TEST(only a settled read must see a write at ONE) {
  then(kind::add, {apple}).access = level_one;
  auto& read = then(kind::read);
  CAF_CHECK_EQUAL(verdict(), "");
  read.settled = true;
  CAF_CHECK_EQUAL(verdict(),
                  "read #1 lacks apple, which no remove can have observed");
}

CAF_TEST(an add survives a remove with an older context) {
  then(kind::add, {apple});
  then(kind::read, {apple});
  then(kind::add, {apple});
  then(kind::remove, {apple}).context = 1;
  then(kind::read);
  CAF_CHECK_EQUAL(verdict(),
                  "read #4 lacks apple, which no remove can have observed");
  events[3].context.reset();
  CAF_CHECK_EQUAL(verdict(), "");
}

CAF_TEST(a remove does not excuse the loss of another member) {
  then(kind::add, {apple, pear});
  then(kind::remove, {apple});
  then(kind::read);
  CAF_CHECK_EQUAL(verdict(),
                  "read #2 lacks pear, which no remove can have observed");
}

CAF_TEST(an add that was observed by level or by context stays removed) {
  const std::string returned = "read #3 returns apple, which was removed";
  then(kind::add, {apple});
  then(kind::read, {apple});
  then(kind::remove);
  then(kind::read, {apple});
  CAF_CHECK_EQUAL(verdict(), returned);
  events[0].access = level_one;
  CAF_CHECK_EQUAL(verdict(), "");
  events[2].context = 1;
  CAF_CHECK_EQUAL(verdict(), returned);
}

CAF_TEST(only an increment that can miss a reset may undo it) {
  then(kind::increment, {one});
  then(kind::remove);
  then(kind::increment, {four});
  then(kind::read, {one, four});
  CAF_CHECK_EQUAL(verdict(), "read #3 returns =1, which was removed");
  events[2].access = level_one;
  CAF_CHECK_EQUAL(verdict(), "");
}

CAF_TEST(a key expires neither early nor late) {
  then(kind::add, {apple});
  then(kind::expire).due_us = 350;
  then(kind::read, {apple});
  then(kind::read);
  CAF_CHECK_EQUAL(verdict(), "");
  events[3].elements = {apple};
  CAF_CHECK_EQUAL(verdict(), "read #3 returns apple, which was removed");
  events[2].elements.clear();
  CAF_CHECK_EQUAL(verdict(),
                  "read #2 lacks apple, which no remove can have observed");
}

CAF_TEST(what a settled read lacks never returns) {
  then(kind::add, {apple}).result = outcome::unknown;
  then(kind::read);
  then(kind::read, {apple});
  CAF_CHECK_EQUAL(verdict(), "");
  events[1].settled = true;
  CAF_CHECK_EQUAL(verdict(), "read #2 returns apple, which was removed");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace merge_history_test
