// Reads that come before a leader's pending writes, while syncs stall and the
// power fails. COVEY_SEED runs one seed; COVEY_SEEDS sets how many.

#define CAF_SUITE consensus.read_seeds

#include "covey/tests/actors/linearizable/cluster_faults.hpp"
#include "covey/tests/actors/linearizable/lock_history.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

namespace read_seeds_test {

using namespace covey;
using core::raft::planted_bug;
using test::partition_cluster;

namespace {

core::command_list pipeline_of(core::argument_list command) {
  return {core::command_mode::pipeline, {}, {std::move(command)}};
}

std::string only_text(const core::routed_completion& x) {
  return core::decode_reply(x.result.bytes.view()).value().items.at(0).text;
}

/// One writer stores 1, 2, 3 and so on, in transactions across two partitions.
/// "y" gets each number, and "z" the odd ones; an even number deletes "z".
class read_scenario {
public:
  read_scenario(uint64_t seed, planted_bug bug)
    : cluster_(seed, shape(), test::options_for(seed, bug)) {
    for (size_t i = 0; i < cluster_.nodes.size(); ++i) {
      cluster_.nodes[i].rows_are_cached = cluster_.chance(50);
      cluster_.nodes[i].clock_ahead_ms = cluster_.chance(50) ? 5000 * i : 0;
    }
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
      if (i % 100 == 0)
        change_faults();
      if (cluster_.now_ms >= resend_ms_)
        write();
      if (cluster_.chance(30))
        read();
      if (cluster_.chance(10))
        use_lock();
      cluster_.step();
    }
    return violation_.empty() ? lock_.check() : violation_;
  }

  uint64_t acknowledged = 0;
  size_t reads = 0;

private:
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

  void change_faults() {
    auto loses_power = has_stalled_ && cluster_.chance(50);
    has_stalled_ = !loses_power && cluster_.chance(15);
    for (core::member_index i = 0; i < cluster_.nodes.size(); ++i) {
      cluster_.nodes[i].is_sync_stalled = has_stalled_;
      if (loses_power)
        cluster_.crash(i);
    }
    for (core::member_index i = 0; loses_power && i < cluster_.nodes.size();
         ++i)
      cluster_.start(i);
  }

  /// A transaction is repeated with its request ID until it is acknowledged.
  void write() {
    using kind = core::key_step::kind;
    constexpr uint64_t timeout_ms = 1500;
    auto number = acknowledged + 1;
    auto text = std::to_string(number);
    core::transaction body{{},
                           {{kind::put, "a", text},
                            {kind::put, "y", text},
                            number % 2 == 1
                              ? core::key_step{kind::put, "z", text}
                              : core::key_step{kind::remove, "z"}}};
    resend_ms_ = cluster_.now_ms + timeout_ms;
    any_gateway().transact(
      {0, body, {}, {number, 1}, true, resend_ms_}, {"a", "y", "z"},
      [this, number](const core::transaction_outcome& x) {
        const auto* result = std::get_if<core::operation_result>(&x);
        if (result == nullptr || result->status != core::operation_status::ok
            || number <= acknowledged)
          return;
        acknowledged = number;
        resend_ms_ = cluster_.now_ms + cluster_.random() % 100;
        // The other partition may not have applied its part yet.
        for (int i = 0; i < 3; ++i)
          read();
      });
  }

  void send(const std::string& key, const core::operation& x, bool writes,
            const partition_cluster::callback& done) {
    any_gateway().route(
      {{core::slot_in(keyspace(), key), key}},
      {0, writes, cluster_.now_ms + 3000, {{}, encode_operation(x)}},
      [done](const core::routed_completion& y) {
        if (y.what == core::routed_completion::kind::done
            && y.result.status == core::operation_status::ok)
          done(y);
      });
  }

  void check(const std::string& how, const std::string& value,
             uint64_t at_least) {
    ++reads;
    if (!value.empty() && std::stoull(value) < at_least && violation_.empty())
      violation_ = how + " has returned " + value + " after "
                   + std::to_string(at_least) + " was acknowledged";
  }

  void read() {
    auto choice = cluster_.random() % 3;
    if (choice < 2) {
      std::string key = choice == 0 ? "y" : "z";
      return send(key, pipeline_of({"get", key}), false,
                  [this, key, at_least = acknowledged](const auto& x) {
                    check("a get of " + key, only_text(x), at_least);
                  });
    }
    core::range_request range{{}, {"y", "y1"}};
    range.page.slot = core::slot_in(keyspace(), "y");
    range.page.max_bytes = 1000;
    send("y", range, false, [this, at_least = acknowledged](const auto& x) {
      auto page = core::decode_page_result(x.result.bytes.view()).value();
      for (const auto& entry : page.entries)
        check("a scan", entry.second.value.value(), at_least);
    });
  }

  void use_lock() {
    using test::lock_history;
    if (cluster_.chance(80))
      return send(lock_history::key, lock_history::read(), false,
                  [this, began = lock_.now()](const auto& x) {
                    lock_.on_read(began, x.result.bytes.view());
                  });
    auto owner = std::to_string(lock_.now());
    send(lock_history::key, lock_history::acquire(owner), true,
         [this, owner](const auto& x) {
           lock_.on_acquire(owner, x.result.bytes.view());
         });
  }

  partition_cluster cluster_;
  test::lock_history lock_;
  uint64_t resend_ms_ = 0;
  bool has_stalled_ = false;
  std::string violation_;
};

/// Whether some seed finds a violation with these words.
bool is_found(planted_bug bug, std::string_view words) {
  for (uint64_t seed = 1; seed < 300; ++seed)
    if (auto violation = read_scenario{seed, bug}.run(); !violation.empty()) {
      CAF_MESSAGE("seed " << seed << ": " << violation);
      return violation.find(words) != std::string::npos;
    }
  return false;
}

/// Three nodes without random delays.
struct prompt_cluster {
  prompt_cluster() {
    cluster.is_prompt = true;
    cluster.run(5000);
  }

  /// The result is empty until the reply has come.
  std::shared_ptr<std::optional<std::string>>
  begin(core::member_index node, core::argument_list command) {
    auto result = std::make_shared<std::optional<std::string>>();
    auto writes = command.front() == "set";
    cluster.submit(node, "", pipeline_of(std::move(command)), writes, {},
                   [result](const core::routed_completion& x) {
                     if (x.what == core::routed_completion::kind::done)
                       *result = only_text(x);
                   });
    return result;
  }
  std::string call(core::member_index node, core::argument_list command) {
    auto result = begin(node, std::move(command));
    cluster.run(100);
    return result->value_or("no reply");
  }
  void stall_syncs(bool is_on) {
    for (auto& x : cluster.nodes)
      x.is_sync_stalled = is_on;
  }

  partition_cluster cluster{1, test::in_one_data_centre(3, 3, 1), {}};
};

} // namespace

CAF_TEST(a read never misses an acknowledged write or undoes an expiry) {
  auto [first, count] = test::chosen_seeds(20);
  uint64_t writes = 0;
  size_t reads = 0;
  for (auto seed = first; seed < first + count; ++seed) {
    read_scenario x{seed, planted_bug::none};
    if (auto violation = x.run(); !violation.empty())
      CAF_ERROR("seed " << seed << ": " << violation);
    writes += x.acknowledged;
    reads += x.reads;
  }
  CAF_CHECK_GREATER(writes, 10 * count);
  CAF_CHECK_GREATER(reads, 200 * count);
}

COVEY_FULL_RUN_TEST(the seeds find each forgotten dependency) {
  CAF_CHECK(is_found(planted_bug::skip_pending_key, "a get of"));
  CAF_CHECK(is_found(planted_bug::skip_pending_tombstone, "a get of z"));
  CAF_CHECK(is_found(planted_bug::skip_pending_range, "a scan"));
  CAF_CHECK(is_found(planted_bug::skip_pending_expiry, "came back"));
}

CAF_TEST_FIXTURE_SCOPE(read_wait_tests, prompt_cluster)

CAF_TEST(a read returns the committed value while a write waits for its sync) {
  for (auto is_cached : {true, false}) {
    for (auto& x : cluster.nodes)
      x.rows_are_cached = is_cached;
    call(0, {"set", "hot", "old"});
    call(0, {"set", "cold", "same"});
    stall_syncs(true);
    auto write = begin(0, {"set", "hot", "new"});
    cluster.run(20);
    for (core::member_index node = 0; node < 3; ++node) {
      CAF_CHECK_EQUAL(call(node, {"get", "cold"}), "same");
      CAF_CHECK_EQUAL(call(node, {"get", "hot"}), "old");
    }
    CAF_CHECK(!write->has_value());
    stall_syncs(false);
    cluster.run(100);
    CAF_CHECK(*write == "OK");
    CAF_CHECK_EQUAL(call(1, {"get", "hot"}), "new");
  }
}

CAF_TEST(reads of an expired key wait for its deletion and delay no others) {
  call(0, {"set", "cold", "same"});
  call(0, {"set", "short", "x", "px", "150"});
  stall_syncs(true);
  cluster.run(100);
  std::vector<std::shared_ptr<std::optional<std::string>>> expired;
  for (int i = 0; i < 4; ++i) {
    expired.push_back(begin(0, {"get", "short"}));
    CAF_CHECK_EQUAL(call(0, {"get", "cold"}), "same");
  }
  for (const auto& x : expired)
    CAF_CHECK(!x->has_value());
  stall_syncs(false);
  cluster.run(200);
  for (const auto& x : expired)
    CAF_CHECK(*x == "");
}

CAF_TEST(only a read that misses the cache needs a helper) {
  for (auto& x : cluster.nodes)
    x.rows_are_cached = false;
  call(0, {"set", "hot", "x"});
  cluster.run(1000);
  // The first read fills the cache, and the second finds that it has no misses.
  call(0, {"get", "hot"});
  call(0, {"get", "hot"});
  cluster.is_prompt = false;
  for (auto& x : cluster.nodes)
    x.helper_speed = 0;
  CAF_CHECK_EQUAL(call(0, {"get", "hot"}), "x");
  auto miss = begin(0, {"get", "unknown"});
  cluster.run(200);
  CAF_CHECK(!miss->has_value());
  cluster.is_prompt = true;
  cluster.run(100);
  CAF_CHECK(*miss == "");
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace read_seeds_test
