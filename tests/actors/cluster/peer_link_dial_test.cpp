// The peer link's dialling: when, with which words, and what the peer says.

#define CAF_SUITE actors.peer_link_dial

#include "covey/core/cluster/gossip/run.hpp"
#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/tests/actors/cluster/link_fixture.hpp"

#include <spdlog/sinks/ostream_sink.h>

#include <sstream>

namespace peer_link_dial_test {

using namespace covey;

namespace {

struct fixture : test::link_fixture {
  /// Dials n3 up to the hello.
  void dialled() {
    start(2);
    CAF_REQUIRE_EQUAL(portal.hellos.size(), 1u);
    session = portal.hellos[0].session();
  }
};

using names = std::vector<std::string>;

} // namespace

CAF_TEST_FIXTURE_SCOPE(peer_link_dial_tests, fixture)

CAF_TEST(the node whose name sorts first dials and says who it is) {
  node->cluster.peers[2].run = 9;
  dialled();
  CAF_CHECK_EQUAL(connector.dialled, names{"n3.example:7001"});
  const auto& out = portal.hellos[0];
  CAF_CHECK_EQUAL(out.cluster(), "test");
  CAF_CHECK_EQUAL(out.node(), "n2");
  CAF_CHECK_EQUAL(out.target(), "n3");
  CAF_CHECK_EQUAL(out.epoch_hash(), core::epoch_hash(view->epoch()));
  CAF_CHECK_EQUAL(out.run(), 20u);
  CAF_CHECK_EQUAL(out.previous_run(), 10u);
  CAF_CHECK_EQUAL(out.known_run(), 9u);
  CAF_REQUIRE_EQUAL(out.incarnations_size(), 1);
  CAF_CHECK_EQUAL(out.incarnations(0), 77u);
  CAF_CHECK(!up());
}

CAF_TEST(the other one waits to be dialled) {
  start(0);
  pass_ms(10'000);
  tick();
  CAF_CHECK(connector.dialled.empty());
}

CAF_TEST(a welcome opens the session and coordinators are told) {
  dialled();
  CAF_CHECK_EQUAL(coordinator.links, names{"-2"});
  send_as(remote.handle, aut, welcome());
  CAF_CHECK(up());
  CAF_CHECK_EQUAL(coordinator.links, (names{"-2", "+2"}));
  CAF_CHECK(coordinator.link == caf::actor_cast<replica_actor>(aut));
  CAF_CHECK_EQUAL(node->cluster.peers[2].run, 30u);
  take<wire::Ping>(frame_kind::ping);
}

CAF_TEST(a welcome of another session is not heard) {
  dialled();
  ++session;
  send_as(remote.handle, aut, welcome());
  CAF_CHECK(!up());
}

CAF_TEST(a refusal is tried again after the longest wait) {
  dialled();
  auto out = welcome();
  out.set_code(static_cast<uint32_t>(errc::wrong_cluster));
  send_as(remote.handle, aut, out);
  CAF_CHECK(!up());
  live_ms(1950);
  CAF_CHECK_EQUAL(connector.dialled.size(), 1u);
  live_ms(100);
  CAF_CHECK_EQUAL(connector.dialled.size(), 2u);
}

CAF_TEST(a welcome of a run older than one met is not believed) {
  node->cluster.peers[2].run = 31;
  dialled();
  send_as(remote.handle, aut, welcome());
  CAF_CHECK(!up());
  CAF_CHECK_EQUAL(node->cluster.peers[2].run, 31u);
}

CAF_TEST(dialling goes on with longer waits until the node is there) {
  connector.portal = supervisor_actor{};
  start(2);
  CAF_CHECK_EQUAL(connector.dialled.size(), 1u);
  live_ms(1000);
  auto early = connector.dialled.size();
  CAF_CHECK(early >= 3 && early <= 10);
  live_ms(20'000);
  auto late = connector.dialled.size() - early;
  CAF_CHECK(late >= 9 && late <= 22);
  connector.portal = portal.handle;
  live_ms(2100);
  CAF_CHECK_EQUAL(portal.hellos.size(), 1u);
}

CAF_TEST(the log says why a peer cannot be reached once for each reason) {
  std::ostringstream log;
  node->log = std::make_shared<spdlog::logger>(
    "test", std::make_shared<spdlog::sinks::ostream_sink_mt>(log));
  auto told = [&log](const std::string& what) {
    auto result = 0;
    for (auto at = log.str().find(what); at != std::string::npos;
         at = log.str().find(what, at + 1))
      ++result;
    return result;
  };
  connector.portal = supervisor_actor{};
  connector.why = "TLS failed: certificate expired";
  start(2);
  live_ms(5000);
  CAF_CHECK(connector.dialled.size() > 2);
  CAF_CHECK_EQUAL(told("n3 at n3.example:7001, will retry: TLS failed"), 1);
  connector.why = "connection refused";
  live_ms(5000);
  CAF_CHECK_EQUAL(told("will retry: connection refused"), 1);
  // A loss makes it news again.
  connector.portal = portal.handle;
  live_ms(2100);
  CAF_REQUIRE(!portal.hellos.empty());
  session = portal.hellos.back().session();
  send_as(remote.handle, aut, welcome());
  CAF_REQUIRE(up());
  connector.portal = supervisor_actor{};
  kill(remote.handle);
  live_ms(5000);
  CAF_CHECK_EQUAL(told("will retry: connection refused"), 2);
}

CAF_TEST(one dial at a time) {
  connector.portal = supervisor_actor{};
  connector.silent = true;
  start(2);
  live_ms(4900);
  CAF_CHECK_EQUAL(connector.dialled.size(), 1u);
  live_ms(2200);
  CAF_CHECK_EQUAL(connector.dialled.size(), 2u);
}

CAF_TEST(a hello that is never welcomed is said again) {
  dialled();
  live_ms(3300);
  CAF_CHECK_EQUAL(portal.hellos.size(), 2u);
  CAF_CHECK_NOT_EQUAL(portal.hellos[0].session(), portal.hellos[1].session());
}

CAF_TEST(a peer that has ended the session is greeted anew at once) {
  dialled();
  send_as(remote.handle, aut, welcome());
  ask({read()});
  auto ended = welcome();
  ended.set_code(static_cast<uint32_t>(errc::connection_lost));
  ++session;
  auto other = ended;
  other.set_session(session);
  send_as(remote.handle, aut, other);
  CAF_CHECK(up());
  send_as(remote.handle, aut, ended);
  CAF_CHECK(!up());
  CAF_CHECK(refused(errc::connection_lost));
  live_ms(100);
  CAF_CHECK_EQUAL(portal.hellos.size(), 2u);
}

CAF_TEST(the loss of the portal ends the session too) {
  dialled();
  send_as(remote.handle, aut, welcome());
  kill(portal.handle);
  CAF_CHECK(!up());
}

CAF_TEST(a welcome of another protocol or of a damaged run is not used) {
  dialled();
  auto in = welcome();
  in.set_protocol(0);
  send_as(remote.handle, aut, in);
  CAF_CHECK(!up());
  live_ms(2100);
  CAF_REQUIRE_EQUAL(portal.hellos.size(), 2u);
  session = portal.hellos[1].session();
  in = welcome();
  in.set_run(core::max_run);
  send_as(remote.handle, aut, in);
  CAF_CHECK(!up());
  live_ms(2100);
  CAF_REQUIRE_EQUAL(portal.hellos.size(), 3u);
  session = portal.hellos[2].session();
  // Its clock may have been wrong once.
  in = welcome();
  in.set_run(now_us / 1'000'000 + 100ull * 365 * 24 * 3600);
  send_as(remote.handle, aut, in);
  CAF_CHECK(up());
}

CAF_TEST(a refusal that tells of a later run shows that the disk is lost) {
  std::vector<uint64_t> runs;
  node->hooks.on_run_met = [&](const core::uuid& member, uint64_t run) {
    if (member == node->me().id)
      runs.push_back(run);
  };
  dialled();
  auto in = welcome();
  in.set_code(static_cast<uint32_t>(errc::wrong_cluster));
  in.set_known_run(25);
  for (int i = 0; i < 2; ++i) {
    send_as(remote.handle, aut, in);
    CAF_CHECK(node->disk.doubt.is_raised());
    live_ms(2100);
    in.set_session(portal.hellos.back().session());
  }
  CAF_CHECK(runs == std::vector<uint64_t>{25});
}

CAF_TEST(who cannot be dialled is knocked at) {
  connector.portal = supervisor_actor{};
  start(2);
  live_ms(50);
  CAF_CHECK_EQUAL(knocker.knocks.front(), "n3.example:7001");
  CAF_CHECK_EQUAL(gossiper.news.back(), "2 refuses");
  knocker.refuses = false;
  live_ms(5000);
  CAF_CHECK_EQUAL(gossiper.news.back(), "2 does not refuse");
}

CAF_TEST(who is replaced at its address is not looked for) {
  next_view([](core::epoch& e) {
    e.members[0].state = core::member_state::removed;
    e.members.push_back(make_member("n4"));
  });
  next_view([](core::epoch& e) {
    // In an earlier place.
    auto& heir = e.members[0] = e.members[2];
    heir.id = {7, 7};
    heir.state = core::member_state::joining;
    e.members[2].state = core::member_state::leaving;
    e.changes.push_back(
      {core::change_kind::replace, heir.id, e.members[2].id, 0, e.id});
  });
  node->replace_view(view);
  start(2);
  live_ms(5'000);
  CAF_CHECK(connector.dialled.empty());
}

CAF_TEST(a knock that takes long is waited for and not repeated) {
  connector.portal = supervisor_actor{};
  knocker.silent = true;
  start(2);
  live_ms(60'000);
  CAF_CHECK(connector.dialled.size() > 10);
  CAF_CHECK_EQUAL(knocker.knocks.size(), 1u);
}

CAF_TEST(a peer is looked for wherever it may be) {
  auto listed = view->at(2);
  listed.host = "listed.example";
  node->cluster.addresses.listed = {listed};
  node->cluster.addresses.tell(2, {listed.id, "told.example", 7001});
  connector.portal = supervisor_actor{};
  start(2);
  live_ms(5'000);
  CAF_REQUIRE(connector.dialled.size() > 3);
  connector.dialled.resize(4);
  CAF_CHECK_EQUAL(connector.dialled,
                  (names{"told.example:7001", "n3.example:7001",
                         "listed.example:7001", "told.example:7001"}));
}

CAF_TEST(who answers for another member tells where it is itself) {
  dialled();
  auto in = welcome();
  in.set_code(static_cast<uint32_t>(errc::wrong_cluster));
  in.set_node("n1");
  in.set_member_high(view->at(0).id.high);
  in.set_member_low(view->at(0).id.low);
  send_as(remote.handle, aut, in);
  CAF_CHECK(node->cluster.addresses.of(0, view->epoch()).back().host
            == view->at(2).host);
}

CAF_TEST(a welcome of another cluster is not learnt from) {
  dialled();
  core::epoch_history theirs{node->seed_hash + 1, true, {}};
  auto epoch = view->epoch();
  epoch.id = {2, 9};
  theirs.add(epoch);
  auto in = welcome();
  in.set_code(static_cast<uint32_t>(errc::wrong_cluster));
  in.set_epoch(core::encode(epoch));
  in.set_history(core::encode(theirs));
  send_as(remote.handle, aut, in);
  CAF_CHECK(keeper.frames.empty());
}

CAF_TEST(an old copy of our disk is found by whoever dials too) {
  dialled();
  auto in = welcome();
  in.set_known_run(15);
  send_as(remote.handle, aut, in);
  CAF_CHECK_EQUAL(shard.renewals, 1);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace peer_link_dial_test
