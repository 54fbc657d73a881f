#define CAF_SUITE client.replica_checks

#include "covey/client/command/partition_survey.hpp"
#include "covey/messages/status/last_copies.hpp"

#include <caf/test/unit_test.hpp>

namespace replica_checks_test {

using namespace covey;

namespace {

/// Five members, all voters of one partition that n1 leads.
struct fixture {
  fixture() {
    wire::StatusReply shared;
    auto& keyspace = *shared.add_keyspaces();
    keyspace.set_name("jobs");
    keyspace.set_replication("5");
    keyspace.set_partitions(1);
    auto& partition = *shared.add_partitions();
    partition.set_keyspace("jobs");
    partition.set_leader("n1");
    partition.set_applied(100);
    partition.set_has_copy(true);
    partition.set_voter_count(5);
    for (const auto* name : {"n1", "n2", "n3", "n4", "n5"}) {
      auto& member = *shared.add_members();
      member.set_name(name);
      member.set_up(true);
      partition.add_voters(name);
    }
    for (const auto& member : shared.members())
      replies.emplace_back(shared).set_node(member.name());
    for (const auto* name : {"n2", "n3", "n4", "n5"}) {
      auto& follower = *leader().add_followers();
      follower.set_name(name);
      follower.set_responds(true);
    }
  }

  wire::PartitionStatus& leader() {
    return *replies[0].mutable_partitions(0);
  }
  client::partition_survey survey() const {
    client::partition_survey result{replies[0]};
    for (const auto& x : replies)
      result.add(x);
    return result;
  }
  std::string objections(const std::string& member,
                         const client::partition_survey& earlier) const {
    std::string result;
    for (const auto& line : survey().objections_to_stopping(member, earlier))
      result += line;
    return result;
  }
  std::string why_n5_is_needed(copy_state state = copy_state::failing) const {
    return why_copy_is_needed("n5", state,
                              {replies.begin(), replies.end() - 1});
  }
  /// Takes a data centre for each member.
  void locate(std::initializer_list<const char*> data_centres) {
    auto member = replies[0].mutable_members()->begin();
    for (const auto* name : data_centres)
      (member++)->set_data_centre(name);
  }
  bool shows(const std::string& words) const {
    return survey().text().find(words) != std::string::npos;
  }
  std::vector<outage_risk> risks() const {
    return outage_risks(replies[0], survey().partitions());
  }
  void set_statistic(size_t reply, const char* name) {
    auto& x = *replies[reply].add_statistics();
    x.set_name(name);
    x.set_value(1);
  }

  std::vector<wire::StatusReply> replies;
  const std::string about_n2
    = "keyspace jobs has no working replica on n2 in 1 of 1 partitions";
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(replica_checks_tests, fixture)

CAF_TEST(a stop waits for a replica that its idle leader takes for working) {
  CAF_CHECK_EQUAL(objections("n5", survey()), "");
  replies[1].mutable_partitions(0)->clear_leader();
  CAF_CHECK_EQUAL(objections("n5", survey()), about_n2);
  replies[1].clear_partitions();
  CAF_CHECK_EQUAL(objections("n5", survey()), about_n2);
  CAF_CHECK_EQUAL(objections("n2", survey()), "");
}

CAF_TEST(a stop waits for a replica that responds and stores nothing) {
  CAF_CHECK(!survey().has_lag());
  leader().mutable_followers(0)->set_lag(3);
  auto earlier = survey();
  CAF_CHECK(earlier.has_lag());
  leader().set_applied(110);
  CAF_CHECK_EQUAL(objections("n5", earlier), "");
  leader().mutable_followers(0)->set_lag(13);
  CAF_CHECK_EQUAL(objections("n5", earlier), about_n2);
}

CAF_TEST(a member is not rebuilt while another is down or has lost data) {
  CAF_CHECK_EQUAL(why_n5_is_needed(), "");
  replies[0].mutable_members(3)->set_up(false);
  CAF_CHECK_EQUAL(why_n5_is_needed(), "n4 is not up");
  set_statistic(2, "disk.in_doubt");
  CAF_CHECK_EQUAL(why_n5_is_needed(), "n3 is missing data too");
  set_statistic(1, "disk.failing");
  CAF_CHECK_EQUAL(why_n5_is_needed(), "n2 has storage errors too");
  replies.erase(replies.begin() + 1);
  CAF_CHECK_EQUAL(why_n5_is_needed(), "n2 is not up");
}

CAF_TEST(a store that cannot be opened waits only for a majority) {
  replies.erase(replies.begin() + 1);
  CAF_CHECK_EQUAL(why_n5_is_needed(copy_state::damaged), "");
  set_statistic(1, "disk.failing");
  CAF_CHECK_EQUAL(why_n5_is_needed(copy_state::damaged), "n2 is not up");
}

CAF_TEST(a store that cannot be opened is kept if a quorum may be unsound) {
  replies.erase(replies.begin() + 1);
  auto& keyspace = *replies[0].add_keyspaces();
  keyspace.set_name("logs");
  keyspace.set_replication("5");
  CAF_CHECK_EQUAL(why_n5_is_needed(copy_state::damaged), "");
  for (const auto* replication : {"2", "3", "east:3,west:2"}) {
    keyspace.set_replication(replication);
    CAF_CHECK_EQUAL(why_n5_is_needed(copy_state::damaged), "n2 is not up");
  }
}

CAF_TEST(a member is not rebuilt if a partition needs its copy) {
  replies[1].clear_partitions();
  CAF_CHECK_EQUAL(why_n5_is_needed(), "");
  replies[2].mutable_partitions(0)->set_has_copy(false);
  const std::string why
    = "partition 0 of keyspace jobs has no majority without n5";
  CAF_CHECK_EQUAL(why_n5_is_needed(), why);
  for (auto& x : replies)
    x.clear_partitions();
  CAF_CHECK_EQUAL(why_n5_is_needed(), why);
}

CAF_TEST(a member is not rebuilt if a keyspace has one replica) {
  auto& keyspace = *replies[0].add_keyspaces();
  keyspace.set_name("logs");
  keyspace.set_replication("east:1,west:1");
  CAF_CHECK_EQUAL(why_n5_is_needed(), "");
  keyspace.set_replication("1");
  CAF_CHECK_EQUAL(why_n5_is_needed(), "keyspace logs has only one replica");
  keyspace.set_cache_mb(64);
  CAF_CHECK_EQUAL(why_n5_is_needed(), "");
}

CAF_TEST(a stop waits for the move of a replica and counts the old voters) {
  leader().mutable_voters()->DeleteSubrange(3, 2);
  leader().set_voter_count(3);
  leader().mutable_followers()->RemoveLast();
  leader().mutable_followers(2)->set_receives_snapshot(true);
  leader().set_reconfiguring(true);
  CAF_CHECK_EQUAL(partition_state(leader()), "reconfiguring");
  CAF_CHECK_EQUAL(objections("n3", survey()),
                  "keyspace jobs is changing voters in 1 of 1 partitions");
  leader().mutable_followers(0)->set_receives_snapshot(true);
  CAF_CHECK_EQUAL(partition_state(leader()), "degraded");
  CAF_CHECK(objections("n3", survey()).find("needs n3 for a majority")
            != std::string::npos);
}

CAF_TEST(a leader belongs to the first listed data centre or to the majority) {
  auto better = [this](const char* leaders) {
    replies[0].mutable_keyspaces(0)->set_leaders(leaders);
    return survey().json()[0]["better_data_centre"].get<std::string>();
  };
  CAF_CHECK(!shows("LEADERS OF"));
  locate({"west", "east", "east", "north", "north"});
  CAF_CHECK_EQUAL(better(""), "");
  CAF_CHECK_EQUAL(better("gone,north,west"), "north");
  locate({"west", "east", "east", "east", "north"});
  CAF_CHECK_EQUAL(better("west,east"), "");
  CAF_CHECK_EQUAL(better("gone"), "east");
  CAF_CHECK_EQUAL(better(""), "east");
  CAF_CHECK(shows("LEADERS OF  east  north  west  MISPLACED\n"
                  "jobs           0      0     1          1\n"));
  CAF_CHECK(shows("jobs/0: its leader n1 is not in data centre east\n"));
}

CAF_TEST(the status shows cost and locks and what a split waits for) {
  leader().set_cost_us(250'000);
  leader().set_bytes(3 << 20);
  leader().set_prepared_parts(1);
  leader().set_locked_keys(4);
  leader().set_oldest_lock_ms(45'000);
  leader().set_aborts(7);
  leader().set_split_awaits_locks(true);
  replies[0].mutable_keyspaces(0)->mutable_split()->set_slot(5);
  CAF_CHECK(shows("jobs/0     n1      250.0 ms/s  3.0 MB            4       "
                  "45.0 s       7\n"));
  CAF_CHECK(shows("jobs/0: a transaction has held its locks for 45 s\n"));
  CAF_CHECK(shows("MB read; waiting for transactions to release their locks"));
}

CAF_TEST(one data centre and three even ones cause no warning) {
  CAF_CHECK(risks().empty());
  locate({"east", "east", "west", "west", "north"});
  CAF_CHECK(risks().empty());
}

CAF_TEST(two data centres need a third) {
  locate({"east", "east", "east", "west", "west"});
  auto found = risks();
  CAF_REQUIRE_EQUAL(found.size(), 2U);
  CAF_CHECK_EQUAL(found[0].problem,
                  "the loss of data centre east would stop keyspace jobs");
  CAF_CHECK_EQUAL(found[0].advice,
                  "add a node in a third data centre, and run");
  CAF_CHECK_EQUAL(
    found[0].command,
    "covey keyspace alter jobs --replication NEW_DC:1,east:2,west:2");
  CAF_CHECK_EQUAL(found[1].advice, "add 2 nodes in a third data centre with");
  // A joining member has no vote yet.
  replies[0].mutable_members(2)->set_state(1);
  CAF_CHECK_EQUAL(risks().at(1).problem.find(
                    "the loss of data centre east or west would leave"),
                  0U);
}

CAF_TEST(the advised replication fits the members of each data centre) {
  locate({"east", "east", "east", "west", "north"});
  auto found = risks();
  CAF_CHECK_EQUAL(
    found.at(0).command,
    "covey keyspace alter jobs --replication east:1,north:1,west:1");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace replica_checks_test
