// The counts of subscribers, and their exchange over a bus that loses records.

#define CAF_SUITE core.subscriber_exchange

#include "covey/core/redis/pubsub/subscriber_counts.hpp"
#include "covey/core/redis/pubsub/subscriber_exchange.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace subscriber_exchange_test {

using namespace covey::core;

namespace {

/// Its only peer has the ID 0.
struct counting_node {
  counting_node() {
    connect();
  }

  void connect() {
    bus.connect(0);
    exchange.connect(0, true);
  }
  void subscribe(const std::string& channel, int64_t change) {
    exchange.add(subscriber_group(channel_kind::plain, channel, 0), change);
  }
  /// Returns the number of frames, which are lost without `to`.
  size_t send(counting_node* to, uint64_t now_ms) {
    exchange.send(now_ms);
    auto frames = bus.take_frames(now_ms);
    for (auto& x : frames)
      if (to != nullptr)
        to->bus.receive(0, std::move(x.bytes));
    while (to != nullptr && to->bus.has_input())
      to->bus.consume([to](auto from, const bus_record& x) {
        to->exchange.handle(from, x);
      });
    return frames.size();
  }

  message_bus bus;
  subscriber_counts remote;
  subscriber_exchange exchange{bus, [this](auto group, auto change) {
                                 remote.add(group, change);
                               }};
};

void settle(counting_node& x, counting_node& y, uint64_t now_ms) {
  while (x.send(&y, now_ms) + y.send(&x, now_ms) > 0) {
  }
}

} // namespace

CAF_TEST(a message counts for channels and patterns that may read it) {
  subscriber_counts counts;
  counts.add(subscriber_group(channel_kind::plain, "news", 0), 1);
  counts.add(subscriber_group(channel_kind::plain, "news", 7), 2);
  counts.add(subscriber_group(channel_kind::shard, "news", 0), 4);
  counts.add(subscriber_group(channel_kind::pattern, "n*", 7), 8);
  counts.add(subscriber_group(channel_kind::pattern, "n*", 9), 16);
  CAF_CHECK_EQUAL(counts.count(7, "news", false), 11);
  CAF_CHECK_EQUAL(counts.count(9, "news", false), 17);
  CAF_CHECK_EQUAL(counts.count(7, "news", true), 4);
  counts.add(subscriber_group(channel_kind::pattern, "n*", 7), -8);
  CAF_CHECK_EQUAL(counts.count(7, "new", false), 0);
  CAF_CHECK_EQUAL(counts.count(9, "new", false), 16);
}

CAF_TEST(a change waits for a peer only while that responds) {
  counting_node x;
  counting_node y;
  x.subscribe("a", 1);
  // The peer may run a release that never responds.
  CAF_CHECK(x.exchange.is_known(x.exchange.version(), 0));
  settle(x, y, 0);
  x.subscribe("a", 1);
  x.send(nullptr, 0);
  CAF_CHECK(!x.exchange.is_known(x.exchange.version(), 0));
  CAF_CHECK(x.exchange.is_known(x.exchange.version(),
                                subscriber_exchange::patience_ms));
  settle(x, y, subscriber_exchange::resend_ms);
  CAF_CHECK_EQUAL(y.remote.count(1, "a", false), 2);
  CAF_CHECK_EQUAL(x.send(&y, 100'000), 0U);
  y.exchange.disconnect(0);
  CAF_CHECK(y.remote.empty());
}

CAF_TEST(the counts agree after losses and restarts) {
  std::mt19937_64 random{1};
  std::optional<counting_node> x{std::in_place};
  std::optional<counting_node> y{std::in_place};
  std::map<std::string, int64_t> model;
  uint64_t now_ms = 0;
  settle(*x, *y, now_ms);
  for (int round = 0; round < 100; ++round) {
    if (round % 10 == 3) {
      x.emplace();
      model.clear();
    } else if (round % 10 == 7) {
      y.emplace();
    }
    x->send(&*y, now_ms);
    y->send(&*x, now_ms);
    for (auto changes = round % 5 == 0 ? 3000 : 30; changes > 0; --changes) {
      auto channel = std::to_string(random() % (round % 5 == 0 ? 3000 : 10));
      auto change = model[channel] > 0 && random() % 2 == 0 ? -1 : 1;
      model[channel] += change;
      x->subscribe(channel, change);
      if (changes < 30 && random() % 3 == 0) {
        x->send(random() % 3 == 0 ? nullptr : &*y, now_ms += 400);
        y->send(random() % 3 == 0 ? nullptr : &*x, now_ms);
      }
    }
    settle(*x, *y, now_ms += subscriber_exchange::resend_ms);
    for (const auto& [channel, count] : model)
      if (y->remote.count(1, channel, false) != count)
        CAF_FAIL("round " << round << ", channel " << channel);
    CAF_CHECK_EQUAL(y->remote.count(1, "none", false), 0);
  }
}

} // namespace subscriber_exchange_test
