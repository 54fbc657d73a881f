// Transfers over a simulated link with a delay, a rate and an unlimited queue.

#define CAF_SUITE core.transfer_window

#include "covey/core/flow/transfer_window.hpp"

#include <caf/test/unit_test.hpp>

#include <deque>
#include <vector>

namespace transfer_window_test {

using namespace covey::core;

namespace {

constexpr uint64_t max_in_flight = 16 << 20;

/// Connections that share one link, and always have another piece to send.
struct slow_link {
  struct acknowledgement {
    uint64_t due_us;
    size_t connection;
    uint64_t mark;
  };
  struct outcome {
    uint64_t percent_of_rate = 0;
    uint64_t longest_queue_ms = 0;
  };

  slow_link(uint64_t delay_us, uint64_t rate_mbit, size_t connections = 1)
    : round_trip_us(delay_us), mbit(rate_mbit),
      windows(connections, transfer_window{max_in_flight}) {
    for (auto& x : windows)
      x.note_round_trip(round_trip_us, now_us);
  }

  void send(size_t connection) {
    auto& window = windows[connection];
    auto size = window.next_piece_bytes(now_us);
    idle_us = std::max(idle_us, now_us) + size * 8 / mbit;
    auto due_us = (idle_us + round_trip_us + turn_us - 1) / turn_us * turn_us;
    pending.push_back({due_us, connection, window.next_mark()});
    window.sent({size, size, size});
    window.marked(now_us, true);
  }

  outcome run_ms(uint64_t ms) {
    outcome result;
    uint64_t busy_us = 0;
    for (auto end_us = now_us + ms * 1'000; now_us < end_us;) {
      for (size_t i = 0; i < windows.size(); ++i)
        while (windows[i].has_room(now_us))
          send(i);
      auto queue_us = std::max(idle_us, now_us) - now_us;
      result.longest_queue_ms
        = std::max(result.longest_queue_ms, queue_us / 1'000);
      auto next_us = std::min(pending.front().due_us, end_us);
      busy_us += std::min(queue_us, next_us - now_us);
      now_us = next_us;
      for (; !pending.empty() && pending.front().due_us <= now_us;
           pending.pop_front())
        windows[pending.front().connection].acknowledged(pending.front().mark,
                                                         now_us);
    }
    result.percent_of_rate = busy_us / (ms * 10);
    return result;
  }

  uint64_t round_trip_us;
  uint64_t mbit;
  /// The receiver responds only at multiples of this time.
  uint64_t turn_us = 1;
  uint64_t now_us = 1'000 * transfer_window::period_us;
  uint64_t idle_us = 0;
  std::vector<transfer_window> windows;
  std::deque<acknowledgement> pending;
};

uint64_t send_marked(transfer_window& window, transfer_window::batch x,
                     bool has_piece = true) {
  auto mark = window.next_mark();
  window.sent(x);
  window.marked(0, has_piece);
  return mark;
}

} // namespace

CAF_TEST(a long transfer fills a slow link and keeps its queue short) {
  for (uint64_t mbit : {2, 20, 100}) {
    slow_link link{80'000, mbit};
    CAF_CHECK_LESS_OR_EQUAL(link.run_ms(8'000).longest_queue_ms, 140U);
    // After each drain, a whole window leaves at once.
    auto x = link.run_ms(65'000);
    CAF_CHECK_GREATER_OR_EQUAL(x.percent_of_rate, 96U);
    CAF_CHECK_LESS_OR_EQUAL(x.longest_queue_ms, 210U);
    CAF_CHECK_LESS_OR_EQUAL(link.windows[0].distance_us(), 85'000U);
  }
}

CAF_TEST(connections that share a link do not take its queue for distance) {
  slow_link link{80'000, 100, 8};
  auto x = link.run_ms(120'000);
  CAF_CHECK_GREATER_OR_EQUAL(x.percent_of_rate, 96U);
  CAF_CHECK_LESS_OR_EQUAL(x.longest_queue_ms, 250U);
  for (const auto& window : link.windows)
    CAF_CHECK_LESS_OR_EQUAL(window.distance_us(), 85'000U);
}

CAF_TEST(a fast link is full after a few round trips) {
  slow_link near{200, 10'000};
  near.run_ms(2);
  CAF_CHECK_GREATER_OR_EQUAL(near.run_ms(100).percent_of_rate, 99U);
  CAF_CHECK_GREATER_OR_EQUAL(near.windows[0].whole_bytes(), 512U << 10);
  slow_link far{80'000, 1'000};
  far.run_ms(1'000);
  CAF_CHECK_GREATER_OR_EQUAL(far.run_ms(12'000).percent_of_rate, 97U);
}

CAF_TEST(the window follows a change of the rate) {
  slow_link link{80'000, 100};
  link.run_ms(2'000);
  link.mbit = 5;
  link.run_ms(10'000);
  CAF_CHECK_LESS_OR_EQUAL(link.run_ms(5'000).longest_queue_ms, 200U);
  link.mbit = 100;
  link.run_ms(1'000);
  CAF_CHECK_GREATER_OR_EQUAL(link.run_ms(1'000).percent_of_rate, 99U);
}

CAF_TEST(a busy receiver is not taken for a slow link) {
  slow_link link{200, 400};
  link.turn_us = 200'000;
  link.run_ms(3'000);
  CAF_CHECK_GREATER_OR_EQUAL(link.run_ms(2'000).percent_of_rate, 90U);
}

CAF_TEST(a pause during light traffic leaves the window as it is) {
  transfer_window window{max_in_flight};
  window.note_round_trip(200, 0);
  constexpr auto size = max_piece_bytes;
  for (uint64_t round_trip_us : {200, 900'000}) {
    window.acknowledged(send_marked(window, {size, size, size}), round_trip_us);
    CAF_CHECK_EQUAL(window.piece_bytes(), size);
  }
}

CAF_TEST(compressed bytes count as sent and have a limit of their own) {
  transfer_window window{1 << 20};
  size_t pieces = 0;
  for (; window.has_room(0); ++pieces)
    send_marked(window, {max_piece_bytes, 100, max_piece_bytes});
  CAF_CHECK_EQUAL(pieces, 16U);
  CAF_CHECK(window.has_spare_room());
}

CAF_TEST(traffic that never waits does not stop a transfer) {
  transfer_window window{max_in_flight};
  send_marked(window, {1 << 20, 1 << 20, 0});
  CAF_CHECK(window.has_room(0));
  send_marked(window, {max_piece_bytes, max_piece_bytes, max_piece_bytes});
  CAF_CHECK(!window.has_room(0));
}

CAF_TEST(only a new acknowledgement with pieces in flight is progress) {
  transfer_window window{max_in_flight};
  auto first = send_marked(window, {1, 1, 1});
  auto second = send_marked(window, {1, 1, 1});
  auto third = send_marked(window, {1, 1, 1}, false);
  CAF_CHECK(!window.acknowledged(third + 1, 1));
  CAF_CHECK(window.acknowledged(second, 1));
  CAF_CHECK(!window.acknowledged(first, 1));
  CAF_CHECK(!window.acknowledged(third, 1));
}

CAF_TEST(the distance is the lowest round trip of two periods) {
  constexpr auto period_us = transfer_window::period_us;
  transfer_window window{max_in_flight};
  CAF_CHECK_EQUAL(window.distance_us(), 0U);
  window.note_round_trip(900, period_us);
  CAF_CHECK_EQUAL(window.distance_us(), 900U);
  window.note_round_trip(300, period_us + 1);
  window.note_round_trip(5'000, period_us + 2);
  window.note_round_trip(700, 5 * period_us);
  CAF_CHECK_EQUAL(window.distance_us(), 300U);
  window.note_round_trip(800, 6 * period_us);
  CAF_CHECK_EQUAL(window.distance_us(), 700U);
}

} // namespace transfer_window_test
