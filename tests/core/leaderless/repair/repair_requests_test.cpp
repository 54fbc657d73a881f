#define CAF_SUITE core.repair_requests

#include "covey/core/leaderless/repair/repair_requests.hpp"

#include <caf/test/unit_test.hpp>

namespace repair_requests_test {

using namespace covey::core;

namespace {

using slots = std::vector<uint16_t>;

bool always(const comparison_job&) {
  return true;
}

struct fixture {
  void add(const comparison_job& job, const slots& xs) {
    for (auto x : xs)
      aut.add(job, x);
  }
  repair_requests aut;
  comparison_job a{1, 1, false};
  comparison_job b{1, 2, false};
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(repair_requests_tests, fixture)

CAF_TEST(what comes during an exchange is gathered for the next one) {
  add(a, {5});
  CAF_CHECK(aut.begin(*aut.next(0, always)) == slots{5});
  add(a, {9, 3});
  add(a, {3, 7});
  CAF_CHECK(aut.met(a, {3, 5}) == (slots{3, 5}));
  aut.ended(a, 0, 1'000);
  CAF_CHECK(aut.begin(*aut.next(0, always)) == (slots{7, 9}));
}

CAF_TEST(jobs take turns and those that may not begin are passed over) {
  add(a, {1, 2});
  add(b, {1, 2});
  for (auto peer : {1, 2, 1}) {
    auto job = *aut.next(0, always);
    CAF_CHECK_EQUAL(job.peer, peer);
    aut.begin(job);
    aut.met(job, {static_cast<uint16_t>(peer)});
    aut.ended(job, 0, 1'000);
  }
  auto next = aut.next(0, [](const auto& x) {
    return x.peer == 1;
  });
  CAF_CHECK(!next || next->peer == 1);
  CAF_CHECK(!aut.next(0, [](const auto&) {
    return false;
  }));
}

CAF_TEST(slots that are never equal do not keep others from their turn) {
  slots all;
  for (uint16_t x = 0; x < 3'000; ++x)
    all.push_back(x);
  add(a, all);
  std::set<uint16_t> seen;
  for (int i = 0; i < 3; ++i)
    for (auto x : aut.begin(a))
      seen.insert(x);
  CAF_CHECK_EQUAL(seen.size(), all.size());
}

CAF_TEST(a job that has met nothing waits and is forgotten once all is met) {
  add(a, {1, 2});
  aut.begin(a);
  aut.ended(a, 500, 1'000);
  CAF_CHECK(!aut.next(1'499, always));
  CAF_REQUIRE(aut.next(1'500, always));
  aut.begin(a);
  aut.met(a, {1});
  aut.ended(a, 1'500, 1'000);
  CAF_REQUIRE(aut.next(1'500, always));
  aut.begin(a);
  aut.met(a, {2});
  aut.ended(a, 1'500, 1'000);
  CAF_CHECK(aut.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace repair_requests_test
