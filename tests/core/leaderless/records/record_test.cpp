#define CAF_SUITE core.record

#include "covey/tests/core/leaderless/records/record_writes.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <random>

namespace record_test {

using namespace covey::core;
using namespace covey::core::test;

namespace {

bool saw(const record& r, const context::entries& vector) {
  return r.seen.vector() == vector && r.seen.singles().empty();
}

record met(const record& x, const record& y) {
  return merge(x, y, siblings);
}

} // namespace

CAF_TEST(the worked example of version vectors comes out as published) {
  auto d1 = after({}, put({sx, 1}, "D1"));
  CAF_CHECK(saw(d1, {{sx, 1}}));
  auto d2 = after(d1, put({sx, 2}, "D2", d1.seen));
  CAF_CHECK(saw(d2, {{sx, 2}}));
  CAF_CHECK_EQUAL(values(d2), "D2");
  auto d3 = after(d2, put({sy, 1}, "D3", d2.seen));
  CAF_CHECK(saw(d3, {{sx, 2}, {sy, 1}}));
  auto d4 = after(d2, put({sz, 1}, "D4", d2.seen));
  CAF_CHECK(saw(d4, {{sx, 2}, {sz, 1}}));
  auto both = met(d3, d4);
  CAF_CHECK_EQUAL(values(both), "D3 D4");
  auto d5 = after(both, put({sx, 3}, "D5", both.seen));
  CAF_CHECK(saw(d5, {{sx, 3}, {sy, 1}, {sz, 1}}));
  CAF_CHECK_EQUAL(values(d5), "D5");
  for (const auto& old : {d1, d2, d3, d4})
    CAF_CHECK_EQUAL(values(met(d5, old)), "D5");
}

CAF_TEST(interleaved clients do not explode siblings) {
  record r;
  context ann;
  context ben;
  for (uint64_t i = 0; i < 100; ++i) {
    auto by_ann = put({sx, 2 * i + 1}, "ann", ann);
    apply(r, by_ann, siblings);
    ann = answer(by_ann);
    auto by_ben = put({sx, 2 * i + 2}, "ben", ben);
    apply(r, by_ben, siblings);
    ben = answer(by_ben);
    CAF_REQUIRE_EQUAL(values(r), "ann ben");
  }
  CAF_CHECK(saw(r, {{sx, 200}}));
}

CAF_TEST(a put without context is concurrent with everything) {
  auto r = after(after({}, put({sx, 1}, "a")), put({sx, 2}, "b"));
  CAF_CHECK_EQUAL(values(r), "a b");
  CAF_CHECK_EQUAL(values(after(r, put({sx, 9}, "c", r.seen))), "c");
}

CAF_TEST(the answer to a put does not cover what was concurrent to it) {
  auto r = after({}, put({sx, 1}, "a"));
  auto blind = put({sx, 2}, "b");
  apply(r, blind, siblings);
  apply(r, put({sx, 3}, "b2", answer(blind)), siblings);
  CAF_CHECK_EQUAL(values(r), "a b2");
}

CAF_TEST(an update concurrent to a delete survives it) {
  auto base = after({}, put({sx, 1}, "a"));
  auto deleted = after(base, remove({sy, 1}, base.seen));
  auto updated = after(base, put({sz, 1}, "b", base.seen));
  CAF_CHECK_EQUAL(values(deleted), "-");
  CAF_CHECK_EQUAL(values(met(deleted, updated)), "- b");
  CAF_CHECK_EQUAL(values(met(deleted, base)), "-");
}

CAF_TEST(an expired value meets its tombstone of the same dot as a tombstone) {
  auto r = after({}, put({sx, 1}, "a"));
  auto expired = r;
  expired.siblings[0].tombstone = true;
  expired.siblings[0].value = "";
  CAF_CHECK_EQUAL(values(met(r, expired)), "-");
  CAF_CHECK_EQUAL(values(met(expired, r)), "-");
  CAF_CHECK_EQUAL(values(merge(r, expired, lww)), "-");
  CAF_CHECK_EQUAL(values(merge(expired, r, lww)), "-");
}

CAF_TEST(a retry finds its dot in the memory and in the siblings) {
  request_id q{7, 7};
  auto r = after({}, put({sx, 1}, "a", {}, q));
  CAF_REQUIRE(find_executed(r, q).has_value());
  CAF_CHECK((find_executed(r, q)->id == dot{sx, 1}));
  CAF_CHECK(!find_executed(r, {7, 8}));
  CAF_CHECK(!find_executed(r, {}));
  for (uint64_t i = 2; i < 20; ++i)
    apply(r, put({sx, i}, "b", {}, {1, i}), siblings);
  CAF_CHECK_EQUAL(r.executed.size(), record::max_executed);
  CAF_CHECK((r.executed.front().id == dot{sx, 19}));
  CAF_REQUIRE(find_executed(r, q).has_value());
  CAF_CHECK((find_executed(r, q)->id == dot{sx, 1}));
}

CAF_TEST(a request executed twice leaves one sibling) {
  request_id q{7, 7};
  auto x = after({}, put({sx, 1}, "a", {}, q));
  auto y = after({}, put({sy, 1}, "a", {}, q));
  auto r = met(x, y);
  CAF_CHECK_EQUAL(values(r), "a");
  CAF_CHECK((r.siblings[0].id == dot{sx, 1}));
  CAF_CHECK((find_executed(r, q)->id == dot{sx, 1}));
  CAF_CHECK_EQUAL(values(met(r, y)), "a");
  CAF_CHECK_EQUAL(values(met(y, r)), "a");
}

CAF_TEST(requests without an id are never collapsed) {
  auto r = met(after({}, put({sx, 1}, "a")), after({}, put({sy, 1}, "a")));
  CAF_CHECK_EQUAL(values(r), "a a");
  CAF_CHECK(r.executed.empty());
}

CAF_TEST(a replaced write does not come back under the dot of its retry) {
  request_id q{7, 7};
  for (auto [first, second] : {std::pair{sx, sy}, std::pair{sy, sx}}) {
    auto x = after({}, put({first, 1}, "a", {}, q));
    auto replaced = after(x, put({first, 2}, "b", x.seen));
    CAF_CHECK(find_executed(replaced, q)->superseded);
    auto late = after({}, put({second, 1}, "a", {}, q));
    CAF_CHECK_EQUAL(values(met(replaced, late)), "b");
    CAF_CHECK_EQUAL(values(met(late, replaced)), "b");
  }
}

CAF_TEST(who replaces a value elsewhere knows its copies by the request) {
  // Read at x, replaced at y, which has not had it, and executed again at z.
  auto first = put({sx, 1}, "a", {}, {1, 1});
  auto at_x = after({}, first);
  record at_y;
  learn(at_y, requests_of(at_x));
  apply(at_y, put({sy, 1}, "b", answer(first), {1, 2}), siblings);
  auto at_z = after({}, put({sz, 1}, "a", {}, {1, 1}));
  CAF_CHECK_EQUAL(values(merge(at_y, at_z, siblings)), "b");
  CAF_CHECK_EQUAL(values(merge(at_z, at_y, siblings)), "b");
  auto known = find_executed(at_y, {1, 1});
  CAF_REQUIRE(known);
  CAF_CHECK((known->id == dot{sx, 1}));
  CAF_CHECK(known->superseded);
}

CAF_TEST(a record tells of its newest requests and of those of all siblings) {
  record r;
  for (uint64_t n = 1; n <= 12; ++n)
    apply(r, put({sx, n}, "v", {}, {1, n}), siblings);
  CAF_CHECK_EQUAL(r.executed.size(), record::max_executed);
  auto all = requests_of(r);
  CAF_REQUIRE_EQUAL(all.size(), 12u);
  CAF_CHECK_EQUAL(all.front().request.low, 12u);
  CAF_CHECK_EQUAL(all.back().request.low, 1u);
  // What is known is not learnt twice.
  learn(r, all);
  CAF_CHECK_EQUAL(r.executed.size(), 12u);
}

CAF_TEST(a writer that knows one dot of a request replaces all of them) {
  request_id q{7, 7};
  auto retried = put({sy, 1}, "a", {}, q);
  auto r = met(after({}, put({sx, 1}, "a", {}, q)), after({}, retried));
  CAF_CHECK((r.siblings[0].id == dot{sx, 1}));
  apply(r, put({sx, 2}, "b", answer(retried)), siblings);
  CAF_CHECK_EQUAL(values(r), "b");
  CAF_CHECK((find_executed(r, q)->id == dot{sx, 1}));
  CAF_CHECK(find_executed(r, q)->superseded);
}

CAF_TEST(collapsing in different places never empties a request) {
  // Three dots of one request whose memory has been pushed out of two records
  // in different ways.
  request_id q{7, 7};
  auto x = after({}, put({sx, 1}, "a", {}, q));
  auto y = after({}, put({sy, 1}, "a", {}, q));
  auto z = after({}, put({sz, 1}, "a", {}, q));
  x.executed.clear();
  CAF_CHECK_EQUAL(values(met(met(x, y), met(x, z))), "a");
  CAF_CHECK_EQUAL(values(met(met(y, z), met(x, z))), "a");
  CAF_CHECK_EQUAL(values(met(met(y, x), z)), "a");
  CAF_CHECK((met(met(y, z), x).siblings[0].id == dot{sx, 1}));
}

CAF_TEST(the memory of requests keeps the newest wherever they come from) {
  record x;
  record y;
  for (uint64_t i = 1; i <= 8; ++i) {
    apply(x, put({sx, 2 * i}, "a", {}, {1, i}), siblings);
    apply(y, put({sy, 2 * i + 1}, "a", {}, {2, i}), siblings);
  }
  auto r = met(x, y);
  CAF_REQUIRE_EQUAL(r.executed.size(), record::max_executed);
  for (uint64_t i = 0; i < 8; ++i)
    CAF_CHECK_EQUAL(r.executed[i].stamp, 17 - i);
}

CAF_TEST(replaced single dots are bounded and those of siblings stay) {
  context many;
  for (uint64_t i = 1; i <= 40; ++i)
    many.add({100, i});
  record r;
  apply(r, put({sx, 1}, "a", many), siblings);
  CAF_CHECK_EQUAL(r.seen.singles().size(), record::max_singles);
  CAF_CHECK((r.seen.singles().front() == dot{100, 25}));
  record live;
  for (uint64_t i = 1; i <= 40; ++i) {
    sibling s;
    s.id = {i, 5};
    s.value = "a";
    live.siblings.push_back(s);
    live.seen.add(s.id);
  }
  auto all = met(live, r);
  CAF_CHECK_EQUAL(all.siblings.size(), 41u);
  for (const auto& s : all.siblings)
    CAF_CHECK(all.seen.covers(s.id));
  CAF_CHECK(same_version(met(all, all), all));
}

CAF_TEST(a writer elsewhere that knew one dot of a request replaces it) {
  // The writer had read x, but its write is applied where x is unknown.
  request_id q{7, 7};
  for (auto [first, second] : {std::pair{sx, sy}, std::pair{sy, sx}}) {
    auto x = after({}, put({first, 1}, "a", {}, q));
    auto y = after({}, put({second, 1}, "a", {}, q));
    auto z = after({}, put({sz, 1}, "b", x.seen));
    CAF_CHECK_EQUAL(values(met(met(x, y), z)), "b");
    CAF_CHECK_EQUAL(values(met(met(y, z), x)), "b");
    CAF_CHECK_EQUAL(values(met(met(z, x), y)), "b");
  }
}

CAF_TEST(a request pushed out of the memory is not taken for replaced) {
  request_id q{7, 7};
  auto x = after({}, put({sx, 1}, "a", {}, q));
  auto y = after({}, put({sy, 1}, "a", {}, q));
  auto both = met(x, y);
  for (uint64_t i = 2; i < 12; ++i)
    apply(both, put({sx, i}, "b", {}, {1, i}), siblings);
  auto r = met(both, y);
  CAF_CHECK((r.siblings[0].id == dot{sx, 1}));
  CAF_CHECK_EQUAL(values(r), "a b b b b b b b b b b");
}

CAF_TEST(versions are compared by what was seen and by the dots alive) {
  auto x = after({}, put({sx, 1}, "a", {}, {7, 7}));
  auto y = x;
  y.executed.clear();
  y.siblings[0].value = "other bytes of the same dot";
  CAF_CHECK(same_version(x, y));
  CAF_CHECK_EQUAL(version_hash(x), version_hash(y));
  auto later = after(x, put({sx, 2}, "b"));
  auto replaced = after(x, put({sx, 2}, "b", x.seen));
  auto single = x;
  single.seen.add({sy, 3});
  auto vector = x;
  vector.seen.advance({sy, 3});
  std::vector<record> all{{}, x, later, replaced, single, vector};
  for (size_t i = 0; i < all.size(); ++i) {
    for (size_t j = 0; j < all.size(); ++j) {
      CAF_CHECK_EQUAL(same_version(all[i], all[j]), i == j);
      CAF_CHECK_EQUAL(version_hash(all[i]) == version_hash(all[j]), i == j);
    }
  }
}

CAF_TEST(version hashes are frozen) {
  CAF_CHECK_EQUAL(version_hash({}), 8376124999220038186u);
  auto x = after({}, put({sx, 1}, "a"));
  x.seen.add({sy, 3});
  CAF_CHECK_EQUAL(version_hash(x), 8815175102126826878u);
}

CAF_TEST(reused records and sent bytes give the same result as a new merge) {
  auto bytes_of = [](const record& r) {
    std::string result;
    encode(r, result);
    return result;
  };
  record decoded;
  record merged;
  size_t superseding = 0;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    std::mt19937_64 random{seed};
    auto policy = seed % 2 == 0 ? siblings : conflict_policy::lww;
    std::array<record, 3> replicas;
    for (uint64_t step = 1; step <= 60; ++step) {
      auto writer = random() % replicas.size();
      auto& from = replicas.at(writer);
      auto w = put({writer + 1, step}, step % 2 == 0 ? "a" : "b",
                   random() % 2 == 0 ? from.seen : context{});
      w.fresh.stamp = step + random() % 5;
      w.fresh.request = {seed, step};
      apply(from, w, policy);
      auto sent = bytes_of(from);
      auto& to = replicas.at(random() % replicas.size());
      CAF_REQUIRE(decode_into(decoded, sent));
      merge_into(merged, to, decoded, policy, nullptr);
      to = merge(to, from, policy);
      CAF_REQUIRE(bytes_of(merged) == bytes_of(to));
      CAF_REQUIRE(same_contents(merged, decoded) == (bytes_of(to) == sent));
      superseding += same_contents(merged, decoded) ? 1 : 0;
    }
  }
  CAF_CHECK_GREATER(superseding, 1000U);
  CAF_CHECK_LESS(superseding, 5000U);
}

} // namespace record_test
