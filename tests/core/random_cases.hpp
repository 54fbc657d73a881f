// How many random cases a test tries. The gate runs a sample with sanitizers,
// and `make test-slow` runs every suite that includes this file in full.

#pragma once

#include <cstdint>

#ifdef __has_feature
#if __has_feature(address_sanitizer)
#define COVEY_SAMPLES_CASES
#endif
#endif

/// A long test that cannot be sampled, such as a search for a planted bug. Only
/// the full run has it.
#ifdef COVEY_SAMPLES_CASES
#define COVEY_FULL_RUN_TEST(name) CAF_TEST_DISABLED(name)
#else
#define COVEY_FULL_RUN_TEST(name) CAF_TEST(name)
#endif

namespace covey::test {

#ifdef COVEY_SAMPLES_CASES
inline constexpr bool samples_cases = true;
#else
inline constexpr bool samples_cases = false;
#endif

/// A fifth of `n` with sanitizers, under which a case takes five times as long.
constexpr uint64_t random_cases(uint64_t n) {
  return samples_cases ? n / 5 : n;
}

/// For long searches and simulations of whole nodes: with sanitizers a
/// thirtieth of `n`, and at least one.
constexpr uint64_t long_cases(uint64_t n) {
  return samples_cases ? (n + 29) / 30 : n;
}

} // namespace covey::test
