// The peer link's sessions: greetings of the peer, signs of life, loss.

#define CAF_SUITE actors.peer_link_session

#include "covey/actors/node/disk_trust.hpp"
#include "covey/core/cluster/gossip/run.hpp"
#include "covey/tests/actors/cluster/link_fixture.hpp"

namespace peer_link_session_test {

using namespace covey;

namespace {

struct fixture : test::link_fixture {
  /// The last welcome that the remote link has got.
  const wire::PeerWelcome& welcomed() const {
    CAF_REQUIRE(!remote.welcomes.empty());
    return remote.welcomes.back();
  }
};

using names = std::vector<std::string>;

} // namespace

CAF_TEST_FIXTURE_SCOPE(peer_link_session_tests, fixture)

CAF_TEST(a hello is welcomed and opens the session) {
  node->cluster.peers[0].run = 30;
  start(0);
  greet(hello());
  CAF_CHECK_EQUAL(welcomed().code(), 0u);
  CAF_CHECK_EQUAL(welcomed().session(), 5u);
  CAF_CHECK_EQUAL(welcomed().node(), "n2");
  CAF_CHECK_EQUAL(welcomed().run(), 20u);
  CAF_CHECK_EQUAL(welcomed().previous_run(), 10u);
  CAF_CHECK_EQUAL(welcomed().known_run(), 30u);
  CAF_CHECK(up());
  CAF_CHECK_EQUAL(coordinator.links, (names{"-0", "+0"}));
}

CAF_TEST(a peer below the cluster version is disconnected and refused) {
  node->cluster.version.current = core::oldest_cluster_version;
  start(0);
  auto in = hello();
  in.set_newest_version(core::oldest_cluster_version);
  in.set_offered_version(core::oldest_cluster_version);
  greet(in);
  CAF_REQUIRE(up());
  node->cluster.version.current = core::newest_epoch_format;
  tick();
  CAF_CHECK(!up());
  greet(in);
  CAF_CHECK(!up() && welcomed().code() != 0);
  greet(hello());
  tick();
  CAF_CHECK(up());
}

CAF_TEST(a peer whose upgrade to the oldest version is unfinished is refused) {
  node->cluster.version.current = core::oldest_cluster_version;
  start(0);
  auto in = hello();
  in.set_newest_version(core::oldest_cluster_version);
  in.set_offered_version(0);
  greet(in);
  CAF_CHECK(!up());
  CAF_CHECK(welcomed().text().find("--migrate") != std::string::npos);
}

CAF_TEST(other clusters members and epochs are refused and told why) {
  start(0);
  auto other_cluster = hello();
  other_cluster.set_cluster("another");
  auto other_member = hello();
  other_member.set_member_low(2);
  auto other_name = hello();
  other_name.set_node("n3");
  auto other_epoch = hello();
  other_epoch.set_epoch_hash(1);
  for (const auto& in :
       {other_cluster, other_member, other_name, other_epoch}) {
    greet(in);
    CAF_CHECK_EQUAL(static_cast<errc>(welcomed().code()), errc::wrong_cluster);
    CAF_CHECK(!welcomed().text().empty());
    CAF_CHECK(!up());
  }
  CAF_CHECK_EQUAL(remote.welcomes.size(), 4u);
  CAF_CHECK(remote.bursts.empty());
}

CAF_TEST(unequal epochs of one cluster are no reason to refuse) {
  start(0);
  auto ahead = hello();
  ahead.set_epoch_number(7);
  ahead.set_epoch_hash(1);
  greet(ahead);
  CAF_CHECK_EQUAL(welcomed().code(), 0u);
  CAF_CHECK(up());
  // Whoever keeps epochs should look for it.
  CAF_CHECK_EQUAL(node->cluster.epochs_missed, 1u);
  auto behind = hello(6);
  behind.set_epoch_number(0);
  behind.set_epoch_hash(1);
  behind.set_seed_hash(1);
  greet(behind);
  CAF_CHECK_EQUAL(welcomed().code(), 0u);
  CAF_CHECK_EQUAL(node->cluster.epochs_missed, 1u);
}

CAF_TEST(another generation needs the same beginning) {
  start(0);
  auto next = hello();
  next.set_epoch_generation(2);
  greet(next);
  CAF_CHECK_EQUAL(welcomed().code(), 0u);
  next.set_session(6);
  next.set_seed_hash(1);
  greet(next);
  CAF_CHECK_EQUAL(static_cast<errc>(welcomed().code()), errc::wrong_cluster);
}

CAF_TEST(a run older than one met is refused) {
  node->cluster.peers[0].run = 31;
  start(0);
  greet(hello());
  CAF_CHECK_NOT_EQUAL(welcomed().code(), 0u);
  CAF_CHECK(!up());
}

CAF_TEST(who greets anew ends the session before) {
  connected();
  ask({read()});
  greet(hello(6));
  CAF_CHECK(refused(errc::connection_lost));
  CAF_CHECK(up());
  CAF_CHECK_EQUAL(coordinator.links, (names{"-0", "+0", "-0", "+0"}));
}

CAF_TEST(a burst of a session that has ended is answered so) {
  connected();
  live_ms(3050);
  CAF_REQUIRE(!up());
  remote.welcomes.clear();
  receive(frame_kind::ping, wire::Ping{});
  CAF_CHECK_EQUAL(welcomed().session(), session);
  CAF_CHECK(welcomed().code() == static_cast<uint32_t>(errc::connection_lost));
  CAF_CHECK(!up());
}

CAF_TEST(loss fails everything in flight at once) {
  connected();
  ask({read(), read(), read()});
  kill(remote.handle);
  CAF_REQUIRE_EQUAL(asker.answers.size(), 3u);
  for (const auto& a : asker.answers)
    CAF_CHECK(a.code == errc::connection_lost);
  CAF_CHECK(!up());
  CAF_CHECK_EQUAL(coordinator.links.back(), "-0");
  asker.answers.clear();
  ask({read()});
  CAF_CHECK(refused(errc::unavailable));
}

CAF_TEST(no sign of life for the timeout means down) {
  connected();
  ask({read()});
  asker.answers.clear();
  live_ms(3000);
  CAF_CHECK(up());
  live_ms(50);
  CAF_CHECK(!up());
}

CAF_TEST(any burst is a sign of life) {
  connected();
  live_ms(2900);
  receive(frame_kind::ping, wire::Ping{});
  live_ms(2900);
  CAF_CHECK(up());
}

CAF_TEST(a pause of our own is not held against the peer) {
  connected();
  live_ms(500);
  pass_ms(60'000);
  tick();
  CAF_CHECK(up());
  live_ms(3050);
  CAF_CHECK(!up());
}

CAF_TEST(pings are sent at each heartbeat and answered by pongs) {
  connected();
  live_ms(450);
  CAF_CHECK(take().empty());
  live_ms(50);
  auto ping = take<wire::Ping>(frame_kind::ping);
  CAF_CHECK_EQUAL(ping.clock_us(), now_us);
  wire::Ping theirs;
  theirs.set_clock_us(123);
  receive(frame_kind::ping, theirs);
  auto pong = take<wire::Pong>(frame_kind::pong);
  CAF_CHECK_EQUAL(pong.echo_us(), 123u);
  CAF_CHECK_EQUAL(pong.clock_us(), now_us);
}

CAF_TEST(another protocol and a damaged run are refused on both sides) {
  start(0);
  auto other_protocol = hello();
  other_protocol.set_protocol(2);
  auto damaged = hello();
  damaged.set_run(core::max_run);
  for (const auto& in : {other_protocol, damaged}) {
    greet(in);
    CAF_CHECK_EQUAL(static_cast<errc>(welcomed().code()), errc::wrong_cluster);
    CAF_CHECK(!welcomed().text().empty());
    CAF_CHECK(!up());
  }
  greet(hello());
  CAF_CHECK(up());
}

CAF_TEST(the gossiper is told of sessions with their runs) {
  connected();
  kill(remote.handle);
  CAF_CHECK_EQUAL(gossiper.news[0], "-0");
  CAF_CHECK_EQUAL(gossiper.news[1], "+0 run 30");
  CAF_CHECK_EQUAL(gossiper.news[2], "-0");
}

CAF_TEST(who dials us and is lost is knocked at and not dialled) {
  connected();
  auto before = knocker.knocks.size();
  live_ms(1000);
  CAF_CHECK_EQUAL(knocker.knocks.size(), before);
  kill(remote.handle);
  live_ms(100);
  CAF_CHECK(knocker.knocks.size() > before);
  CAF_CHECK_EQUAL(gossiper.news.back(), "0 refuses");
  live_ms(60'000);
  CAF_CHECK(knocker.knocks.size() < before + 100);
  CAF_CHECK(connector.dialled.empty());
}

CAF_TEST(an old copy of our disk is found by the run that the peer has met) {
  start(0);
  auto in = hello();
  in.set_known_run(15);
  greet(in);
  CAF_CHECK_EQUAL(shard.renewals, 1);
}

CAF_TEST(one peer stops our reads and only most of them give up our disk) {
  std::string doubt;
  std::string loss;
  node->hooks.on_disk_doubted = [&](const std::string& why) {
    doubt = why;
  };
  node->hooks.on_disk_lost = [&](const std::string& why) {
    loss = why;
  };
  node->written_before = 100;
  start(0);
  auto in = hello();
  in.set_known_written(100);
  in.set_known_written_run(10);
  greet(in);
  CAF_CHECK(!node->disk.doubt.is_raised());
  // What we have written in this run is no news.
  in.set_known_written(200);
  in.set_known_written_run(node->run);
  greet(in);
  CAF_CHECK(!node->disk.doubt.is_raised());
  in.set_known_written_run(10);
  greet(in);
  CAF_CHECK(node->disk.doubt.is_raised());
  CAF_CHECK_EQUAL(shard.renewals, 1);
  CAF_CHECK(doubt.find("200 writes") != std::string::npos);
  // It alone may say so as often as it likes.
  greet(in);
  CAF_CHECK_EQUAL(loss, "");
  doubt_disk(*node, 2, "the other one");
  CAF_CHECK_EQUAL(loss, "the other one");
}

CAF_TEST(a peer is told what it has said of its writes) {
  node->cluster.peers[0].written = 7;
  node->cluster.peers[0].written_run = 29;
  start(0);
  greet(hello());
  CAF_CHECK_EQUAL(welcomed().known_written(), 7u);
  CAF_CHECK_EQUAL(welcomed().known_written_run(), 29u);
}

CAF_TEST(runs that our disk remembers prove nothing) {
  start(0);
  for (uint64_t known : {0, 9, 10, 20}) {
    auto in = hello();
    in.set_known_run(known);
    greet(in);
  }
  CAF_CHECK_EQUAL(shard.renewals, 0);
}

CAF_TEST(the peer is told the counters that we have seen of it) {
  shard.known = {{88, 9}};
  start(0);
  greet(hello());
  CAF_CHECK_EQUAL(shard.asked, std::vector<core::incarnation>{88});
  auto found = false;
  for (const auto& frame : take()) {
    if (frame.kind != frame_kind::known)
      continue;
    wire::Known known;
    CAF_REQUIRE(parse(frame.message, known));
    found = known.incarnations(0) == 88 && known.counters(0) == 9;
  }
  CAF_CHECK(found);
}

CAF_TEST(what the peer has seen of us is told to the shards) {
  connected();
  wire::Known known;
  known.add_incarnations(77);
  known.add_counters(5);
  known.add_incarnations(78);
  receive(frame_kind::known, known);
  CAF_REQUIRE_EQUAL(shard.told.size(), 1u);
  CAF_CHECK((shard.told[0] == core::dot{77, 5}));
}

CAF_TEST(a link whose connector crashes ends with it) {
  connected();
  auto ended = false;
  caf::actor_cast<caf::actor>(aut)->attach_functor(
    [&ended](const caf::error& reason) {
      ended = static_cast<bool>(reason);
    });
  kill(connector.handle);
  CAF_CHECK(ended);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace peer_link_session_test
