// Replies to changes of a linearizable keyspace wait for its partitions.

#define CAF_SUITE actors.admin_partitions

#include "covey/actors/admin/keyspace_changes.hpp"
#include "covey/actors/admin/partition_waiters.hpp"
#include "covey/actors/admin/status_report.hpp"
#include "covey/core/cluster/changes/next_epoch.hpp"
#include "covey/core/linearizable/settings_survey.hpp"
#include "covey/tests/actors/fixture.hpp"

namespace admin_partitions_test {

using namespace covey;

namespace {

struct fixture : test::node_fixture {
  fixture() {
    auto ks = make_keyspace("locks", 3);
    ks.policy = core::conflict_policy::linearizable;
    ks.partitions = 2;
    ks.hash_tags = true;
    commit(core::add_keyspace{ks});
  }

  epoch_outcome commit(const core::epoch_change& change) {
    epoch_outcome result;
    result.made = std::make_shared<const core::epoch>(
      core::make_next(view->epoch(), change).next.value());
    result.id = result.made->id;
    view = std::make_shared<const core::cluster_view>(*view, result.made);
    return result;
  }
  void request_change(const core::epoch_change& change) {
    waiters.add(commit(change), "locks", node->wall_us() + 1'000'000,
                [this](const epoch_outcome& x) {
                  reply = x;
                });
  }
  void make_read_only() {
    core::alter_keyspace change;
    change.name = "locks";
    change.read_only = true;
    request_change(change);
  }
  void confirm(uint32_t partition, const core::epoch_id& epoch) {
    node->cluster.partition_hosts.survey->note_logged(
      {keyspace("locks").instance, partition}, epoch);
  }
  bool has_reply() {
    core::liveness_view liveness;
    waiters.poll({*node, *view, liveness}, 0);
    return reply.has_value();
  }

  partition_waiters waiters;
  std::optional<epoch_outcome> reply;
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(admin_partitions_tests, fixture)

CAF_TEST(a setting succeeds once every partition has logged its epoch) {
  auto before = view->id();
  make_read_only();
  CAF_CHECK(!has_reply());
  confirm(0, view->id());
  confirm(1, before);
  CAF_CHECK(!has_reply());
  confirm(1, view->id());
  CAF_REQUIRE(has_reply());
  CAF_CHECK(reply->code == errc::none);
}

CAF_TEST(emptying succeeds only with the epoch that ends the instance) {
  request_change(core::empty_keyspace{"locks", 1, false});
  CAF_CHECK(!has_reply());
  confirm(0, view->id());
  confirm(1, view->id());
  CAF_CHECK(!has_reply());
  commit(core::finish_closing{"locks", view->id(), 1});
  CAF_REQUIRE(has_reply());
  CAF_CHECK(reply->code == errc::none && reply->id == view->id());
}

CAF_TEST(a cancelled emptying is reported as refused) {
  request_change(core::empty_keyspace{"locks", 1, false});
  commit(core::cancel_closing{"locks"});
  CAF_REQUIRE(has_reply());
  CAF_CHECK(reply->code == errc::change_refused);
}

CAF_TEST(the reply at the deadline says what is missing) {
  request_change(core::empty_keyspace{"locks", 1, true});
  CAF_CHECK(!has_reply());
  confirm(0, view->id());
  now_us += 1'000'000;
  CAF_REQUIRE(has_reply());
  CAF_CHECK(reply->code == errc::timed_out);
  CAF_CHECK(reply->text.find("1 of its 2 partitions") != std::string::npos);
}

CAF_TEST(a retried change of settings also waits for the partitions) {
  make_read_only();
  core::alter_keyspace change;
  change.name = "locks";
  change.read_only = true;
  auto made = core::make_next(view->epoch(), change);
  CAF_REQUIRE(made.is_unchanged);
  auto outcome = epoch_failure(errc::change_refused, made.error);
  outcome.before = std::make_shared<const core::epoch>(view->epoch());
  auto replies = 0;
  for (auto is_unchanged : {false, true}) {
    outcome.is_unchanged = is_unchanged;
    waiters.add(outcome, "locks", node->wall_us() + 1'000'000,
                [&replies](const epoch_outcome&) {
                  ++replies;
                });
    CAF_CHECK_EQUAL(replies, 1);
  }
  change.name = "absent";
  CAF_CHECK(!core::make_next(view->epoch(), change).is_unchanged);
}

CAF_TEST(a retry that is refused without the keeper waits too) {
  make_read_only();
  wire::KeyspaceRequest request;
  request.set_name("locks");
  request.set_alter(true);
  request.set_read_only(2);
  core::liveness_view liveness;
  auto planned = plan_keyspace_change(request, {*node, *view, liveness});
  CAF_CHECK(std::get<epoch_outcome>(planned.plan).is_unchanged);
}

CAF_TEST(the status has the cost and size and locks of a replica) {
  replica_report replica;
  replica.keyspace = keyspace("locks").id;
  replica.partition = 1;
  replica.splits.cost_us = 1;
  replica.splits.awaits_locks = true;
  replica.locks.parts = 3;
  replica.locks.keys = 4;
  replica.locks.oldest_ms = 5;
  replica.locks.aborts = 6;
  node->cluster.partition_hosts.replace_replicas(0, {replica});
  core::partition_size size;
  size.id = 1;
  size.bytes = 2;
  node->cluster.meters.of(replica.keyspace).local.lock()->partitions = {size};
  core::liveness_view liveness;
  auto status = status_report({*node, *view, liveness}, {}, 0);
  CAF_REQUIRE_EQUAL(status.partitions_size(), 1);
  CAF_CHECK_EQUAL(
    status.partitions(0).ShortDebugString(),
    "keyspace: \"locks\" partition: 1 split_awaits_locks: true cost_us: 1 "
    "bytes: 2 prepared_parts: 3 locked_keys: 4 oldest_lock_ms: 5 aborts: 6");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace admin_partitions_test
