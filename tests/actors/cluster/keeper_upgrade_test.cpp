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
    base.version = 0;
    base.keyspaces.front().policy = core::conflict_policy::linearizable;
    shard.rows = {{epoch_store::epoch_name, core::encode(base)}};
    restart();
    connect(0);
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

CAF_TEST(a keyspace is founded with places although a member is away) {
  CAF_CHECK(decide(core::found_keyspace{}));
}

CAF_TEST(a new cluster uses its version once that is on disk) {
  constexpr auto newest = core::newest_epoch_format;
  auto is_writable = std::make_shared<bool>(false);
  node->hooks.store_version = [is_writable](uint32_t) {
    return *is_writable;
  };
  node->cluster.version.current = 0;
  node->cluster.version.offer = newest;
  for (auto& peer : node->cluster.peers)
    peer.versions = handshake_versions{newest, newest};
  connect(2);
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
  node->cluster.peers[2].versions
    = handshake_versions{newest, core::oldest_cluster_version};
  connect(2);
  // So far, it could be the peer that has lost its record of the version.
  CAF_CHECK_EQUAL(node->cluster.version.current.load(), newest);
  doubt_disk(*node, 2, "the peer has seen a later boot generation");
  live_ms(100);
  CAF_CHECK_EQUAL(node->cluster.version.current.load(),
                  core::oldest_cluster_version);
  CAF_CHECK_EQUAL(*stored, core::oldest_cluster_version);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace keeper_upgrade_test
