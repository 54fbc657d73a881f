// What hosts do about slow links: streams for large items, and timeouts.

#define CAF_SUITE core.slow_links

#include "covey/core/linearizable/frame_outbox.hpp"
#include "covey/core/linearizable/host_monitor.hpp"

#include <caf/test/unit_test.hpp>

namespace slow_links_test {

using namespace covey::core;

namespace {

constexpr partition_id busy{1, 0};
constexpr partition_id quiet{2, 0};
constexpr frame_header header{1, 1, {}};

group_message append(partition_id partition, uint64_t index, size_t bytes) {
  raft::append_request x;
  x.stream = 3;
  x.previous_index = index - 1;
  x.entries.push_back({index, 1, {}, std::string(bytes, 'x')});
  return {partition, {1, 2, 1, std::move(x)}};
}

/// The previous index of each append, by whether its frame has a stream.
std::map<bool, std::vector<uint64_t>> take_appends(frame_outbox& outbox) {
  std::vector<outgoing_frame> frames;
  outbox.take(header, frames);
  std::map<bool, std::vector<uint64_t>> result;
  for (const auto& x : frames) {
    auto frame = decode_host_frame(x.bytes).value();
    for (const auto& message : frame.messages)
      result[x.stream != 0].push_back(
        std::get<raft::append_request>(message.body.body).previous_index);
  }
  return result;
}

/// Returns after how many ticks a host that was just heard counts as lost.
size_t ticks_until_silent(uint32_t round_trip_ms, size_t ticks_of_progress) {
  host_monitor monitor{{}};
  monitor.heard(1, header);
  for (size_t tick = 1;; ++tick) {
    auto progress = static_cast<uint32_t>(std::min(tick, ticks_of_progress));
    if (!monitor.tick({{}, {round_trip_ms, progress}}, tick * raft::tick_ms)
           .empty())
      return tick;
  }
}

using indexes = std::vector<uint64_t>;

} // namespace

CAF_TEST(appends keep their order behind a large one and a heartbeat passes) {
  frame_outbox outbox;
  outbox.add(1, append(busy, 10, 10));
  outbox.add(1, append(busy, 11, 100'000));
  outbox.add(1, append(busy, 12, 10));
  outbox.add(1, append(quiet, 50, 10));
  auto sent = take_appends(outbox);
  CAF_CHECK_EQUAL(sent[false], (indexes{9, 0, 49}));
  CAF_CHECK_EQUAL(sent[true], (indexes{10, 11}));

  outbox.note_received(1, {busy, {2, 1, 1, raft::append_reply{3, 0, 10}}});
  outbox.note_received(1, {busy, {2, 1, 1, raft::append_refusal{}}});
  outbox.tick(true);
  outbox.add(1, append(busy, 13, 10));
  sent = take_appends(outbox);
  CAF_CHECK_EQUAL(sent[false], indexes{0});
  CAF_CHECK_EQUAL(sent[true], indexes{12});

  outbox.note_received(1, {busy, {2, 1, 1, raft::append_reply{3, 0, 11}}});
  CAF_CHECK(outbox.in_transit().empty());
  outbox.add(1, append(busy, 14, 10));
  sent = take_appends(outbox);
  CAF_CHECK_EQUAL(sent[false], indexes{13});
}

CAF_TEST(large batches and responses get streams of their own) {
  frame_outbox outbox;
  std::string large(100'000, 'x');
  outbox.add(1, batch{busy, 1, {}, true, {{{}, large}}});
  outbox.add(1, batch{busy, 3, {}, true, {{{}, std::string{"small"}}}});
  outbox.add(1, batch_response{
                  busy, 0, {}, batch_response::kind::executed, 1, {}, large});
  std::vector<outgoing_frame> frames;
  outbox.take(header, frames);
  CAF_REQUIRE_EQUAL(frames.size(), 3U);
  for (const auto& x : frames)
    CAF_CHECK_EQUAL(x.stream != 0, x.bytes.size() > large.size());
}

CAF_TEST(the timeout of a host follows the round trip) {
  CAF_CHECK_EQUAL(ticks_until_silent(0, 0), 12U);
  CAF_CHECK_EQUAL(ticks_until_silent(200, 0), 20U);
}

CAF_TEST(a transfer excuses silence while it advances and within a limit) {
  CAF_CHECK_GREATER(ticks_until_silent(0, 60), 60U);
  CAF_CHECK_LESS(ticks_until_silent(0, 60), 90U);
  CAF_CHECK_LESS(ticks_until_silent(0, 10'000), 220U);
}

} // namespace slow_links_test
