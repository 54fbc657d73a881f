// The parts of the peer link, each driven directly and without its actor.

#define CAF_SUITE actors.link_parts

#include "covey/tests/actors/cluster/link_fixture.hpp"

namespace link_parts_test {

using namespace covey;
using action = redial_planner::action;

namespace {

struct fixture : test::link_fixture {
  link_context context_for(core::member_index peer) {
    config.peer = peer;
    return {config, node, view, 2};
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(link_parts_tests, fixture)

CAF_TEST(the node whose name sorts last dials only an overdue peer) {
  auto to_n3 = context_for(2);
  CAF_CHECK(redial_planner{to_n3}.choose(0) == action::dial);
  auto to_n1 = context_for(0);
  redial_planner planner{to_n1};
  planner.on_probed(false, 100);
  planner.on_probed(false, 200);
  auto due_ms = 100 + config.neglect_ms;
  CAF_CHECK(planner.choose(due_ms - 1) == action::probe);
  CAF_CHECK(planner.choose(due_ms) == action::dial);
  planner.on_probed(true, due_ms);
  CAF_CHECK(planner.choose(2 * due_ms) == action::probe);
}

CAF_TEST(the backoff doubles until a session begins) {
  auto cx = context_for(2);
  redial_planner planner{cx};
  auto first_ms = planner.back_off_ms(0);
  CAF_CHECK_EQUAL(planner.back_off_ms(0), 2 * first_ms);
  planner.on_connected();
  CAF_CHECK_EQUAL(planner.back_off_ms(0), first_ms);
}

CAF_TEST(a hello needs the identity and the protocol of the peer) {
  auto cx = context_for(0);
  peer_handshake handshake{cx};
  CAF_CHECK_EQUAL(handshake.check(hello()), "");
  auto renamed = hello();
  renamed.set_node("n9");
  CAF_CHECK_NOT_EQUAL(handshake.check(renamed), "");
  auto newer = hello();
  newer.set_protocol(2);
  CAF_CHECK_NOT_EQUAL(handshake.check(newer), "");
}

CAF_TEST(a hello carries the epoch only while the peer is behind) {
  auto cx = context_for(2);
  peer_handshake handshake{cx};
  CAF_CHECK(handshake.hello(1).epoch().empty());
  auto behind = welcome();
  behind.set_code(static_cast<uint32_t>(errc::behind));
  auto verdict = handshake.check(behind, {});
  CAF_CHECK(!verdict.error.empty() && verdict.is_expected);
  CAF_CHECK(!handshake.hello(2).epoch().empty());
  CAF_CHECK_EQUAL(handshake.check(welcome(), {}).error, "");
  CAF_CHECK(handshake.hello(3).epoch().empty());
}

CAF_TEST(a boot generation that only the peer knows reveals data loss) {
  auto cx = context_for(0);
  peer_handshake handshake{cx};
  auto in = hello();
  in.set_known_run(node->previous_run);
  CAF_CHECK(!handshake.detect_data_loss(in));
  in.set_known_run(node->previous_run + 1);
  CAF_CHECK(handshake.detect_data_loss(in));
  CAF_CHECK(node->disk.doubt.is_raised());
}

CAF_TEST(an outdated boot generation counts once and asks for a restart) {
  auto cx = context_for(0);
  peer_handshake handshake{cx};
  auto in = hello();
  in.set_known_run(node->run + 1);
  CAF_CHECK(handshake.detect_data_loss(in));
  CAF_CHECK(!handshake.detect_data_loss(in));
  CAF_CHECK(node->disk.doubt.is_raised());
  wire::PeerWelcome refusal;
  refusal.set_code(static_cast<uint32_t>(errc::wrong_cluster));
  refusal.set_member_high(in.member_high());
  refusal.set_member_low(in.member_low());
  refusal.set_known_run(in.known_run());
  auto error = handshake.check(refusal, {}).error;
  CAF_CHECK(error.find("restart this node") != std::string::npos);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace link_parts_test
