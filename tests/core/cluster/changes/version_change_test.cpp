// When a cluster gets its version, and what the version allows.

#define CAF_SUITE core.version_change

#include "covey/core/base/build.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/cluster/changes/version_change.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/core/cluster/ring/releases.hpp"
#include "covey/tests/core/epochs.hpp"

#include <caf/test/unit_test.hpp>

namespace version_change_test {

using namespace covey::core;
using covey::core::test::make_epoch;
using covey::core::test::make_member;

namespace {

constexpr auto newest = newest_epoch_format;
constexpr auto oldest = oldest_cluster_version;
constexpr member_version created{true, newest, newest};
constexpr member_version upgraded{true, newest, oldest};
constexpr member_version stopped{false, newest, oldest};
constexpr member_version old_release{true, oldest, oldest};
constexpr member_version never_met{};

raise_version finish_of(const epoch& x) {
  raise_version result;
  for (const auto& m : x.members)
    result.checked.push_back(m.id);
  return result;
}

epoch finished() {
  return make_next(make_epoch(), finish_of(make_epoch())).next.value();
}

bool mentions(const std::string& text, const char* part) {
  return text.find(part) != std::string::npos;
}

} // namespace

CAF_TEST(a cluster is new only if every member has a new data directory) {
  auto x = make_epoch();
  auto with = [&x](member_version third, member_version fourth) {
    return initial_version(x, {created, created, third, fourth});
  };
  CAF_CHECK(with(created, created) == newest);
  CAF_CHECK(with(created, {true, newest + 1, newest + 1}) == newest);
  CAF_CHECK(!with(created, never_met));
  CAF_CHECK(with(created, upgraded) == oldest);
  x.members[3].state = member_state::removed;
  CAF_CHECK(with(created, never_met) == oldest);
}

CAF_TEST(every current member must be connected and upgraded) {
  auto x = make_epoch();
  auto with = [&x](member_version fourth) {
    return obstacle_to_version(newest, x,
                               {upgraded, upgraded, upgraded, fourth});
  };
  CAF_CHECK_EQUAL(with(upgraded).text, "");
  CAF_CHECK(mentions(with(stopped).text, "n4 cannot be reached"));
  CAF_CHECK(with(stopped).is_temporary);
  CAF_CHECK(mentions(with(old_release).text, "still runs on n4"));
  CAF_CHECK(!with(old_release).is_temporary);
  x.members[3].state = member_state::joining;
  CAF_CHECK_NOT_EQUAL(with(old_release).text, "");
  x.members[3].state = member_state::removed;
  CAF_CHECK_EQUAL(with(old_release).text, "");
}

CAF_TEST(a join of an older node and a finish exclude each other) {
  add_member older{make_member("n5"), {}, oldest};
  auto joined = make_next(make_epoch(), older).next.value();
  CAF_CHECK(mentions(make_next(joined, finish_of(make_epoch())).error, "n5"));
  auto refused = make_next(finished(), older);
  CAF_CHECK(!refused.next);
  older.format = oldest - 1;
  CAF_CHECK(!make_next(make_epoch(), older).next);
  CAF_CHECK_EQUAL(
    make_next(finished(), add_member{make_member("n5")}).next.value().version,
    newest);
}

CAF_TEST(the version is stored and hashed and an unknown one is rejected) {
  auto x = finished();
  x.pauses_balancing = x.holds_joins = true;
  CAF_CHECK(decode_epoch(encode(x)).value().version == newest);
  CAF_CHECK(expand_delta(make_epoch(), encode_delta(make_epoch(), x))
            == encode(x));
  for (auto other : {0U, oldest - 1, newest + 1}) {
    auto y = x;
    y.version = other;
    CAF_CHECK_NOT_EQUAL(epoch_hash(y), epoch_hash(x));
    CAF_CHECK_EQUAL(decode_epoch(encode(y)).has_value(), other == 0);
  }
}

CAF_TEST(releases name the versions) {
  CAF_CHECK_EQUAL(release_of(17), "0.6.0");
  CAF_CHECK_EQUAL(release_of(18), "0.7.0");
  CAF_CHECK(level_of_release(build_version) == newest);
  CAF_CHECK(level_of_release("0.6.12") == 17U);
  for (const auto* name :
       {"", "0.5.0", "6", "0.6", "0.6.", "0.60.0", "0.6.0x", "99.0.0"})
    CAF_CHECK(!level_of_release(name));
  CAF_CHECK(irreversible_effects(newest, newest).empty());
  CAF_CHECK_GREATER(irreversible_effects(oldest, newest).size(), 1U);
}

} // namespace version_change_test
