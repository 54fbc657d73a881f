// Reads that other workers run on a leader's published views, while leaders are
// cut off and paused. COVEY_SEED runs one seed; COVEY_SEEDS sets how many.

#define CAF_SUITE consensus.view_seeds

#include "covey/tests/actors/linearizable/cluster_faults.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

namespace view_seeds_test {

using namespace covey;
using core::raft::planted_bug;
using test::partition_cluster;

namespace {

leader_view view_at(partition_cluster& cluster, core::member_index node,
                    std::string_view key) {
  const auto& x = cluster.nodes[node];
  auto partition = cluster.partition_of(key);
  return x.published->by_worker[core::worker_of(partition, x.worker_count)]
    .find(partition);
}

/// Empty if the read needs the leader.
std::optional<core::reply> read_view(const leader_view& view,
                                     const core::argument_list& call,
                                     uint64_t date_ms) {
  if (view.terms == nullptr)
    return std::nullopt;
  core::view_executor executor;
  executor.adopt(view.terms->basis, view.terms->space);
  executor.begin(*view.rows, date_ms, 0);
  std::string bytes;
  executor.run(*core::redis_data_procedures().find(call.front()), call, bytes);
  return executor.end() ? core::decode_reply(bytes) : std::nullopt;
}

/// One writer stores 1, 2, 3 and so on: the odd numbers in "y", and the even
/// ones in "z". Some writes are transactions that span two partitions.
class view_scenario {
public:
  view_scenario(uint64_t seed, planted_bug bug)
    : cluster_(seed, shape(), test::options_for(seed, bug)) {
    core::begin_split split{"default"};
    split.after_key = "m";
    COVEY_CHECK(cluster_.decide(split));
    for (int i = 0; i < 600 && keyspace().layout.added.empty(); ++i)
      cluster_.run(100);
    COVEY_CHECK(keyspace().layout.added.size() == 1);
  }

  /// Returns the first violation, or nothing.
  std::string run() {
    for (int i = 0; i < 6000 && violation_.empty(); ++i) {
      if (i % 600 == 0)
        change_faults();
      if (cluster_.now_ms >= resend_ms_)
        write();
      if (cluster_.chance(10))
        read_at_leader();
      if (cluster_.chance(30))
        take_views(cluster_.chance(20) ? cluster_.random() % 600 : 0);
      while (!readers_.empty() && readers_.begin()->first <= cluster_.now_ms)
        finish(readers_.extract(readers_.begin()).mapped());
      cluster_.step();
    }
    return violation_;
  }

  uint64_t acknowledged = 0;
  size_t confirmed_reads = 0;

private:
  /// A thread that has taken a view, and has not read it yet.
  struct reader {
    core::member_index node = 0;
    leader_view view;
    uint64_t at_least = 0;
  };

  static test::cluster_shape shape() {
    auto result = test::in_one_data_centre(3, 3, 1);
    result.layout.may_split = result.layout.has_transactions = true;
    result.layout.is_ordered = true;
    return result;
  }
  const core::keyspace& keyspace() const {
    return cluster_.newest().keyspaces().front();
  }
  test::simulated_gateway& any_gateway() {
    return *cluster_.nodes[cluster_.random() % cluster_.nodes.size()].gateway;
  }

  /// The ports of a node go on reading while its leader's worker is paused.
  void change_faults() {
    for (auto& x : cluster_.nodes)
      x.side = 0;
    if (auto leader = cluster_.leader_of("y"); leader && cluster_.chance(30)) {
      cluster_.nodes[*leader].side = 1;
      cluster_.nodes[*leader].paused_until_ms = cluster_.now_ms + 2800;
    }
  }

  /// A write is repeated with its request ID until it is acknowledged.
  void write() {
    auto number = acknowledged + 1;
    std::vector<std::string> keys{number % 2 == 1 ? "y" : "z"};
    if (number % 16 >= 13)
      keys.insert(keys.begin(), "a");
    core::transaction body;
    for (const auto& key : keys)
      body.steps.push_back(
        {core::key_step::kind::put, key, std::to_string(number)});
    resend_ms_ = cluster_.now_ms + 500;
    any_gateway().transact(
      {0, body, {}, {number, 1}, true, resend_ms_}, keys,
      [this, number](const core::transaction_outcome& x) {
        const auto* result = std::get_if<core::operation_result>(&x);
        if (result == nullptr || result->status != core::operation_status::ok
            || number <= acknowledged)
          return;
        acknowledged = number;
        resend_ms_ = cluster_.now_ms + cluster_.random() % 300;
        take_views(0);
      });
  }

  /// This fills the cache.
  void read_at_leader() {
    core::command_list x{
      core::command_mode::pipeline, {}, {{"get", "y"}, {"get", "z"}}};
    any_gateway().route(
      {{core::slot_in(keyspace(), "y"), "y"}},
      {0, false, cluster_.now_ms + 500, {{}, encode_operation(x)}},
      [](const core::routed_completion&) {});
  }

  void take_views(uint64_t delay_ms) {
    for (core::member_index i = 0; i < cluster_.nodes.size(); ++i)
      readers_.emplace(cluster_.now_ms + delay_ms,
                       reader{i, view_at(cluster_, i, "y"), acknowledged});
  }

  void finish(const reader& x) {
    auto y = read_view(x.view, {"get", "y"}, cluster_.now_ms);
    auto z = read_view(x.view, {"get", "z"}, cluster_.now_ms);
    if (!y || !z)
      return;
    auto odd = std::stoull("0" + y->text);
    auto even = std::stoull("0" + z->text);
    cluster_.check_leader(
      x.node, cluster_.partition_of("y"), x.view.terms->leadership,
      [this, odd, even,
       at_least = x.at_least](const core::routed_completion& outcome) {
        if (outcome.what == core::routed_completion::kind::done)
          check(std::min(odd, even), std::max(odd, even), at_least);
      });
  }

  void check(uint64_t older, uint64_t newer, uint64_t at_least) {
    ++confirmed_reads;
    if (newer < at_least)
      violation_ = "a view has missed the write " + std::to_string(at_least);
    else if (newer > older + 1)
      violation_ = "a view has mixed the writes " + std::to_string(older)
                   + " and " + std::to_string(newer);
  }

  partition_cluster cluster_;
  /// By the time at which they read.
  std::multimap<uint64_t, reader> readers_;
  uint64_t resend_ms_ = 0;
  std::string violation_;
};

/// Whether some seed finds a violation with these words.
bool is_found(planted_bug bug, std::string_view words) {
  for (uint64_t seed = 1; seed < 100; ++seed)
    if (auto violation = view_scenario{seed, bug}.run(); !violation.empty()) {
      CAF_MESSAGE("seed " << seed << ": " << violation);
      return violation.find(words) != std::string::npos;
    }
  return false;
}

/// Nodes without random delays.
struct prompt_cluster {
  explicit prompt_cluster(uint32_t replicas = 3)
    : cluster(1, test::in_one_data_centre(replicas, replicas, 1), {}) {
    cluster.is_prompt = true;
    cluster.run(5000);
  }

  /// The result is empty until the reply has come.
  std::shared_ptr<std::optional<std::string>>
  begin(core::member_index node, core::argument_list command, bool writes) {
    auto result = std::make_shared<std::optional<std::string>>();
    cluster.submit(node, "",
                   core::command_list{
                     core::command_mode::pipeline, {}, {std::move(command)}},
                   writes, {}, [result](const core::routed_completion& x) {
                     if (x.what == core::routed_completion::kind::done)
                       *result = core::decode_reply(x.result.bytes.view())
                                   .value()
                                   .items.at(0)
                                   .text;
                   });
    return result;
  }
  std::string call(core::argument_list command, bool writes = true,
                   core::member_index node = 0) {
    auto result = begin(node, std::move(command), writes);
    cluster.run(100);
    return result->value_or("no reply");
  }
  leader_view view() {
    auto leader = cluster.leader_of("").value();
    // The first reader makes the host publish its rows.
    view_at(cluster, leader, "");
    cluster.run(100);
    return view_at(cluster, leader, "");
  }
  std::string get(const std::string& key) {
    auto taken = view();
    return read_view(taken, {"get", key}, cluster.now_ms)
      .value_or(core::reply::bulk("needs the leader"))
      .text;
  }

  partition_cluster cluster;
};

} // namespace

CAF_TEST(a confirmed view has all acknowledged writes of one moment) {
  auto [first, count] = test::chosen_seeds(20);
  uint64_t writes = 0;
  size_t reads = 0;
  for (auto seed = first; seed < first + count; ++seed) {
    view_scenario x{seed, planted_bug::none};
    if (auto violation = x.run(); !violation.empty())
      CAF_ERROR("seed " << seed << ": " << violation);
    writes += x.acknowledged;
    reads += x.confirmed_reads;
  }
  CAF_CHECK_GREATER(writes, 20 * count);
  CAF_CHECK_GREATER(reads, 100 * count);
}

CAF_TEST(the seeds find each bug of the views) {
  CAF_CHECK(is_found(planted_bug::publish_view_late, "missed"));
  CAF_CHECK(is_found(planted_bug::keep_view_after_write_out, "mixed"));
  CAF_CHECK(is_found(planted_bug::publish_view_with_locks, "missed"));
  CAF_CHECK(is_found(planted_bug::release_view_read_early, "missed"));
}

CAF_TEST(an expired key and a row outside memory need the leader) {
  prompt_cluster x;
  x.call({"set", "short", "1", "px", "600"});
  CAF_CHECK_EQUAL(x.get("short"), "1");
  CAF_CHECK(!read_view(x.view(), {"get", "short"}, x.cluster.now_ms + 600));
  CAF_CHECK_EQUAL(x.get("unknown"), "needs the leader");
  x.call({"get", "unknown"}, false);
  CAF_CHECK_EQUAL(x.get("unknown"), "");
}

CAF_TEST(only a single voter confirms itself) {
  for (uint32_t replicas : {1, 2, 3}) {
    prompt_cluster x{replicas};
    x.call({"set", "k", "v"});
    auto view = x.view();
    CAF_REQUIRE(view.terms != nullptr);
    CAF_CHECK_EQUAL(view.terms->needs_round, replicas > 1);
  }
}

CAF_TEST(plain reads pass a long operation on its helper) {
  prompt_cluster x;
  core::argument_list add{"sadd", "large"};
  for (int i = 0; i < 2000; ++i)
    add.push_back(std::to_string(i));
  x.call(add);
  x.call({"set", "k", "v"});
  x.cluster.cpu_us_per_check = 15'000;
  x.cluster.is_prompt = false;
  for (auto& node : x.cluster.nodes)
    node.helper_speed = 0;
  auto slow = x.begin(0, {"smembers", "large"}, false);
  x.cluster.run(300);
  for (core::member_index node = 0; node < 3; ++node) {
    auto fast = x.begin(node, {"get", "k"}, false);
    x.cluster.run(300);
    CAF_CHECK(*fast == "v");
  }
  CAF_CHECK(!slow->has_value());
  x.cluster.is_prompt = true;
  x.cluster.run(300);
  CAF_CHECK(slow->has_value());
}

} // namespace view_seeds_test
