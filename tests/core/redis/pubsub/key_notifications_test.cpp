#define CAF_SUITE core.key_notifications

#include "covey/core/linearizable/rows/lost_changes.hpp"
#include "covey/core/linearizable/rows/waiter_order.hpp"
#include "covey/core/redis/pubsub/change_exchange.hpp"
#include "covey/core/redis/pubsub/tracking_table.hpp"

#include <caf/test/unit_test.hpp>

namespace key_notifications_test {

using namespace covey::core;

namespace {

/// Its peer has no log, as in release 0.6.
struct node {
  message_bus bus;
  message_streams streams{bus, {{}, [](auto, auto) {}, {}}};
  change_exchange exchange{streams};
  std::string changes;
  size_t gaps = 0;

  node() {
    bus.connect(0);
    streams.connect(0, false, 0);
    exchange.connect(0);
  }
  /// Returns the number of frames.
  size_t send_to(node& other) {
    auto frames = bus.take_frames(0);
    for (auto& x : frames)
      other.bus.receive(0, std::move(x.bytes));
    while (other.bus.has_input())
      other.bus.consume([&other](auto from, const bus_record& x) {
        if (x.kind == bus_kind::change_interest)
          return other.exchange.receive_interest(from, x);
        other.gaps += other.exchange.receive_changes(from, x, 0) ? 0 : 1;
        other.changes += x.body;
      });
    return frames.size();
  }
};

} // namespace

CAF_TEST(nothing is recorded or sent while no node wants changes) {
  node leader;
  node reader;
  leader.exchange.tick(1'000);
  leader.exchange.send(1, "a", 0);
  CAF_CHECK_EQUAL(leader.send_to(reader), 0U);
  CAF_CHECK(!leader.exchange.must_record());
}

CAF_TEST(a heartbeat reveals a lost record) {
  node leader;
  node reader;
  reader.exchange.set_tracking(true);
  CAF_CHECK(!reader.exchange.is_settled(0));
  reader.send_to(leader);
  CAF_CHECK(leader.exchange.must_record());
  leader.exchange.send(1, "a", 0);
  leader.send_to(reader);
  CAF_CHECK(reader.exchange.is_settled(0));
  reader.gaps = 0;
  leader.exchange.send(1, "b", 0);
  leader.send_to(reader);
  CAF_CHECK_EQUAL(reader.gaps, 0U);
  leader.exchange.send(1, "lost", 0);
  leader.bus.take_frames(0);
  leader.exchange.tick(1'000);
  leader.send_to(reader);
  CAF_CHECK_EQUAL(reader.gaps, 1U);
  CAF_CHECK_EQUAL(reader.changes, "ab");
  CAF_CHECK(!reader.exchange.is_reporting(0, change_exchange::silence_ms));
}

CAF_TEST(the latest flags win on all nodes) {
  node first;
  node second;
  first.exchange.share_flags(*notification_flags::parse("Ex"), 200);
  second.exchange.share_flags(*notification_flags::parse("KA"), 100);
  second.send_to(first);
  first.send_to(second);
  CAF_CHECK_EQUAL(first.exchange.flags().text(), "xE");
  CAF_CHECK_EQUAL(second.exchange.flags().text(), "xE");
}

CAF_TEST(too many changes end with a loss) {
  change_list list;
  for (size_t i = 0; i < change_list::max_bytes / 1'000 + 5; ++i)
    list.add({key_change::action::created, {}, std::string(1'000, 'k')});
  auto last = decode_changes(list.take_encoded().back());
  CAF_CHECK(last.front().what == key_change::action::created);
  CAF_CHECK(is_loss(last.back()));
  CAF_CHECK(is_loss(decode_changes("\1\1\7ab").at(0)));
}

CAF_TEST(a key is tracked until it is reported or evicted) {
  tracking_table table{10'000};
  size_t evicted = 0;
  for (int i = 0; i < 1'000; ++i)
    evicted += table.add_key(7, std::to_string(i)).size();
  size_t reported = 0;
  for (int i = 0; i < 2'000; ++i)
    reported += table.take_clients(std::to_string(i / 2)).count(7);
  CAF_CHECK_GREATER(evicted, 900U);
  CAF_CHECK_EQUAL(evicted + reported, 1'000U);
}

CAF_TEST(others must leave one element for each waiter) {
  waiter_order order;
  order.join({2, 1}, {9});
  order.join({1, 5}, {9});
  CAF_CHECK(!order.admits({}, 9, 1, 0));
  CAF_CHECK(order.admits({}, 9, 2, 0));
  CAF_CHECK(!order.admits({1, 5}, 9, 10, 0));
  CAF_CHECK(order.admits({2, 1}, 9, 0, 0));
  order.leave({2, 1});
  CAF_CHECK(order.admits({1, 5}, 9, 0, 0));
}

CAF_TEST(the waiters of a member keep the order of their tickets) {
  waiter_order order;
  order.join({1, 2}, {9});
  order.join({2, 1}, {9});
  order.join({1, 1}, {9});
  CAF_CHECK(order.admits({1, 1}, 9, 0, 0));
}

CAF_TEST(a restarted member does not inherit the places of its old waiters) {
  waiter_order order;
  order.note_boot(1, 7);
  order.join({1, 100}, {10});
  order.join({2, 1}, {9});
  order.note_boot(1, 8);
  order.join({1, 1}, {9});
  CAF_CHECK(!order.admits({1, 1}, 9, 0, 0));
  CAF_CHECK_EQUAL(order.length(10), 0U);
}

CAF_TEST(a long line defers others only for a limited time) {
  waiter_order order;
  for (uint32_t i = 1; i <= 100; ++i)
    order.join({1, i}, {9});
  uint32_t served = 0;
  for (uint64_t now = 0; now < waiter_order::max_contest_ms; now += 100) {
    CAF_CHECK(!order.admits({}, 9, 1, now));
    order.leave({1, ++served});
  }
  CAF_CHECK(order.admits({}, 9, 0, waiter_order::max_contest_ms));
  // The key was empty, so the next element belongs to the line again.
  CAF_CHECK(!order.admits({}, 9, 0, waiter_order::max_contest_ms));
}

CAF_TEST(a silent member loses all its places at once) {
  waiter_order order;
  order.join({1, 1}, {9});
  order.join({2, 1}, {9});
  order.join({1, 2}, {9, 10});
  CAF_CHECK(!order.admits({2, 1}, 9, 0, 5));
  CAF_CHECK(!order.admits({2, 1}, 9, 0, waiter_order::patience_ms));
  CAF_CHECK(order.admits({2, 1}, 9, 0, waiter_order::patience_ms + 5));
  CAF_CHECK_EQUAL(order.length(9), 1U);
  CAF_CHECK_EQUAL(order.length(10), 0U);
}

} // namespace key_notifications_test
