#define CAF_SUITE actors.gossiper

#include "covey/tests/actors/cluster/gossiper_fixture.hpp"

namespace gossiper_test {

using namespace covey;
using covey::test::gossiping::fixture;

CAF_TEST_FIXTURE_SCOPE(gossiper_tests, fixture)

CAF_TEST(peers are probed as soon as they are connected and then regularly) {
  connect(0);
  live_ms(50, {});
  CAF_CHECK_EQUAL(sent(0, frame_kind::probe), 1u);
  CAF_CHECK_EQUAL(sent(2, frame_kind::probe), 0u);
  live_ms(2000, {});
  auto probes = sent(0, frame_kind::probe);
  CAF_CHECK(probes >= 4 && probes <= 6);
}

CAF_TEST(probes are answered at once with run and heartbeat) {
  connect(0);
  live_ms(3000, {});
  n1.frames.clear();
  give(0, frame_kind::probe, covey::serialize(core::probe{42}));
  CAF_REQUIRE_EQUAL(n1.frames.size(), 1u);
  CAF_CHECK(n1.frames[0].kind == frame_kind::probe_answer);
  auto answer = parse_probe_answer(n1.frames[0].message);
  CAF_REQUIRE(answer.has_value());
  CAF_CHECK_EQUAL(answer->sequence, 42u);
  CAF_CHECK_EQUAL(answer->run, 1'600'000'000u);
  CAF_CHECK(answer->heartbeat >= 2);
}

CAF_TEST(rounds of gossip go to those connected only) {
  connect(2);
  live_ms(5000, {});
  CAF_CHECK(sent(2, frame_kind::gossip) >= 4);
  CAF_CHECK(n1.frames.empty());
  tell(aut, peer_down_atom::value, uint16_t{2});
  n3.frames.clear();
  live_ms(5000, {});
  CAF_CHECK(n3.frames.empty());
  CAF_CHECK(node->worker.counters.gossip_messages > 0);
  CAF_CHECK(node->worker.counters.gossip_bytes > 0);
}

CAF_TEST(digests are answered with the rows that are missing) {
  connect(0);
  core::gossip_message in;
  in.digests.push_back({node->me().id, 0, 0});
  give(0, frame_kind::gossip, covey::serialize(in));
  CAF_REQUIRE_EQUAL(n1.frames.size(), 1u);
  auto out = parse_gossip(n1.frames[0].message);
  CAF_REQUIRE(out && out->rows.size() == 1);
  CAF_CHECK(out->rows[0].id == node->me().id);
  CAF_CHECK_EQUAL(out->rows[0].run, 1'600'000'000u);
}

CAF_TEST(who does not answer is suspect at once
         and down with a second accuser) {
  connect(0);
  connect(2);
  live_ms(5000, {0, 2});
  CAF_CHECK(seen(2) == core::health::up);
  live_ms(3000, {0});
  CAF_CHECK(seen(2) == core::health::suspect);
  CAF_CHECK(admin_saw.views.back()->state_of(2) == core::health::suspect);
  CAF_CHECK((coordinator_saw.views.back()->members[2].accusers
             == std::vector<core::member_index>{1}));
  live_ms(3000, {0});
  CAF_CHECK(seen(2) == core::health::suspect);
  core::gossip_message in;
  in.rows.emplace_back();
  auto& row = in.rows.back();
  row.id = view->at(0).id;
  row.run = 1'600'000'001;
  row.version = 9;
  row.accuses.push_back({view->at(2).id, 1'600'000'001, 100});
  give(0, frame_kind::gossip, covey::serialize(in));
  CAF_CHECK(seen(2) == core::health::down);
  CAF_CHECK_EQUAL(coordinator_saw.views.back()->members[2].since_us, now_us);
  CAF_CHECK_EQUAL(node->worker.counters.member_downs, 1u);
  CAF_CHECK(seen(0) == core::health::up);
}

CAF_TEST(a refused connection makes a suspect until the next session) {
  connect(0);
  connect(2);
  live_ms(2000, {0, 2});
  tell(aut, refused_atom::value, uint16_t{2}, true);
  live_ms(50, {0});
  CAF_CHECK(seen(2) == core::health::suspect);
  connect(2);
  live_ms(50, {0, 2});
  CAF_CHECK(seen(2) == core::health::up);
}

CAF_TEST(views are sent when they change and not before) {
  connect(0);
  connect(2);
  live_ms(3000, {0, 2});
  auto before = coordinator_saw.views.size();
  live_ms(5000, {0, 2});
  CAF_CHECK_EQUAL(coordinator_saw.views.size(), before);
  CAF_CHECK_EQUAL(admin_saw.views.size(), before);
}

CAF_TEST(who returns is told while hints are kept for it and when none is left) {
  node->disk.hints[0].rows = 3;
  connect(0);
  connect(2);
  CAF_CHECK_EQUAL(owed_words(0), "+");
  live_ms(1100, {});
  CAF_CHECK_EQUAL(owed_words(0), "++");
  node->disk.hints[0].rows = 0;
  // Not that of a node that was there all the time.
  node->disk.hints[2].rows = 1;
  live_ms(3000, {});
  CAF_CHECK_EQUAL(owed_words(0), "++-");
  CAF_CHECK_EQUAL(owed_words(2), "");
}

CAF_TEST(a node catches up while a peer keeps hints for it) {
  connect(0);
  connect(2);
  live_ms(1000, {0, 2});
  CAF_CHECK(!coordinator_saw.views.back()->catching_up(1));
  give(0, frame_kind::hints_owed, owed(true));
  live_ms(50, {});
  CAF_CHECK(node->disk.catching_up);
  CAF_CHECK(coordinator_saw.views.back()->catching_up(1));
  give(0, frame_kind::hints_owed, owed(false));
  live_ms(50, {});
  CAF_CHECK(!node->disk.catching_up);
  give(0, frame_kind::hints_owed, owed(true));
  tell(aut, peer_down_atom::value, uint16_t{0});
  live_ms(50, {});
  CAF_CHECK(!node->disk.catching_up);
}

CAF_TEST(what was counted stays when the gossiper is started anew) {
  connect(0);
  connect(2);
  live_ms(2000, {0, 2});
  tell(aut, refused_atom::value, uint16_t{2}, true);
  live_ms(50, {0});
  CAF_CHECK_EQUAL(node->worker.counters.member_suspects, 1u);
  kill(aut);
  start();
  connect(0);
  connect(2);
  live_ms(2000, {0, 2});
  CAF_CHECK_EQUAL(node->worker.counters.member_suspects, 1u);
  tell(aut, refused_atom::value, uint16_t{2}, true);
  live_ms(50, {0});
  CAF_CHECK_EQUAL(node->worker.counters.member_suspects, 2u);
}

CAF_TEST(malformed messages are dropped) {
  connect(0);
  live_ms(1000, {0});
  n1.frames.clear();
  for (auto kind : {frame_kind::gossip, frame_kind::probe,
                    frame_kind::probe_answer, frame_kind::hints_owed})
    give(0, kind, "\xff\xff\xff");
  core::gossip_message flood;
  flood.digests.resize(core::max_gossip_digests + 1);
  give(0, frame_kind::gossip, covey::serialize(flood));
  CAF_CHECK(n1.frames.empty());
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace gossiper_test
