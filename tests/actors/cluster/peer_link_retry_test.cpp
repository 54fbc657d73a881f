// What a link does while there is no session with its peer.

#define CAF_SUITE actors.peer_link_retry

#include "covey/core/cluster/ring/epoch_codec.hpp"
#include "covey/messages/epoch_frames.hpp"
#include "covey/tests/actors/cluster/link_fixture.hpp"

#include <caf/test/dsl.hpp>

namespace peer_link_retry_test {

using namespace covey;
using namespace covey::test;

CAF_TEST_FIXTURE_SCOPE(peer_link_retry_tests, link_fixture)

CAF_TEST(a peer that is there and does not dial is asked why) {
  knocker.refuses = false;
  start(0);
  live_ms(4000);
  CAF_CHECK(connector.dialled.empty());
  live_ms(3000);
  CAF_CHECK_EQUAL(connector.dialled.size(), 1u);
  CAF_REQUIRE_EQUAL(portal.hellos.size(), 1u);
  auto& sent = portal.hellos.front();
  CAF_CHECK(
    (core::uuid{sent.target_high(), sent.target_low()} == view->at(0).id));
}

CAF_TEST(a refusal may bring the epoch that it comes from) {
  start(2);
  CAF_REQUIRE_EQUAL(portal.hellos.size(), 1u);
  auto next = next_view([](core::epoch& e) {
    e.members[1].state = core::member_state::removed;
    e.members.push_back(make_member("n4"));
  });
  session = portal.hellos.front().session();
  auto refusal = welcome();
  refusal.set_code(static_cast<uint32_t>(errc::wrong_cluster));
  refusal.set_epoch(core::encode(next->epoch()));
  send_as(remote.handle, aut, refusal);
  CAF_REQUIRE_EQUAL(keeper.frames.size(), 1u);
  auto word = parse_epoch_word(keeper.frames.front().message);
  CAF_REQUIRE(word);
  CAF_CHECK((word->id == next->id()));
  CAF_CHECK_EQUAL(word->epoch, refusal.epoch());
  CAF_CHECK(!up());
}

CAF_TEST(nobody is looked for where another member has taken the place) {
  connector.portal = supervisor_actor{};
  start(2);
  auto next = next_view([](core::epoch& e) {
    auto heir = make_member("n3");
    heir.id.low = 2;
    heir.state = core::member_state::joining;
    e.members[2].state = core::member_state::leaving;
    e.members.push_back(heir);
    e.changes.push_back(
      {core::change_kind::replace, heir.id, e.members[2].id, 0, e.id});
  });
  tell(aut, view_atom::value, next);
  live_ms(5000);
  auto dialled = connector.dialled.size();
  auto told = gossiper.news.size();
  live_ms(10'000);
  CAF_CHECK_EQUAL(connector.dialled.size(), dialled);
  CAF_CHECK(gossiper.news.size() > told);
  CAF_CHECK_EQUAL(gossiper.news.back(), "2 refuses");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace peer_link_retry_test
