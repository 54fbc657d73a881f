// When the epoch keeper makes epochs that earlier releases cannot read.

#define CAF_SUITE actors.keeper_upgrade

#include "covey/actors/node/disk_trust.hpp"
#include "covey/tests/actors/cluster/keeper_fixture.hpp"

namespace keeper_upgrade_test {

using namespace covey;

namespace {

/// The epoch has a linearizable keyspace that is not founded yet.
struct upgrade_fixture : test::keeper_fixture {
  upgrade_fixture() {
    auto base = after(core::begin_votes_anew{});
    base.keyspaces.front().policy = core::conflict_policy::linearizable;
    shard.rows = {{epoch_store::epoch_name, core::encode(base)}};
    restart();
    meet(0, core::newest_epoch_format);
  }
  void meet(core::member_index m, uint32_t format) {
    node->cluster.peers[m].epoch_format = format;
    connect(m);
  }
  errc try_to_found() {
    propose(core::found_keyspace{}, true);
    return outcomes.back().code;
  }
  /// Whether the epoch with this change has places.
  bool decide(const core::epoch_change& change) {
    propose(change);
    promise(0);
    accept(0);
    CAF_REQUIRE(outcomes.back().code == errc::none);
    return outcomes.back().made->keyspaces.front().places.is_on();
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(keeper_upgrade_tests, upgrade_fixture)

CAF_TEST(founding waits for the version of a member but not for ever) {
  CAF_CHECK(try_to_found() == errc::unavailable);
  live_ms(5000);
  CAF_CHECK(!decide(core::found_keyspace{}));
}

CAF_TEST(places begin once all members are upgraded and connected) {
  meet(2, core::format_of(core::feature::quotas));
  CAF_CHECK(!decide(core::found_keyspace{}));
  node->cluster.peers[2].epoch_format = core::newest_epoch_format;
  tell(aut, peer_down_atom::value, core::member_index{2});
  CAF_CHECK(!decide(core::begin_votes_anew{}));
  connect(2);
  CAF_CHECK(decide(core::begin_votes_anew{}));
}

CAF_TEST(places stay off after balancing has ended) {
  using mode = core::set_balancing::mode;
  meet(2, core::newest_epoch_format);
  CAF_CHECK(decide(core::found_keyspace{}));
  CAF_CHECK(!decide(core::set_balancing{mode::end}));
  CAF_CHECK(!decide(core::begin_votes_anew{}));
  CAF_CHECK(decide(core::set_balancing{mode::resume}));
}

CAF_TEST(a new cluster uses its version once that is on disk) {
  constexpr auto newest = core::newest_epoch_format;
  auto is_writable = std::make_shared<bool>(false);
  node->hooks.store_version = [is_writable](uint32_t) {
    return *is_writable;
  };
  node->cluster.version.offer = newest;
  for (auto& peer : node->cluster.peers)
    peer.versions = handshake_versions{newest, newest};
  meet(2, newest);
  CAF_CHECK_EQUAL(node->cluster.version.current.load(), 0U);
  *is_writable = true;
  live_ms(10'000);
  CAF_CHECK_EQUAL(node->cluster.version.current.load(), newest);
  decide(core::found_keyspace{});
  CAF_CHECK_EQUAL(outcomes.back().made->version, newest);
}

CAF_TEST(a founder that has lost its disk returns to the version of its peers) {
  constexpr auto newest = core::newest_epoch_format;
  auto stored = std::make_shared<uint32_t>(newest);
  node->hooks.store_version = [stored](uint32_t version) {
    *stored = version;
    return true;
  };
  node->cluster.version.current = newest;
  node->cluster.peers[2].versions = handshake_versions{newest, 0};
  meet(2, newest);
  // So far, it could be the peer that has lost its record of the version.
  CAF_CHECK_EQUAL(node->cluster.version.current.load(), newest);
  doubt_disk(*node, 2, "the peer has seen a later boot generation");
  live_ms(100);
  CAF_CHECK_EQUAL(node->cluster.version.current.load(), 0U);
  CAF_CHECK_EQUAL(*stored, 0U);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace keeper_upgrade_test
