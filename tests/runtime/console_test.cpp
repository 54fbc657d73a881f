// How the console judges a survey, and merges the members' lists.

#define CAF_SUITE runtime.console

#include "covey/core/base/printable.hpp"
#include "covey/messages/status/cluster_top.hpp"
#include "covey/runtime/http/cluster_health.hpp"
#include "covey/runtime/http/load_json.hpp"
#include "covey/runtime/http/report_lists.hpp"
#include "covey/runtime/http/status_json.hpp"

#include <caf/test/unit_test.hpp>

#include <nlohmann/json.hpp>
#include <string>

namespace console_test {

using namespace covey;
using namespace covey::runtime;
using core::escaped_text;

namespace {

constexpr uint64_t second_us = 1'000'000;
constexpr uint64_t day_us = 86'400 * second_us;

/// Three members that have all reported, and a recent backup.
struct fixture {
  cluster_survey survey;

  fixture() {
    survey.status.set_node("n1");
    survey.status.set_clock_us(100 * day_us);
    survey.last_backup.set_completed_us(99 * day_us);
    for (const auto* name : {"n1", "n2", "n3"}) {
      auto& m = *survey.status.add_members();
      m.set_name(name);
      m.set_id(name);
      m.set_up(true);
      survey.reports[name].mutable_status()->set_node(name);
    }
  }

  /// One partition, of which only n1 reports a replica.
  void add_partition_led_by(const std::string& leader) {
    auto& keyspace = *survey.status.add_keyspaces();
    keyspace.set_name("jobs");
    keyspace.set_partitions(1);
    auto& replica = *survey.reports["n1"].mutable_status()->add_partitions();
    replica.set_keyspace("jobs");
    replica.set_leader(leader);
    replica.set_has_copy(true);
    replica.set_voter_count(3);
  }
  void add_event(const std::string& member, uint64_t date_s,
                 const std::string& text) {
    auto& x = *survey.reports[member].add_events();
    x.set_date_us(date_s * second_us);
    x.set_text(text);
  }
  std::string problems() const {
    std::string result;
    for (const auto& x : health_of_cluster(survey).findings)
      result += (result.empty() ? "" : "; ") + x.problem;
    return result;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(console_tests, fixture)

CAF_TEST(the most severe problem comes first) {
  CAF_CHECK_EQUAL(problems(), "");
  survey.reports.erase("n2");
  survey.status.mutable_members(2)->set_disk_full(true);
  survey.last_backup.set_completed_us(97 * day_us);
  CAF_CHECK_EQUAL(problems(), "Disk full: n3; Not responding: n2; The last "
                              "backup is over two days old");
}

CAF_TEST(the warning about free disk ends with the next report of the member) {
  survey.status.mutable_members(1)->set_disk_free(1);
  auto& free = *survey.reports["n2"].mutable_status()->add_statistics();
  free.set_name("engine.disk_free_bytes");
  free.set_value(1);
  CAF_CHECK_EQUAL(problems(), "Less than 2 GB of free disk: n2");
  free.set_value(uint64_t{3} << 30);
  CAF_CHECK_EQUAL(problems(), "");
}

CAF_TEST(a follower is not believed once its leader is disconnected) {
  add_partition_led_by("n2");
  survey.reports.erase("n2");
  survey.status.mutable_members(1)->set_up(false);
  CAF_CHECK_EQUAL(problems(), "Partitions without a leader: 1 of 1 in jobs; "
                              "Not responding: n2");
  auto health = health_of_cluster(survey);
  CAF_CHECK_EQUAL(health.partitions.at("jobs").at(0).state, "without a leader");
}

CAF_TEST(old locks and misplaced leaders and vital data centres are reported) {
  add_partition_led_by("n1");
  auto& replica = *survey.reports["n1"].mutable_status()->mutable_partitions(0);
  for (auto& m : *survey.status.mutable_members()) {
    replica.add_voters(m.name());
    m.set_data_centre("of-" + m.name());
  }
  survey.status.mutable_keyspaces(0)->set_replication("3");
  replica.set_oldest_lock_ms(2'000);
  CAF_CHECK_EQUAL(problems(), "");
  replica.set_oldest_lock_ms(60'000);
  CAF_CHECK_EQUAL(problems(), "Partitions with old locks: 1 of 1 in jobs");
  replica.set_oldest_lock_ms(0);
  survey.status.mutable_members(2)->set_data_centre("of-n2");
  CAF_CHECK_EQUAL(problems(),
                  "Leaders outside the preferred data centre: 1 of 1 in jobs; "
                  "The loss of data centre of-n2 would stop keyspace jobs; "
                  "The loss of data centre of-n2 would leave the members "
                  "without a majority, which stops changes to the cluster");
}

CAF_TEST(a keyspace is reported for each quota that it has reached) {
  auto& shop = *survey.status.add_keyspaces();
  shop.set_name("shop");
  CAF_CHECK_EQUAL(problems(), "");
  shop.mutable_usage()->set_throttled(true);
  CAF_CHECK_EQUAL(problems(), "Throttled by the rate quota: shop");
  CAF_CHECK(keyspaces_json(survey.status)[0]["usage"]["throttled"] == true);
  shop.mutable_usage()->set_over_quota(true);
  CAF_CHECK_EQUAL(
    problems(), "Over the size quota: shop; Throttled by the rate quota: shop");
}

CAF_TEST(members share the row of an event but not of its repetition) {
  add_event("n1", 100, "n3 is down");
  add_event("n2", 101, "n3 is down");
  add_event("n2", 200, "n3 is down");
  auto rows = events_json(survey);
  CAF_REQUIRE_EQUAL(rows.size(), 2u);
  CAF_CHECK_EQUAL(rows[0]["members"].dump(), R"(["n2"])");
  CAF_CHECK_EQUAL(rows[1]["members"].dump(), R"(["n1","n2"])");
  CAF_CHECK_EQUAL(rows[1]["date_ms"].dump(), "100000");
}

CAF_TEST(only the newest hundred events are listed) {
  for (uint64_t i = 1; i <= 150; ++i)
    add_event("n1", i, std::to_string(i));
  auto rows = events_json(survey);
  CAF_REQUIRE_EQUAL(rows.size(), 100u);
  CAF_CHECK_EQUAL(rows[99]["text"].get<std::string>(), "51");
}

CAF_TEST(an outage names default before the idle databases) {
  auto add = [this](const std::string& name) {
    auto& keyspace = *survey.status.add_keyspaces();
    keyspace.set_name(name);
    keyspace.set_partitions(1);
  };
  for (int i = 1; i < 16; ++i)
    add("db" + std::to_string(i));
  add("default");
  survey.status.mutable_keyspaces(6)->mutable_usage()->set_keys(1);
  auto health = health_of_cluster(survey);
  CAF_CHECK_EQUAL(health.findings.at(0).problem,
                  "Partitions without a leader: 1 of 1 in default, 1 of 1 in "
                  "db7, 14 of 14 in 14 idle Redis databases");
}

CAF_TEST(top adds up the members and names those that are missing) {
  auto& silent = *survey.status.add_members();
  silent.set_name("n4");
  silent.set_id("n4");
  core::top_table own;
  own.add(core::top_group::keys, {"k", {}, "shop"}, {5, 1, 30, 70});
  for (const auto* name : {"n1", "n2"}) {
    write_top(own, *survey.reports[name].mutable_top());
    survey.reports[name].mutable_top()->add_rows()->set_group(99);
  }
  auto top
    = cluster_top(survey, {{}, {}, {}, core::permissions::unrestricted()});
  CAF_REQUIRE_EQUAL(top.rows_size(), 1);
  CAF_CHECK_EQUAL(top.rows(0).requests(), 10.0);
  CAF_CHECK_EQUAL(top.silent_members().at(0), "n4");
}

CAF_TEST(the last hour adds up the members and fills the gaps) {
  auto now = 100 * day_us / (10 * second_us);
  for (const auto* name : {"n1", "n2"})
    for (auto number : {now - 1000, now - 4}) {
      auto& period = *survey.reports[name].add_history();
      period.set_number(number);
      period.set_requests(7);
    }
  auto rows = last_hour_json(survey)["rows"];
  CAF_REQUIRE_EQUAL(rows.size(), 3u);
  CAF_CHECK_EQUAL(rows[0][1].dump() + ' ' + rows[1][1].dump(), "14 0");
}

CAF_TEST(bytes that are not printable are escaped) {
  CAF_CHECK_EQUAL(escaped_text("a?\xc3\xa9<"), "a?\xc3\xa9<");
  CAF_CHECK_EQUAL(escaped_text("\xff\n\xc3"), R"(\xff\x0a\xc3)");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace console_test
