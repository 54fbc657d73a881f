// What Prometheus reads of a node.

#define CAF_SUITE runtime.metrics

#include "covey/actors/admin/statistics.hpp"
#include "covey/runtime/http/metrics.hpp"

#include <caf/test/unit_test.hpp>

#include <set>
#include <sstream>

namespace metrics_test {

using namespace covey;
using namespace covey::runtime;

namespace {

struct fixture {
  wire::StatusReply status;
  worker_latencies workers{std::make_shared<request_latencies>(),
                           std::make_shared<request_latencies>()};
  request_latencies& latencies = *workers.front();

  void add(const std::string& name, uint64_t value) {
    auto* x = status.add_statistics();
    x->set_name(name);
    x->set_value(value);
  }
  /// Whether `lines` stand together in the text.
  bool tells(const std::string& lines) const {
    return metrics_text(status, workers).find('\n' + lines)
           != std::string::npos;
  }
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(metrics_tests, fixture)

CAF_TEST(a statistic comes with help and type and in base units) {
  add("requests.puts", 18'446'744'073'709'551'615u);
  add("requests.p99_us", 1'500);
  add("clock.ahead_ms", 60'000);
  add("moves.set_mb_per_s", 20);
  CAF_CHECK(tells("# HELP covey_requests_puts_total Writes coordinated by this "
                  "node, including deletes and read-modify-write commands.\n"
                  "# TYPE covey_requests_puts_total counter\n"
                  "covey_requests_puts_total 18446744073709551615\n"));
  CAF_CHECK(tells("# TYPE covey_requests_p99_seconds gauge\n"
                  "covey_requests_p99_seconds 0.0015\n"));
  CAF_CHECK(tells("covey_clock_ahead_seconds 60\n"));
  CAF_CHECK(tells("covey_moves_set_bytes_per_second 20971520\n"));
}

CAF_TEST(a member and its replacement share one series) {
  for (auto up : {false, true}) {
    auto* member = status.add_members();
    member->set_name("n3");
    member->set_up(up);
    add("hints.pending.n3", up ? 2 : 7);
  }
  CAF_CHECK(tells("covey_member_up{member=\"n3\"} 1\n"));
  std::istringstream text{metrics_text(status, workers)};
  std::set<std::string> series;
  for (std::string line; std::getline(text, line);)
    if (line.front() != '#')
      CAF_CHECK(series.insert(line.substr(0, line.rfind(' '))).second);
}

CAF_TEST(
  leaders are summed by keyspace and only the top partitions have series) {
  status.set_node("n1");
  for (const auto* name : {"n1", "n2"}) {
    auto& member = *status.add_members();
    member.set_name(name);
    member.set_data_centre(member.name() == "n1" ? "west" : "east");
  }
  auto& jobs = *status.add_keyspaces();
  jobs.set_name("jobs");
  jobs.set_partitions(1024);
  jobs.set_splits("auto");
  jobs.set_leaders("east");
  for (uint32_t i = 0; i < jobs.partitions(); ++i) {
    auto& x = *status.add_partitions();
    x.set_keyspace("jobs");
    x.set_partition(i);
    x.set_leader(i < 1000 ? "n1" : "n2");
    x.add_voters(i < 3 ? "n2" : "n1");
    x.set_cost_us(i);
    x.set_bytes(5000 - i);
    x.set_locked_keys(2);
    x.set_oldest_lock_ms(i);
    x.set_split_awaits_locks(i == 7);
  }
  for (const auto* line : {
         R"(keyspace_leaders{keyspace="jobs",data_centre="west"} 1000)",
         R"(keyspace_misplaced_leaders{keyspace="jobs"} 3)",
         R"(keyspace_cost_ratio{keyspace="jobs"} 0.4995)",
         R"(keyspace_locked_keys{keyspace="jobs"} 2000)",
         R"(keyspace_oldest_lock_seconds{keyspace="jobs"} 0.999)",
         R"(keyspace_waiting_splits{keyspace="jobs",reason="locks"} 1)",
         R"(partition_cost_ratio{keyspace="jobs",partition="999"} 0.000999)",
         R"(partition_bytes{keyspace="jobs",partition="0"} 5000)",
       })
    CAF_CHECK(tells(std::string{"covey_"} + line + '\n'));
  std::istringstream text{metrics_text(status, workers)};
  auto series = 0;
  for (std::string line; std::getline(text, line);)
    series += line.rfind("covey_partition_", 0) == 0 ? 1 : 0;
  CAF_CHECK_EQUAL(series, 32);
}

CAF_TEST(statistics of members are samples of one metric) {
  add("hints.pending", 7);
  add("hints.pending.n.2", 3);
  add("hints.bytes.n.2", 300);
  add("hints.pending.n3", 4);
  CAF_CHECK(tells("covey_hints_pending 7\n"));
  CAF_CHECK(tells("# TYPE covey_member_hints_pending gauge\n"
                  "covey_member_hints_pending{member=\"n.2\"} 3\n"
                  "covey_member_hints_pending{member=\"n3\"} 4\n"));
}

CAF_TEST(statistics of workers have the label worker) {
  add("workers.utilisation.0", 25);
  add("workers.utilisation.1", 1'000);
  CAF_CHECK(tells("covey_worker_utilisation_ratio{worker=\"0\"} 0.025\n"
                  "covey_worker_utilisation_ratio{worker=\"1\"} 1\n"));
}

CAF_TEST(the histograms of all workers are added up by keyspace) {
  workers[0]->of(1, "a").add(client_verb::put, errc::none, 1);
  workers[1]->of(2, "b").add(client_verb::put, errc::none, 20);
  workers[1]->of(1, "a").add(client_verb::put, errc::none, 300);
  auto series = [](const std::string& part, const std::string& keyspace) {
    return "covey_request_duration_seconds_" + part + "{keyspace=\"" + keyspace
           + R"(",verb="put",outcome="ok"} )";
  };
  CAF_CHECK(
    tells(series("sum", "a") + "0.000301\n" + series("count", "a") + "2\n"));
  CAF_CHECK(tells(series("count", "b") + "1\n"));
  CAF_CHECK(!tells(series("count", "a") + "1\n"));
}

CAF_TEST(what is known of members is added up by data centre) {
  for (auto name : {"n1", "n2", "n3"}) {
    auto* m = status.add_members();
    m->set_name(name);
    m->set_data_centre(m->name() == "n1" ? "dc1" : "dc2");
    m->set_up(m->name() != "n3");
  }
  add("hints.pending.n2", 3);
  add("hints.pending.n3", 4);
  add("hints.waiting_s.n2", 50);
  add("hints.waiting_s.n3", 40);
  CAF_CHECK(tells("covey_data_centre_members_up{data_centre=\"dc1\"} 1\n"
                  "covey_data_centre_members_up{data_centre=\"dc2\"} 1\n"));
  CAF_CHECK(tells("covey_data_centre_hints_pending{data_centre=\"dc1\"} 0\n"
                  "covey_data_centre_hints_pending{data_centre=\"dc2\"} 7\n"));
  CAF_CHECK(
    tells("covey_data_centre_hints_waiting_seconds{data_centre=\"dc1\"} 0\n"
          "covey_data_centre_hints_waiting_seconds{data_centre=\"dc2\"} 50\n"));
}

CAF_TEST(a statistic without a name of its own is not lost) {
  add("new.one", 5);
  CAF_CHECK(tells("covey_statistic{name=\"new.one\"} 5\n"));
}

CAF_TEST(every statistic has its own metric and is in the reference) {
  auto reference = metrics_reference();
  std::set<std::string> metrics;
  for (const auto& info : all_statistics()) {
    auto name = std::string{info.name};
    if (!info.label().empty())
      name += info.label() == "worker" ? "WORKER" : "MEMBER";
    auto metric = "covey_" + std::string{info.metric};
    CAF_CHECK(find_statistic(name) == &info);
    CAF_CHECK(metrics.insert(metric).second);
    CAF_CHECK_EQUAL(metric.substr(metric.rfind('_')) == "_total",
                    info.kind == metric_kind::counter);
    CAF_CHECK(reference.find('`' + name + '`') != std::string::npos);
    CAF_CHECK(reference.find('`' + metric) != std::string::npos);
  }
}

CAF_TEST(no text leaves its quotes) {
  CAF_CHECK_EQUAL(escape_label("a\"b\\c\nd"), "a\\\"b\\\\c\\nd");
  status.set_cluster("\"} 1\nfalse_metric 1");
  CAF_CHECK(tells("covey_node_info{cluster=\"\\\"} 1\\nfalse_metric 1\","));
}

CAF_TEST(each bucket of a histogram counts those below it too) {
  auto& photos = latencies.of(1, "photos");
  for (auto us : {1u, 100u, 101u, 3'000u, 20'000'000u})
    photos.add(client_verb::get, errc::none, us);
  photos.add(client_verb::get, errc::timed_out, 2);
  auto bucket = [](const std::string& bound, int n) {
    return "covey_request_duration_seconds_bucket{keyspace=\"photos\",verb="
           "\"get\",outcome=\"ok\",le=\""
           + bound + "\"} " + std::to_string(n) + '\n';
  };
  CAF_CHECK(tells(bucket("0.0001", 2) + bucket("0.00025", 3)));
  CAF_CHECK(tells(bucket("0.0025", 3) + bucket("0.005", 4)));
  CAF_CHECK(tells(bucket("10", 4) + bucket("+Inf", 5)
                  + "covey_request_duration_seconds_sum{keyspace=\"photos\","
                    "verb=\"get\",outcome=\"ok\"} 20.003202\n"
                    "covey_request_duration_seconds_count{keyspace=\"photos\","
                    "verb=\"get\",outcome=\"ok\"} 5\n"));
  CAF_CHECK(!tells(bucket("+Inf", 6)));
}

CAF_TEST(keyspaces beyond the limit count together) {
  for (uint32_t i = 0; i < request_latencies::max_keyspaces + 10; ++i)
    latencies.of(i, "k" + std::to_string(i))
      .add(client_verb::put, errc::none, 1);
  CAF_CHECK_EQUAL(latencies.size(), request_latencies::max_keyspaces + 1);
  CAF_CHECK(tells("covey_request_duration_seconds_count{keyspace=\"k63\",verb="
                  "\"put\",outcome=\"ok\"} 1\n"));
  CAF_CHECK(tells("covey_request_duration_seconds_count{keyspace=\"(others)\","
                  "verb=\"put\",outcome=\"ok\"} 10\n"));
}

CAF_TEST(the requests of a port are summed over workers and keyspaces) {
  latencies.of(1, "a").add(client_verb::get, errc::none, 10);
  for (const auto* keyspace : {"a", "b"})
    workers.emplace_back(std::make_shared<request_latencies>("redis"))
      ->of(1, keyspace)
      .add(client_verb::get, errc::none, 10);
  const std::string count = "covey_port_request_duration_seconds_count";
  const std::string rest = R"(,verb="get",outcome="ok"} )";
  CAF_CHECK(tells(count + R"({protocol="native")" + rest + "1\n"));
  CAF_CHECK(tells(count + R"({protocol="redis")" + rest + "2\n"));
  CAF_CHECK(tells(R"(covey_request_duration_seconds_count{keyspace="a")" + rest
                  + "2\n"));
}

CAF_TEST(operations are summed over workers and their series are limited) {
  const std::string count = "covey_dynamodb_request_duration_seconds_count";
  for (const auto& worker : workers)
    worker->operations.add("GetItem", "ok", 10);
  for (size_t i = 0; i < operation_latencies::max_pairs + 2; ++i)
    latencies.operations.add("PutItem", std::to_string(i), 10);
  CAF_CHECK(tells(count + R"x({operation="GetItem",outcome="ok"} 2)x"));
  CAF_CHECK(tells(count + R"x({operation="(others)",outcome="(others)"} 3)x"));
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace metrics_test
