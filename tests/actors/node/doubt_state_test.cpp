#define CAF_SUITE actors.doubt_state

#include "covey/actors/node/doubt_state.hpp"

#include <caf/test/unit_test.hpp>

#include <thread>

namespace doubt_state_test {

using namespace covey;

CAF_TEST(a doubt is counted and recorded once however many report it) {
  doubt_state doubt;
  CAF_CHECK(!doubt.is_raised());
  auto records = 0;
  auto record = [&] {
    CAF_CHECK(doubt.is_raised());
    ++records;
  };
  CAF_CHECK(doubt.raise(1, 100, record));
  CAF_CHECK(!doubt.raise(1, 200, record));
  CAF_CHECK(doubt.raise(2, 300, record));
  CAF_CHECK(!doubt.raise(std::nullopt, 400, record));
  CAF_CHECK_EQUAL(records, 1);
  CAF_CHECK_EQUAL(doubt.times_raised(), 1u);
  CAF_CHECK_EQUAL(doubt.since_us(), 100u);
}

CAF_TEST(a later doubt has its own start time and witnesses) {
  doubt_state doubt;
  doubt.raise(1, 100);
  doubt.resolve();
  CAF_CHECK(!doubt.is_raised());
  CAF_CHECK_EQUAL(doubt.since_us(), 0u);
  doubt.raise(2, 200);
  CAF_CHECK(!doubt.has_witness(1));
  CAF_CHECK(doubt.has_witness(2));
  CAF_CHECK_EQUAL(doubt.times_raised(), 2u);
  CAF_CHECK_EQUAL(doubt.since_us(), 200u);
}

CAF_TEST(a doubt of an earlier process is not counted as new) {
  doubt_state doubt;
  doubt.resume(100);
  CAF_CHECK(doubt.is_raised());
  CAF_CHECK(doubt.raise(1, 200));
  CAF_CHECK_EQUAL(doubt.times_raised(), 0u);
  CAF_CHECK_EQUAL(doubt.since_us(), 100u);
}

CAF_TEST(a doubt has a start time even if the clock reads zero) {
  doubt_state doubt;
  doubt.raise(std::nullopt, 0);
  CAF_CHECK_NOT_EQUAL(doubt.since_us(), 0u);
}

CAF_TEST(only a majority of the other voters confirms a doubt) {
  core::epoch current;
  current.members.resize(4);
  current.members[3].state = core::member_state::removed;
  doubt_state doubt;
  doubt.raise(1, 100);
  doubt.raise(3, 100);
  CAF_CHECK(!doubt.is_confirmed(current, 0));
  doubt.raise(2, 100);
  CAF_CHECK(doubt.is_confirmed(current, 0));
  doubt.forget_witness(2);
  CAF_CHECK(!doubt.is_confirmed(current, 0));
  CAF_CHECK(doubt.is_raised());
}

CAF_TEST(concurrent transitions are recorded in the order of their effects) {
  constexpr auto rounds = 2000;
  doubt_state doubt;
  auto is_recorded = false;
  auto mismatches = 0;
  auto record = [&](bool is_raised) {
    mismatches += doubt.is_raised() == is_raised ? 0 : 1;
    is_recorded = is_raised;
  };
  std::thread link{[&] {
    for (auto i = 0; i < rounds; ++i)
      doubt.raise(1, 100, [&] {
        record(true);
      });
  }};
  for (auto i = 0; i < rounds; ++i) {
    doubt.resolve([&] {
      record(false);
    });
    doubt.forget_witness(1);
  }
  link.join();
  CAF_CHECK_EQUAL(mismatches, 0);
  CAF_CHECK_EQUAL(is_recorded, doubt.is_raised());
}

} // namespace doubt_state_test
