#define CAF_SUITE client.stop_rules

#include "covey/client/command/stop_rules.hpp"

#include <caf/test/unit_test.hpp>

namespace stop_rules_test {

using namespace covey;

namespace {

/// Three members in east, three in west and one in north.
wire::StatusReply cluster(const std::string& replication,
                          const std::string& level) {
  wire::StatusReply result;
  for (const auto* place :
       {"east", "east", "east", "west", "west", "west", "north"})
    result.add_members()->set_data_centre(place);
  auto& keyspace = *result.add_keyspaces();
  keyspace.set_name("carts");
  keyspace.set_replication(replication);
  keyspace.set_default_read("ONE");
  keyspace.set_default_write(level);
  if (level.rfind("LOCAL", 0) == 0)
    keyspace.set_default_read(level);
  return result;
}

bool may_stop(const wire::StatusReply& status, int member = 0) {
  return client::replication_objections(status, status.members(member)).empty();
}

} // namespace

CAF_TEST(two replicas are too few however they are written) {
  for (const auto* replication : {"1", "2", "east:2", "east:1,west:1"})
    CAF_CHECK(!may_stop(cluster(replication, "QUORUM")));
  for (const auto* replication : {"3", "east:3", "east:1,north:1,west:1"})
    CAF_CHECK(may_stop(cluster(replication, "QUORUM")));
}

CAF_TEST(a member without replicas may stop) {
  CAF_CHECK(may_stop(cluster("west:2", "QUORUM")));
}

CAF_TEST(the default level must survive the stop) {
  for (const auto* level : {"LOCAL_QUORUM", "EACH_QUORUM", "ALL", "4"})
    CAF_CHECK(!may_stop(cluster("east:2,west:2", level)));
  for (const auto* level : {"LOCAL_ONE", "QUORUM", "THREE"})
    CAF_CHECK(may_stop(cluster("east:2,west:2", level)));
  CAF_CHECK(may_stop(cluster("east:3,west:2", "LOCAL_QUORUM")));
  CAF_CHECK(!may_stop(cluster("east:1,west:3", "LOCAL_ONE")));
  CAF_CHECK(!may_stop(cluster("3", "LOCAL_QUORUM")));
}

CAF_TEST(the only member of a data centre has no local quorum to keep) {
  CAF_CHECK(may_stop(cluster("east:1,north:1", "LOCAL_QUORUM"), 6));
  CAF_CHECK(!may_stop(cluster("east:3,north:1", "EACH_QUORUM"), 6));
  CAF_CHECK(!may_stop(cluster("north:1", "LOCAL_QUORUM"), 6));
}

CAF_TEST(a replication change in progress counts) {
  auto status = cluster("3", "QUORUM");
  auto& change = *status.add_changes();
  change.set_replication("east:2");
  change.add_keyspaces("carts");
  CAF_CHECK(!may_stop(status));
}

} // namespace stop_rules_test
