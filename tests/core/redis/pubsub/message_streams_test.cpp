// Messages between three nodes whose links fail, and which restart.

#define CAF_SUITE core.message_streams

#include "covey/core/redis/pubsub/message_streams.hpp"

#include <caf/test/unit_test.hpp>

#include <array>
#include <memory>
#include <numeric>
#include <random>
#include <set>

namespace message_streams_test {

using covey::core::bus_kind;
using covey::core::bus_record;
using covey::core::message_bus;
using covey::core::message_log;
using covey::core::message_streams;
using covey::core::missed;

namespace {

using peer_id = message_bus::peer_id;
using numbers = std::vector<uint64_t>;
using losses = std::vector<missed>;

constexpr peer_id writer = 0;
constexpr peer_id reader = 1;
constexpr peer_id third = 2;
constexpr uint64_t step_ms = 50;
constexpr auto patience_ms = message_streams::patience_ms;

/// Records what it gets from `writer`.
struct node {
  message_bus bus;
  message_streams streams{bus,
                          {[this](peer_id, const bus_record& x) {
                             received.push_back(x.number);
                           },
                           [this](peer_id from, missed what) {
                             if (from == writer)
                               lost.push_back(what);
                           },
                           [](peer_id id) {
                             return id == third;
                           }}};
  numbers received;
  losses lost;
};

struct fixture {
  fixture() {
    for (auto id : {writer, reader, third})
      start(id);
    link(writer, reader);
    link(writer, third);
    link(reader, third);
    run(step_ms);
  }

  void start(peer_id id) {
    nodes[id] = std::make_unique<node>();
    auto previous_boot = std::exchange(boots[id], ++last_run);
    nodes[id]->streams.start(id, {last_run, last_run, previous_boot}, now_ms);
    note_members(id);
  }
  void note_members(peer_id id) {
    for (auto other : {writer, reader, third})
      if (other != id)
        nodes[id]->streams.note_member(other, {down.count(other) == 0, true},
                                       now_ms);
  }
  void link(peer_id x, peer_id y) {
    for (auto [from, to] : {std::pair{x, y}, {y, x}}) {
      nodes[from]->bus.connect(to);
      nodes[from]->streams.connect(to, true, now_ms);
    }
  }
  /// Whatever is on the way is lost.
  void cut(peer_id x, peer_id y) {
    for (auto [from, to] : {std::pair{x, y}, {y, x}}) {
      nodes[from]->bus.disconnect(to);
      nodes[from]->streams.disconnect(to);
    }
  }
  void isolate(peer_id id) {
    cut(id, (id + 1) % 3);
    cut(id, (id + 2) % 3);
  }
  void rejoin(peer_id id) {
    link(id, (id + 1) % 3);
    link(id, (id + 2) % 3);
  }
  void kill_writer() {
    isolate(writer);
    down.insert(writer);
    nodes[reader]->streams.note_refusal(writer, true);
  }
  /// Returns the number of frames.
  size_t exchange(peer_id id) {
    nodes[id]->streams.flush();
    auto frames = nodes[id]->bus.take_frames(now_ms);
    for (auto& x : frames) {
      auto& to = *nodes[x.peer];
      to.bus.receive(id, std::move(x.bytes));
      while (to.bus.has_input())
        to.bus.consume([&](peer_id from, const bus_record& record) {
          to.streams.handle(from, record, now_ms);
        });
    }
    return frames.size();
  }
  void tick() {
    now_ms += step_ms;
    for (auto id : {writer, reader, third}) {
      note_members(id);
      nodes[id]->streams.tick(now_ms);
    }
  }
  /// Returns the number of frames.
  size_t run(uint64_t ms) {
    size_t frames = 0;
    for (auto end_ms = now_ms + ms; now_ms < end_ms;) {
      tick();
      for (size_t n = 1; n > 0; frames += n)
        n = exchange(writer) + exchange(reader) + exchange(third);
    }
    return frames;
  }
  void publish(size_t count = 1, size_t bytes = 1) {
    auto& streams = nodes[writer]->streams;
    streams.announce_messages(now_ms);
    for (; count > 0; --count)
      streams.broadcast(
        {bus_kind::message, published++, "a", std::string(bytes, 'x')}, now_ms);
  }
  bool has_all() const {
    numbers all(published);
    std::iota(all.begin(), all.end(), 0);
    return nodes[reader]->received == all && lost().empty();
  }
  const losses& lost() const {
    return nodes[reader]->lost;
  }

  std::array<std::unique_ptr<node>, 3> nodes;
  std::array<uint64_t, 3> boots{};
  std::set<peer_id> down;
  uint64_t now_ms = 100'000;
  uint64_t last_run = 0;
  uint64_t published = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(tests, fixture)

CAF_TEST(idle nodes send nothing) {
  publish(100);
  run(1'000);
  CAF_CHECK(has_all());
  CAF_CHECK(nodes[writer]->streams.is_acknowledged());
  CAF_CHECK_EQUAL(run(2 * patience_ms), 0U);
}

CAF_TEST(a stall of either node is a delay) {
  for (auto stalled : {reader, writer}) {
    publish(10);
    isolate(stalled);
    publish(100, 100'000);
    run(patience_ms - 1'000);
    rejoin(stalled);
    publish();
    run(1'000);
    CAF_CHECK(has_all());
  }
}

CAF_TEST(messages take a relay while the link is down) {
  publish(10);
  cut(writer, reader);
  for (auto i = 0; i < 30; ++i) {
    publish(10);
    run(1'000);
    CAF_CHECK(has_all());
  }
  CAF_CHECK(nodes[reader]->streams.reaches(writer, now_ms));
}

CAF_TEST(a peer out of reach is a loss for as long as it may run) {
  isolate(writer);
  run(2 * patience_ms);
  CAF_CHECK(lost() == losses(2, missed::messages_and_changes));
  down.insert(writer);
  run(3 * patience_ms);
  CAF_CHECK_EQUAL(lost().size(), 2U);
}

CAF_TEST(a reader that falls behind the log is told) {
  isolate(reader);
  publish(2 + message_log::max_bytes / 1'000'000, 1'000'000);
  rejoin(reader);
  run(1'000);
  CAF_CHECK(lost() == losses{missed::messages_and_changes});
  CAF_CHECK_EQUAL(nodes[reader]->received.back(), published - 1);
}

CAF_TEST(the crash of a publisher is one loss) {
  publish();
  CAF_CHECK(!nodes[writer]->streams.may_publish());
  run(step_ms);
  CAF_CHECK(nodes[writer]->streams.may_publish());
  kill_writer();
  run(2'000);
  CAF_CHECK(lost() == losses{missed::messages_and_changes});
  run(2 * patience_ms);
  start(writer);
  rejoin(writer);
  run(1'000);
  CAF_CHECK_EQUAL(lost().size(), 1U);
}

CAF_TEST(the crash of a node that never published loses only changes) {
  kill_writer();
  run(2 * patience_ms);
  CAF_CHECK(lost() == losses{missed::changes});
}

CAF_TEST(a paused node does not assume that it saw the first message) {
  now_ms += 5'000;
  run(step_ms);
  kill_writer();
  run(2'000);
  CAF_CHECK(lost() == losses{missed::messages_and_changes});
}

CAF_TEST(a clean restart loses nothing) {
  publish();
  nodes[writer]->streams.append({bus_kind::log_end, 0, {}, {}}, now_ms);
  CAF_CHECK(!nodes[writer]->streams.is_acknowledged());
  run(step_ms);
  CAF_CHECK(nodes[writer]->streams.is_acknowledged());
  kill_writer();
  run(2 * patience_ms);
  start(writer);
  publish();
  rejoin(writer);
  run(1'000);
  CAF_CHECK(has_all());
}

CAF_TEST(a run that the reader never saw is a loss) {
  nodes[writer]->streams.append({bus_kind::log_end, 0, {}, {}}, now_ms);
  run(step_ms);
  kill_writer();
  start(writer);
  publish();
  start(writer);
  rejoin(writer);
  run(1'000);
  CAF_CHECK(lost() == losses{missed::messages_and_changes});
}

CAF_TEST(a restarted reader gets what was published since its start) {
  isolate(reader);
  publish();
  run(1'000);
  start(reader);
  publish();
  run(1'000);
  rejoin(reader);
  run(1'000);
  CAF_CHECK(nodes[reader]->received == numbers{1});
  CAF_CHECK(lost().empty());
}

CAF_TEST(changes go only to the peers that want them) {
  nodes[writer]->streams.append({bus_kind::logged_changes, 7, {}, "x"}, now_ms);
  run(1'000);
  CAF_CHECK(nodes[writer]->streams.is_acknowledged());
  publish();
  run(step_ms);
  CAF_CHECK(has_all());
  CAF_CHECK(nodes[third]->received == (numbers{7, 0}));
}

CAF_TEST(a node without a log gets plain messages and is a loss at each link) {
  cut(writer, reader);
  for (auto [from, to] : {std::pair{writer, reader}, {reader, writer}}) {
    nodes[from]->bus.connect(to);
    nodes[from]->streams.connect(to, false, now_ms);
  }
  publish();
  run(1'000);
  CAF_CHECK(nodes[reader]->received == numbers{0});
  CAF_CHECK(lost() == losses{missed::messages_and_changes});
}

CAF_TEST(links that fail at random lose and repeat nothing) {
  std::mt19937 random{1};
  for (auto round = 0; round < 300; ++round) {
    for (auto step = 0; step < 60; ++step) {
      auto x = static_cast<peer_id>(random() % 3);
      auto y = static_cast<peer_id>((x + 1) % 3);
      auto action = random() % 16;
      if (action < 2)
        cut(x, y);
      else if (action < 3)
        link(x, y);
      else if (action < 6)
        publish();
      else if (action < 10)
        tick();
      else
        exchange(x);
    }
    // Either the direct link or the relay works.
    if (round % 2 == 0)
      link(writer, reader);
    else
      rejoin(third);
    run(3'000);
    CAF_REQUIRE(has_all());
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace message_streams_test
