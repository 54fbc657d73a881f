// Large frames on a peer link. The played peer returns the link's own batches,
// so the link joins its own pieces and acknowledges its own marks.

#define CAF_SUITE actors.peer_link_pieces

#include "covey/tests/actors/cluster/link_fixture.hpp"

#include <caf/event_based_actor.hpp>

namespace peer_link_pieces_test {

using namespace covey;

namespace {

constexpr size_t large_bytes = 1 << 20;

struct fixture : test::link_fixture {
  fixture() : link_fixture(2) {
    host = keep(sys.spawn([this]() -> caf::behavior {
      return {
        [this](const partition_frame& x) {
          delivered.push_back(x.bytes.str());
        },
        [](peer_up_atom, uint16_t, const partition_link_actor&) {},
        [](peer_down_atom, uint16_t) {},
      };
    }));
    partition_hosts.assign(2, caf::actor_cast<partition_host_actor>(host));
  }

  void connect() {
    start(0);
    greet(hello());
    CAF_REQUIRE(up() && remote.welcomes.back().reads_pieces());
    remote.bursts.clear();
  }
  void send_frame(const std::string& bytes, uint32_t stream) {
    tell(aut, partition_frame{0, bytes, stream});
  }
  /// Returns the oldest batch to the link.
  void reflect_one() {
    auto burst = std::move(remote.bursts.front());
    remote.bursts.erase(remote.bursts.begin());
    wire_bytes += burst.bytes.size();
    receive(burst.bytes, burst.taken);
  }
  void reflect_all() {
    while (!remote.bursts.empty())
      reflect_one();
  }
  size_t bytes_in_flight() const {
    size_t result = 0;
    for (const auto& x : remote.bursts)
      result += x.bytes.size();
    return result;
  }
  const peer_state& signals() const {
    return node->cluster.peers[0];
  }

  using frames = std::vector<std::string>;

  const std::string large = std::string(large_bytes, 'x') + "end";
  caf::actor host;
  frames delivered;
  size_t wire_bytes = 0;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(peer_link_pieces_tests, fixture)

CAF_TEST(only later frames of its own stream wait for a large frame) {
  connect();
  send_frame("before", 0);
  send_frame(large, 1);
  CAF_CHECK_LESS(bytes_in_flight(), large_bytes / 4);
  send_frame("same stream", 1);
  send_frame("no stream", 0);
  send_frame("other stream", 2);
  ask({read()});
  while (replica.ops.empty() && !remote.bursts.empty())
    reflect_one();
  CAF_CHECK((delivered == frames{"before", "no stream", "other stream"}));
  delivered.clear();
  reflect_all();
  CAF_CHECK((delivered == frames{large, "same stream"}));
  CAF_CHECK_LESS(node->worker.links_under_way->held(), 1'000U);
}

CAF_TEST(a frame above the credit fails no other traffic) {
  config.max_bytes_under_way = large_bytes / 2;
  connect();
  send_frame(large, 1);
  CAF_CHECK_GREATER(node->worker.links_under_way->held(), large_bytes);
  send_frame(std::string(10'000, 'y'), 0);
  send_frame(std::string(100'000, 'z'), 2);
  ask({read()});
  reflect_all();
  CAF_CHECK(asker.answers.empty());
  CAF_CHECK_EQUAL(replica.ops.size(), 1U);
  CAF_CHECK_EQUAL(delivered.size(), 3U);
}

CAF_TEST(frames beyond the limit of the queue are dropped) {
  config.max_bytes_under_way = 2 * large_bytes;
  connect();
  for (int i = 0; i < 3; ++i)
    send_frame(large, 1);
  send_frame("small", 1);
  reflect_all();
  CAF_CHECK((delivered == frames{large, large, "small"}));
}

CAF_TEST(a large frame without a stream leaves at once in pieces) {
  connect();
  send_frame(large, 0);
  CAF_CHECK_GREATER(bytes_in_flight(), large_bytes);
  CAF_CHECK_GREATER(remote.bursts.size(), 16U);
  send_frame("next", 1);
  reflect_all();
  CAF_CHECK((delivered == frames{large, "next"}));
}

CAF_TEST(requests keep their order and let partition frames pass) {
  connect();
  ask({operation(replica_verb::write, "k", large)});
  ask({read()});
  send_frame("heartbeat", 0);
  while (delivered.empty() && !remote.bursts.empty())
    reflect_one();
  CAF_CHECK(replica.ops.empty());
  reflect_all();
  CAF_REQUIRE_EQUAL(replica.ops.size(), 2U);
  CAF_CHECK(replica.ops[0].payload() == large);
  CAF_CHECK(replica.ops[1].verb() == replica_verb::read);
}

CAF_TEST(waiting requests use up the credit) {
  config.max_bytes_under_way = 3 * large_bytes / 2;
  connect();
  auto write = operation(replica_verb::write, "k", large);
  ask({write, write});
  CAF_CHECK(refused(errc::overloaded));
  reflect_all();
  ask({write});
  reflect_all();
  CAF_CHECK_EQUAL(replica.ops.size(), 2U);
}

CAF_TEST(gossip passes large repair and epoch frames) {
  connect();
  tell(aut, exchange_frame{0, frame_kind::exchange_answer, large});
  tell(aut, gossip_frame{0, frame_kind::epoch_word, large});
  tell(aut, gossip_frame{0, frame_kind::probe, "p"});
  while (gossiper.frames.empty() && !remote.bursts.empty())
    reflect_one();
  CAF_CHECK(repairs.frames.empty() && keeper.frames.empty());
  reflect_all();
  CAF_CHECK(repairs.frames.at(0).message == large);
  CAF_CHECK(keeper.frames.at(0).message == large);
}

CAF_TEST(pieces are progress in both directions and small frames are not ) {
  connect();
  for (int i = 0; i < 50; ++i) {
    send_frame(std::string(3'000, 's'), 0);
    reflect_all();
  }
  CAF_CHECK_EQUAL(signals().transfer_progress.load(), 0U);
  send_frame(large, 1);
  auto pieces = remote.bursts.size();
  for (size_t i = 1; i <= 2 * pieces; ++i) {
    reflect_one();
    CAF_CHECK_EQUAL(signals().transfer_progress.load(), i);
  }
}

CAF_TEST(a transfer may take longer than the timeout of its link) {
  connect();
  send_frame(large, 1);
  uint64_t passed_ms = 0;
  for (; delivered.empty() && up(); passed_ms += 200) {
    live_ms(200);
    reflect_one();
  }
  CAF_CHECK(up());
  CAF_CHECK_GREATER(passed_ms, 2 * config.timeout_ms);
}

CAF_TEST(lost marks do not block the window) {
  connect();
  send_frame(large, 1);
  // The pieces arrive, but their acknowledgements do not.
  for (auto pieces = remote.bursts.size(); pieces > 0; --pieces)
    reflect_one();
  remote.bursts.clear();
  live_ms(config.heartbeat_ms);
  reflect_all();
  CAF_CHECK(delivered == frames{large});
}

CAF_TEST(a missing piece ends the session and the next one begins afresh) {
  connect();
  send_frame(large, 1);
  reflect_one();
  remote.bursts.erase(remote.bursts.begin());
  reflect_all();
  CAF_CHECK(!up());
  CAF_CHECK_EQUAL(node->worker.links_under_way->held(), 0U);
  remote.bursts.clear();
  greet(hello(6));
  send_frame(large + "2", 1);
  reflect_all();
  CAF_CHECK(delivered == frames{large + "2"});
}

CAF_TEST(pieces between data centres are compressed) {
  auto epoch = std::make_shared<core::epoch>(view->epoch());
  epoch->members[0].data_centre = "dc2";
  view = std::make_shared<const core::cluster_view>(epoch);
  node->replace_view(view);
  connect();
  send_frame(large, 1);
  reflect_all();
  CAF_CHECK(delivered == frames{large});
  CAF_CHECK_LESS(wire_bytes, large_bytes / 10);
}

CAF_TEST(a lane paces its frames too) {
  connect();
  auto& remote_lane = play_remote();
  wire::PeerHello in;
  in.set_session(9);
  in.set_link_session(session);
  in.set_lanes(2);
  send_as(remote_lane.handle, aut, in);
  tell(started_lanes.at(0), partition_frame{0, large, 1});
  CAF_CHECK_GREATER(remote_lane.bursts.size(), 2U);
  for (size_t i = 0; i < remote_lane.bursts.size(); ++i) {
    auto burst = remote_lane.bursts[i];
    CAF_CHECK_LESS(burst.bytes.size(), core::max_piece_bytes + 100);
    send_as(remote_lane.handle, started_lanes[0], burst_atom::value,
            burst.session, burst.taken, burst.bytes);
  }
  CAF_CHECK(delivered == frames{large});
}

CAF_TEST(the first pong gives the distance and a delayed one keeps it) {
  connect();
  for (uint64_t delay_us : {80'000, 900'000}) {
    wire::Pong pong;
    pong.set_echo_us(now_us);
    now_us += delay_us;
    pong.set_clock_us(now_us);
    receive(frame_kind::pong, pong);
    CAF_CHECK_EQUAL(signals().distance_us.load(), 80'000U);
  }
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace peer_link_pieces_test
