#define CAF_SUITE actors.peer_link_lanes

#include "covey/actors/node/clock_ms.hpp"
#include "covey/tests/actors/cluster/link_fixture.hpp"

namespace peer_link_lanes_test {

using namespace covey;

namespace {

/// n1 has dialled this node, which has two workers, and now opens a lane.
struct fixture : test::link_fixture {
  fixture() : link_fixture(2), remote_lane(play_remote()) {
    connected();
  }

  void open_lane(uint64_t link_session, uint32_t lanes = 2) {
    wire::PeerHello in;
    in.set_session(lane_session);
    in.set_link_session(link_session);
    in.set_lanes(lanes);
    in.set_lane(1);
    send_as(remote_lane.handle, aut, in);
  }
  void make_ready() {
    open_lane(session);
    CAF_REQUIRE_EQUAL(started_lanes.size(), 1U);
    send_as(remote_lane.handle, started_lanes[0], burst_atom::value,
            lane_session, uint64_t{0}, std::string{});
  }

  static constexpr uint64_t lane_session = 9;
  test::played_remote& remote_lane;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(peer_link_lanes_tests, fixture)

CAF_TEST(a lane of another session or with too many siblings is ignored) {
  open_lane(session + 1);
  open_lane(session, 3);
  CAF_CHECK(started_lanes.empty());
  CAF_CHECK(up());
}

CAF_TEST(a repeated hello opens no second lane) {
  make_ready();
  open_lane(session);
  CAF_CHECK_EQUAL(started_lanes.size(), 1U);
  CAF_CHECK(up());
}

CAF_TEST(a lane that never becomes ready leaves the session up) {
  open_lane(session);
  CAF_CHECK_EQUAL(node->worker.counters.lanes_opened.load(), 0U);
  kill(remote_lane.handle);
  CAF_CHECK(up());
}

CAF_TEST(losing a ready lane fails its requests and ends the session) {
  make_ready();
  CAF_CHECK_EQUAL(node->worker.counters.lanes_opened.load(), 1U);
  tell(started_lanes[0], replica_ops{asker.handle, {read()}});
  CAF_CHECK(remote.bursts.empty());
  kill(remote_lane.handle);
  CAF_CHECK(refused(errc::connection_lost));
  CAF_CHECK(!up());
}

CAF_TEST(a silent lane ends the session although the link is alive) {
  make_ready();
  tell(started_lanes[0], replica_ops{asker.handle, {read()}});
  for (auto i = 0; i < 8 && up(); ++i) {
    receive(std::string{});
    live_ms(500);
  }
  CAF_CHECK(!up());
}

CAF_TEST(the end of the session ends its lanes) {
  make_ready();
  tell(started_lanes[0], replica_ops{asker.handle, {read()}});
  kill(remote.handle);
  CAF_CHECK(refused(errc::connection_lost));
}

CAF_TEST(an idle link asks for no tick before its next ping) {
  const auto& peer = node->cluster.peers[config.peer];
  receive(std::string{});
  auto now_ms = clock_ms(sys.clock());
  CAF_CHECK(!peer.needs_tick(now_ms + 450));
  CAF_CHECK(peer.needs_tick(now_ms + 500));
  ask({read()});
  CAF_CHECK(peer.needs_tick(now_ms));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace peer_link_lanes_test
