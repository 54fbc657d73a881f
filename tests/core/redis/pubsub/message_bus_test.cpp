// Order, flow control and loss on the bus between two gateways.

#define CAF_SUITE core.message_bus

#include "covey/core/redis/pubsub/message_bus.hpp"

#include <caf/test/unit_test.hpp>

namespace message_bus_test {

using covey::core::bus_kind;
using covey::core::bus_record;
using covey::core::message_bus;

namespace {

struct fixture {
  fixture() {
    sender.connect(1);
    receiver.connect(0);
  }
  bool send(size_t bytes) {
    return sender.send(
      1, {bus_kind::message, next++, "channel", std::string(bytes, 'x')});
  }
  /// Returns the bytes that the sender has put on the link.
  size_t transfer(uint64_t now_ms = 0) {
    size_t bytes = 0;
    for (auto& frame : sender.take_frames(now_ms)) {
      bytes += frame.bytes.size();
      receiver.receive(0, std::move(frame.bytes));
    }
    return bytes;
  }
  void consume() {
    while (receiver.has_input())
      receiver.consume([this](auto, const bus_record& x) {
        received.push_back(x.number);
      });
    for (auto& frame : receiver.take_frames(0))
      sender.receive(1, std::move(frame.bytes));
  }
  void drain(uint64_t now_ms = 0) {
    do
      consume();
    while (transfer(now_ms) > 0);
  }

  message_bus sender;
  message_bus receiver;
  uint64_t next = 0;
  std::vector<uint64_t> received;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(records arrive in order and share frames) {
  std::vector<uint64_t> expected;
  for (size_t i = 0; i < 5'000; ++i) {
    expected.push_back(next);
    send(i % 1'000 == 0 ? 2 << 20 : i);
  }
  drain();
  CAF_CHECK(received == expected);
  send(1);
  send(1);
  CAF_CHECK_EQUAL(sender.take_frames(0).size(), 1U);
}

CAF_TEST(a peer gets one window until it has consumed it) {
  for (auto i = 0; i < 4'000; ++i)
    send(1'000);
  CAF_CHECK_LESS(transfer(), message_bus::window_bytes + (100 << 10));
  CAF_CHECK_EQUAL(transfer(), 0U);
  CAF_CHECK(sender.is_congested());
  drain();
  CAF_CHECK_EQUAL(received.size(), 4'000U);
  CAF_CHECK(!sender.is_congested());
}

CAF_TEST(a stalled peer holds up no sender and has a bounded queue) {
  while (send(100'000))
    transfer();
  CAF_CHECK_EQUAL(sender.take_dropped(), 1U);
  CAF_CHECK_LESS(next * 100'000, message_bus::max_queued_bytes + (2 << 20));
  transfer(message_bus::stall_ms);
  CAF_CHECK(!sender.is_congested());
  drain(message_bus::stall_ms);
  CAF_CHECK_EQUAL(received.size(), next - 1);
}

CAF_TEST(the window reopens after all its frames were lost) {
  send(message_bus::window_bytes);
  sender.take_frames(0);
  send(1);
  drain(message_bus::stall_ms);
  CAF_CHECK(received == std::vector<uint64_t>{1});
}

CAF_TEST(a new session starts without the old queue) {
  for (auto i = 0; i < 3; ++i)
    send(message_bus::window_bytes);
  transfer();
  sender.disconnect(1);
  CAF_CHECK(!send(1));
  sender.connect(1);
  receiver.connect(0);
  for (auto i = 0; i < 3; ++i)
    send(message_bus::window_bytes);
  drain();
  drain(message_bus::stall_ms);
  CAF_CHECK(received == (std::vector<uint64_t>{0, 4, 5, 6}));
}

CAF_TEST(a truncated frame delivers nothing) {
  send(10);
  auto bytes = sender.take_frames(0).at(0).bytes;
  for (size_t size = 0; size < bytes.size(); ++size)
    receiver.receive(0, bytes.substr(0, size));
  consume();
  CAF_CHECK(received.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace message_bus_test
