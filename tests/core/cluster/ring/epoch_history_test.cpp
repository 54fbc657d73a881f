// What tells one cluster from others of its name.

#define CAF_SUITE core.epoch_history

#include "covey/core/cluster/ring/epoch_history.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

namespace epoch_history_test {

using namespace covey::core;
using covey::core::test::make_epoch;

namespace {

/// `what` makes epochs of one id differ.
epoch epoch_of(uint64_t generation, uint64_t number, uint32_t what = 1) {
  auto result = make_epoch();
  result.id = {generation, number};
  result.keyspaces[0].default_ttl_s = what;
  return result;
}

/// A cluster that began with `seed` and has decided up to `last`.
epoch_history history(uint32_t seed, uint64_t last) {
  epoch_history result;
  result.seed = epoch_hash(epoch_of(1, 1, seed));
  result.whole = true;
  for (uint64_t n = 1; n <= last; ++n)
    result.add(epoch_of(1, n, seed));
  return result;
}

/// What a store of commit 6568954 knows, which has noted no epochs.
epoch_history later_part(uint32_t seed, uint64_t last) {
  auto result = history(seed, last);
  result.whole = false;
  result.epochs.erase(result.epochs.begin(), result.epochs.end() - 1);
  return result;
}

kinship both(const epoch_history& x, const epoch_history& y) {
  auto result = compare(x, y);
  CAF_CHECK(compare(y, x) == result);
  return result;
}

} // namespace

CAF_TEST(who has fallen behind is of the same cluster) {
  CAF_CHECK(both(history(1, 1), history(1, 1)) == kinship::same);
  CAF_CHECK(both(history(1, 1), history(1, 9)) == kinship::same);
  CAF_CHECK(both(history(1, 4), history(1, 9)) == kinship::same);
  CAF_CHECK(both(history(1, 4), history(1, max_past_epochs + 9))
            == kinship::same);
}

CAF_TEST(a copied configuration makes another cluster) {
  for (uint64_t n : {1, 2, 5})
    for (uint64_t m : {1, 2, 5})
      CAF_CHECK(both(history(1, n), history(2, m)) == kinship::stranger);
}

CAF_TEST(an epoch that was decided twice is a fork) {
  auto x = history(1, 4);
  auto y = x;
  x.add(epoch_of(1, 5, 7));
  y.add(epoch_of(1, 5, 8));
  CAF_CHECK(both(x, y) == kinship::fork);
  x.add(epoch_of(1, 6, 7));
  CAF_CHECK(both(x, y) == kinship::fork);
}

CAF_TEST(survivors and those they left out know each other) {
  auto left_out = history(1, 4);
  auto survivors = left_out;
  left_out.add(epoch_of(1, 5, 7));
  survivors.add(epoch_of(2, 5, 8));
  CAF_CHECK(both(left_out, survivors) == kinship::same);
}

CAF_TEST(a configuration may be edited before anything is decided) {
  auto x = history(1, 1);
  x.epochs.clear();
  x.add(epoch_of(1, 1, 5));
  CAF_CHECK(both(x, history(1, 1)) == kinship::same);
  CAF_CHECK(both(x, history(1, 3)) == kinship::same);
  CAF_CHECK(both(x, history(2, 3)) == kinship::stranger);
}

CAF_TEST(stores that have noted no epochs are taken in) {
  CAF_CHECK(both(later_part(1, 4), history(1, 9)) == kinship::same);
  // Its configuration was edited.
  auto edited = later_part(1, 4);
  edited.seed = 5;
  CAF_CHECK(both(edited, later_part(1, 4)) == kinship::same);
  CAF_CHECK(both(edited, later_part(1, 6)) == kinship::same);
  CAF_CHECK(both(edited, history(2, 1)) == kinship::stranger);
  // Older versions tell nothing.
  CAF_CHECK(both(history(1, 4), {}) == kinship::same);
}

CAF_TEST(who learns an epoch learns what led to it) {
  auto next = epoch_of(1, 9);
  auto skipped = follow(history(1, 4), history(1, 9), next);
  CAF_CHECK_EQUAL(skipped.epochs.size(), 9u);
  auto told_nothing = follow(history(1, 4), {}, next);
  CAF_CHECK_EQUAL(told_nothing.epochs.size(), 5u);
  CAF_CHECK(told_nothing.whole);
  CAF_CHECK(follow(later_part(1, 4), history(1, 9), next).whole);
  CAF_CHECK(follow(history(1, 4), later_part(1, 9), next).whole);
}

CAF_TEST(a history survives its bytes) {
  auto x = history(3, 5);
  auto bytes = encode(x);
  auto y = decode_epoch_history(bytes);
  CAF_REQUIRE(y.has_value());
  CAF_CHECK_EQUAL(y->seed, x.seed);
  CAF_CHECK(y->whole);
  CAF_REQUIRE_EQUAL(y->epochs.size(), 5u);
  CAF_CHECK(y->epochs[4].id == epoch_id({1, 5}));
  CAF_CHECK_EQUAL(encode(*y), bytes);
  for (size_t n = 0; n < bytes.size(); ++n)
    // A whole entry less is another history.
    CAF_CHECK_EQUAL(decode_epoch_history(bytes.substr(0, n)).has_value(),
                    n >= 10 && (n - 10) % 24 == 0);
  CAF_CHECK(!decode_epoch_history(bytes + bytes.substr(10, 24)));
  bytes[0] = 2;
  CAF_CHECK(!decode_epoch_history(bytes));
}

CAF_TEST(what is kept of it is bounded) {
  auto x = history(1, 3 * max_past_epochs);
  CAF_CHECK_EQUAL(x.epochs.size(), max_past_epochs);
  CAF_CHECK(x.epochs.back().id == epoch_id({1, 3 * max_past_epochs}));
  CAF_CHECK(decode_epoch_history(encode(x)).has_value());
}

} // namespace epoch_history_test
