#define CAF_SUITE core.forgotten_requests

#include "covey/core/leaderless/records/forgotten_requests.hpp"

#include <caf/test/unit_test.hpp>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

namespace forgotten_requests_test {

using namespace covey::core;

namespace {

constexpr uint64_t beginning = 1000;

request_id request(uint64_t n) {
  return {1, n};
}

/// A busy key: each write replaces the one before.
struct busy_key {
  /// `number` is also its stamp and its counter.
  void write_next(forgotten_requests& forgotten) {
    std::vector<executed_request> dropped;
    write w;
    w.seen = r.seen;
    w.fresh.id = {7, ++number};
    w.fresh.stamp = number;
    w.fresh.request = request(number);
    apply(r, w, conflict_policy::siblings, &dropped);
    forgotten.dropped(dropped, r, true);
  }
  void write_often(forgotten_requests& forgotten, size_t times) {
    for (; times > 0; --times)
      write_next(forgotten);
  }

  record r;
  uint64_t number = 0;
};

/// What another home made of a copy of request `n`.
record copy_of(uint64_t n) {
  record r;
  write w;
  w.fresh.id = {8, 1};
  w.fresh.stamp = n;
  w.fresh.request = request(n);
  apply(r, w, conflict_policy::siblings);
  return r;
}

/// A home of one key.
struct home {
  explicit home(uint64_t i) : inc(i) {}
  dot put(uint64_t n, const context& seen) {
    write w;
    w.seen = seen;
    w.fresh.id = {inc, ++counter};
    w.fresh.stamp = 100 + n;
    w.fresh.request = request(n);
    change([&](auto& dropped) {
      apply(r, w, conflict_policy::siblings, &dropped);
    });
    return w.fresh.id;
  }
  void take(record x) {
    forgotten.drop_replaced(r, x);
    change([&](auto& dropped) {
      r = r.empty() ? x : merge(r, x, conflict_policy::siblings, &dropped);
    });
  }
  template <class Change>
  void change(Change what) {
    std::vector<executed_request> dropped;
    what(dropped);
    forgotten.dropped(dropped, r, true);
    forgotten.committed(beginning);
  }
  bool has(uint64_t n) const {
    return std::any_of(r.siblings.begin(), r.siblings.end(),
                       [n](const sibling& s) {
                         return s.request == request(n);
                       });
  }
  uint64_t inc;
  uint64_t counter = 0;
  record r;
  forgotten_requests forgotten{beginning};
};

} // namespace

CAF_TEST(what a record drops is known from the commit on) {
  forgotten_requests forgotten{beginning};
  busy_key key;
  key.write_often(forgotten, record::max_executed + 2);
  CAF_CHECK(!find_executed(key.r, request(2)));
  CAF_CHECK(!forgotten.find(request(2)));
  forgotten.committed(beginning + 1);
  auto found = forgotten.find(request(2));
  CAF_REQUIRE(found);
  CAF_CHECK((found->id == dot{7, 2}));
  CAF_CHECK_EQUAL(found->stamp, 2u);
  CAF_CHECK(found->superseded);
  CAF_CHECK(!forgotten.find(request(3)));
  CAF_CHECK(find_executed(key.r, request(3)));
}

CAF_TEST(what is rolled back was never forgotten) {
  forgotten_requests forgotten{beginning};
  busy_key key;
  key.write_often(forgotten, record::max_executed + 1);
  forgotten.rolled_back();
  forgotten.committed(beginning + 1);
  CAF_CHECK(!forgotten.find(request(1)));
}

CAF_TEST(the oldest go and it is known since when all are there) {
  forgotten_requests forgotten{beginning, 2};
  busy_key key;
  key.write_often(forgotten, record::max_executed);
  auto forget_one = [&](uint64_t now_us) {
    key.write_next(forgotten);
    forgotten.committed(now_us);
  };
  for (uint64_t i = 1; i <= 3; ++i)
    forget_one(beginning + i);
  CAF_CHECK_EQUAL(forgotten.since_us(), beginning);
  CAF_CHECK(forgotten.find(request(1)));
  forget_one(beginning + 4);
  CAF_CHECK_EQUAL(forgotten.since_us(), beginning + 2);
  CAF_CHECK(!forgotten.find(request(1)));
  CAF_CHECK(!forgotten.find(request(2)));
  CAF_CHECK(forgotten.find(request(3)));
}

CAF_TEST(a copy that another home executed does not come back) {
  forgotten_requests forgotten{beginning};
  busy_key key;
  key.write_often(forgotten, record::max_executed + 1);
  forgotten.committed(beginning + 1);
  auto copy = copy_of(1);
  CAF_CHECK_EQUAL(merge(key.r, copy, conflict_policy::siblings).siblings.size(),
                  2u);
  CAF_CHECK(forgotten.drop_replaced(key.r, copy));
  CAF_CHECK_EQUAL(merge(key.r, copy, conflict_policy::siblings).siblings.size(),
                  1u);
  // What nobody here has executed is new.
  auto other = copy_of(100);
  CAF_CHECK(!forgotten.drop_replaced(key.r, other));
  CAF_CHECK_EQUAL(
    merge(key.r, other, conflict_policy::siblings).siblings.size(), 2u);
}

CAF_TEST(a copy that comes late costs no other value) {
  home a{7};
  home b{8};
  a.put(1, {});
  context last;
  last.add(a.put(2, a.r.seen));
  a.put(3, {});
  // One writer replaces what it has written before, beside the third.
  auto write_on = [&](uint64_t n) {
    auto id = a.put(n, last);
    last = {};
    last.add(id);
  };
  for (uint64_t n = 4; n <= 9; ++n)
    write_on(n);
  b.take(a.r);
  write_on(10);
  write_on(11);
  // It has missed the first one, which the other has replaced and forgotten.
  b.put(1, {});
  a.take(b.r);
  b.take(a.r);
  CAF_CHECK(a.has(3) && b.has(3));
  CAF_CHECK(a.has(11) && b.has(11));
  CAF_CHECK(!a.has(1));
}

CAF_TEST(a replica that misses an eviction keeps a duplicate as a sibling) {
  for (size_t writes = 1; writes <= record::max_executed + 1; ++writes) {
    home isolated{7};
    home reachable{8};
    isolated.put(1, {});
    // The client retries on the other replica, and then replaces the value.
    reachable.put(1, {});
    for (size_t i = 0; i < writes; ++i)
      reachable.put(2 + i, context{reachable.r.seen});
    isolated.take(reachable.r);
    CAF_CHECK(isolated.has(1 + writes));
    CAF_CHECK_EQUAL(isolated.has(1), writes >= record::max_executed);
    // Repair with the replica that evicted the entry removes the duplicate.
    reachable.take(isolated.r);
    isolated.take(reachable.r);
    CAF_CHECK(isolated.has(1 + writes));
    CAF_CHECK(!isolated.has(1) && !reachable.has(1));
  }
}

CAF_TEST(who has seen a value under a forgotten dot replaces it) {
  forgotten_requests forgotten{beginning};
  busy_key key;
  key.write_next(forgotten);
  // Two homes have executed it: the value stays under the smaller dot.
  auto copy = copy_of(1);
  auto& r = key.r = merge(copy, key.r, conflict_policy::siblings);
  auto write_beside = [&](const context& writer_saw) {
    std::vector<executed_request> dropped;
    write w;
    w.seen = writer_saw;
    w.fresh.id = {9, ++key.number};
    w.fresh.stamp = key.number;
    w.fresh.request = request(key.number);
    apply(r, w, conflict_policy::siblings, &dropped);
    forgotten.dropped(dropped, r, true);
    forgotten.committed(beginning + key.number);
  };
  for (size_t i = 0; i < record::max_executed; ++i)
    write_beside({});
  CAF_CHECK((r.siblings.front().id == dot{7, 1}));
  forgotten.remind(r, copy.seen);
  write_beside(copy.seen);
  CAF_CHECK_EQUAL(r.siblings.size(), record::max_executed + 1);
  CAF_CHECK((r.siblings.front().id == dot{9, 2}));
}

CAF_TEST(a restart forgets none of the newest) {
  constexpr size_t capacity = 4;
  forgotten_requests forgotten{beginning, capacity};
  busy_key key;
  key.write_often(forgotten, record::max_executed);
  std::map<uint32_t, std::string> store;
  auto restarted = [&] {
    std::vector<std::string> rows;
    for (const auto& x : store)
      rows.push_back(x.second);
    forgotten_requests result{beginning, capacity};
    result.restore(rows);
    return result;
  };
  for (uint64_t i = 1; i <= 5 * capacity; ++i) {
    key.write_next(forgotten);
    auto row = forgotten.to_save();
    CAF_REQUIRE(row);
    store[row->place] = row->bytes;
    forgotten.committed(beginning + i);
    CAF_CHECK(!forgotten.to_save());
    // Goes on in the same places.
    if (i % 3 == 0)
      forgotten = restarted();
    for (auto n = i - std::min(i, capacity) + 1; n <= i; ++n) {
      auto found = restarted().find(request(n));
      CAF_REQUIRE(found);
      CAF_CHECK((found->id == dot{7, n}));
      CAF_CHECK_EQUAL(found->stamp, n);
      CAF_CHECK(found->superseded);
    }
  }
  CAF_CHECK(store.size() <= 2 * capacity);
  // Half a row is no request.
  forgotten_requests other{beginning};
  other.restore({store.begin()->second.substr(0, 20), "x"});
  CAF_CHECK(!other.find(request(0)));
}

CAF_TEST(what is known is not stored again) {
  forgotten_requests forgotten{beginning};
  busy_key key;
  key.write_often(forgotten, record::max_executed + 1);
  forgotten.committed(beginning);
  forgotten.dropped({{request(1), {7, 1}, 1, true}}, key.r, true);
  CAF_CHECK(!forgotten.to_save());
  forgotten.dropped({{request(0), {7, 1}, 0, true}}, key.r, false);
  CAF_CHECK(!forgotten.to_save());
}

CAF_TEST(a record that has dropped nothing as late remembers all) {
  forgotten_requests forgotten{beginning};
  busy_key key;
  key.write_often(forgotten, record::max_executed - 1);
  CAF_CHECK(remembers_since(key.r, 0));
  key.write_often(forgotten, 2);
  CAF_CHECK(!remembers_since(key.r, 1));
  CAF_CHECK(!remembers_since(key.r, 2));
  CAF_CHECK(remembers_since(key.r, 3));
}

CAF_TEST(the index keeps the last entry of each request while it grows) {
  constexpr uint64_t count = 5000;
  request_index index;
  for (uint64_t stamp = 1; stamp <= 2; ++stamp)
    for (uint64_t n = 1; n <= count; ++n)
      index.put({request(n), {7, n}, stamp, false});
  CAF_CHECK_EQUAL(index.size(), count);
  uint64_t found = 0;
  for (uint64_t n = 1; n <= 2 * count; ++n)
    if (const auto* x = index.find(request(n)))
      found += x->id.counter == n && x->stamp == 2 ? 1 : 2 * count;
  CAF_CHECK_EQUAL(found, count);
  index.clear();
  CAF_CHECK(index.find(request(1)) == nullptr);
}

} // namespace forgotten_requests_test
