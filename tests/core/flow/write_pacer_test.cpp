// Writes are held to the engine's rate, and background writers yield.

#define CAF_SUITE core.write_pacer

#include "covey/core/flow/write_pacer.hpp"

#include <caf/test/unit_test.hpp>

namespace write_pacer_test {

using namespace covey::core;

namespace {

/// How many writes of 1,000 bytes pass in ten seconds from `now_us`.
uint64_t paced_writes(write_pacer& pacer, uint64_t now_us) {
  uint64_t result = 0;
  for (auto end_us = now_us + 10'000'000; now_us < end_us; now_us += 2'000)
    for (; pacer.may_write(now_us); ++result)
      pacer.charge(1, 1'000 - write_pacer::bytes_per_row);
  return result;
}

} // namespace

CAF_TEST(writes follow the rate as it changes) {
  write_pacer pacer;
  uint64_t now_us = 1;
  for (uint64_t rate : {1'000'000, 100'000, 500'000}) {
    pacer.set_limit(rate, false, false);
    auto writes = paced_writes(pacer, now_us);
    CAF_CHECK(writes >= rate / 100 * 98 / 100);
    CAF_CHECK(writes <= rate / 100 * 102 / 100);
    now_us += 10'000'000;
  }
}

CAF_TEST(a stop holds every write and a lifted limit leaves no debt) {
  write_pacer pacer;
  pacer.set_limit(0, true, false);
  CAF_CHECK(!pacer.may_write(1));
  pacer.set_limit(1'000, false, false);
  pacer.charge(1, 1'000'000);
  CAF_CHECK(!pacer.may_write(1));
  pacer.set_limit(0, false, false);
  CAF_CHECK(pacer.may_write(1));
  pacer.set_limit(1'000, false, false);
  CAF_CHECK(pacer.may_write(1));
}

CAF_TEST(background writers yield unless the disk is full) {
  write_pacer pacer;
  pacer.set_limit(1'000, false, false);
  CAF_CHECK(pacer.may_write_in_background(1, false));
  CAF_CHECK(!pacer.may_write_in_background(1, true));
  pacer.charge(1, 1'000);
  CAF_CHECK(!pacer.may_write_in_background(1, false));
  pacer.set_limit(1'000, true, true);
  CAF_CHECK(pacer.may_write_in_background(1, true));
}

} // namespace write_pacer_test
