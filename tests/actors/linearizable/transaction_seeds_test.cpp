// Transactions across partitions, scans and snapshots under random faults and
// membership changes, while partitions split and merge.
// COVEY_SEED runs one seed; COVEY_SEEDS sets how many.

#define CAF_SUITE consensus.transaction_seeds

#include "covey/tests/actors/linearizable/cluster_faults.hpp"
#include "covey/tests/actors/linearizable/feed_client.hpp"
#include "covey/tests/actors/linearizable/range_clients.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

namespace transaction_seeds_test {

using namespace covey;
using core::raft::planted_bug;
using test::append_history;
using test::seed_setting;

namespace {

using tally = std::map<std::string, size_t>;

core::partition_layout layout_with_transactions(bool is_ordered) {
  core::partition_layout result;
  result.may_split = result.has_transactions = true;
  result.is_ordered = is_ordered;
  return result;
}

struct verdict {
  /// Of the history.
  std::string anomaly{};
  /// Something has not finished after the faults have ended.
  std::string stall{};
};

class scenario {
public:
  scenario(uint64_t seed, bool is_ordered, planted_bug bug)
    : cluster_(seed, 3 + seed % 3, 3, !is_ordered && seed % 4 == 0 ? 2 : 1,
               test::options_for(seed, bug),
               layout_with_transactions(is_ordered)),
      faults_(cluster_, bug), clients_(cluster_, history_),
      scans_(cluster_, history_, clients_),
      feed_(cluster_, history_, clients_) {
    cluster_.cpu_us_per_check = seed % 7 < 2 ? 8'000 : 0;
    for (auto& x : cluster_.nodes)
      x.rows_are_cached = cluster_.chance(50);
    load_percent_ = 8 + cluster_.random() % 16;
    change_percent_ = 10 + cluster_.random() % 60;
  }

  /// A partition then merges only after a silence of `retention_s`.
  scenario& with_feed(uint64_t retention_s) {
    core::alter_keyspace change;
    change.name = "default";
    change.feed.content = core::feed_content::keys;
    change.feed.retention_s = retention_s;
    COVEY_CHECK(cluster_.decide(change));
    while (!cluster_.is_logged(0, cluster_.newest().id()))
      cluster_.step();
    return *this;
  }

  verdict run() {
    if (!split_twice())
      return {{}, "a split without faults does not finish"};
    for (int i = 0; i < 4000; ++i) {
      if (i % 100 == 0)
        faults_.change(clients_.any_key());
      if (i % 20 == 0)
        change_ranges();
      // Pauses in the workload let the groups fall asleep.
      if (i % 1000 < 750 && cluster_.chance(load_percent_))
        begin_request();
      clients_.send_duplicates();
      step();
    }
    faults_.heal();
    return finish();
  }

  /// Without faults: the feed is read, falls silent, and is read again after a
  /// merge and further writes.
  verdict run_merge_with_feed() {
    if (!split_twice())
      return {{}, "a split does not finish"};
    run_requests();
    feed_.catch_up();
    cluster_.run(clients_.keyspace().feed.retention_s * 1000);
    cluster_.decide(
      core::begin_merge{"default", layout().added[cluster_.random() % 2].id});
    if (!settle() || layout().merges != 1)
      return {{}, "a silent partition does not merge"};
    run_requests();
    return finish();
  }

  void add_counts(tally& out) const {
    out["spanning writes"] += clients_.spanning_writes;
    out["spanning reads"] += clients_.spanning_reads;
    out["failed conditions"] += clients_.failed_conditions;
    out["repeated replies"] += clients_.repeated_replies;
    out["pages"] += scans_.pages;
    out["snapshots"] += scans_.snapshots;
    // Two splits precede the faults.
    out["splits"] += layout().added.size() + layout().merges - 2;
    out["merges"] += layout().merges;
  }

private:
  const core::partition_layout& layout() const {
    return clients_.keyspace().layout;
  }
  void step() {
    scans_.release_snapshot();
    cluster_.step();
  }
  bool run_until(const std::function<bool()>& condition) {
    for (int i = 0; i < 1200 && !condition(); ++i)
      for (int j = 0; j < 10; ++j)
        step();
    return condition();
  }
  bool settle() {
    return run_until([this] {
      return faults_.is_settled() && !scans_.has_snapshot()
             && clients_.is_idle();
    });
  }

  void begin_split() {
    core::begin_split x{"default"};
    if (layout().is_ordered)
      x.after_key = clients_.any_key();
    else
      x.slot = core::slot_of(clients_.any_key(), true) + cluster_.random() % 2;
    cluster_.decide(x);
  }

  bool split_twice() {
    do
      begin_split();
    while (settle() && layout().added.size() < 2);
    return layout().added.size() == 2;
  }

  void run_requests() {
    for (int i = 0; i < 100; ++i) {
      begin_request();
      cluster_.run(20);
    }
    settle();
    cluster_.run(test::append_clients::timeout_ms);
  }

  void change_ranges() {
    const auto& now = layout();
    if (now.pending || now.merge) {
      auto era = now.pending ? now.pending->target.era : 0;
      if (cluster_.chance(2))
        cluster_.decide(
          core::end_split{"default", now.merge ? now.merge->era : era});
    } else if (cluster_.chance(change_percent_)) {
      if (now.added.size() < 2 + cluster_.random() % 2)
        return begin_split();
      cluster_.decide(core::begin_merge{
        "default", now.added[cluster_.random() % now.added.size()].id});
    }
  }

  void begin_request() {
    auto draw = cluster_.random() % 100;
    auto count = cluster_.chance(25) ? 1 : 2 + cluster_.random() % 3;
    if (draw < 55)
      clients_.begin_commands(count, cluster_.chance(65));
    else if (draw < 80)
      clients_.begin_native(count, cluster_.chance(60));
    else if (draw < 98)
      scans_.begin_scan();
    else
      scans_.begin_snapshot();
  }

  bool has_overdue_parts() {
    for (auto& node : cluster_.nodes)
      for (auto& worker : node.workers)
        if (auto* replicas = worker.host->replicas())
          for (const auto& x : replicas->report())
            if (!x.overdue_parts.empty())
              return true;
    return false;
  }

  bool remove_all_keys() {
    auto keys = clients_.all_keys();
    core::transaction body;
    for (const auto& key : keys)
      body.steps.push_back({core::key_step::kind::remove, key});
    auto has_succeeded = std::make_shared<bool>();
    clients_.any_gateway()->transact(
      {0, body, {}, {}, true, cluster_.now_ms + 30'000}, keys,
      [has_succeeded](const core::transaction_outcome& x) {
        const auto* result = std::get_if<core::operation_result>(&x);
        *has_succeeded
          = result != nullptr && result->status == core::operation_status::ok;
      });
    return run_until([has_succeeded] {
      return *has_succeeded;
    });
  }

  verdict finish() {
    if (!settle())
      return {{},
              "a request, membership change, split or merge does not finish"};
    // The parts that are left become overdue meanwhile.
    cluster_.run(10'000);
    if (!run_until([this] {
          return !has_overdue_parts();
        }))
      return {{}, "an intent or a record is left"};
    const auto& last = history_.at(clients_.read_all());
    if (!run_until([&last] {
          return last.ended != 0;
        }))
      return {{}, "a read fails after the faults have ended"};
    if (clients_.keyspace().feed.is_on())
      feed_.check(last.reads);
    if (auto anomaly = history_.check(last.reads); !anomaly.empty())
      return {anomaly};
    return {{}, remove_all_keys() ? "" : "a lock is left"};
  }

  test::partition_cluster cluster_;
  test::cluster_faults faults_;
  append_history history_;
  test::append_clients clients_;
  test::range_clients scans_;
  test::feed_client feed_;
  /// The chance that a step begins a request.
  uint64_t load_percent_ = 0;
  /// The chance that a split or merge begins within 100 ms of the last one.
  uint64_t change_percent_ = 0;
};

/// Returns the counts per ten seeds.
tally run_seeds(uint64_t seeds, const std::function<bool(uint64_t)>& is_ordered,
                bool has_feed) {
  auto first = seed_setting("COVEY_SEED", 1);
  auto count = seed_setting("COVEY_SEEDS",
                            first == 1 ? covey::test::long_cases(seeds) : 1);
  tally counts;
  for (auto seed = first; seed < first + count; ++seed) {
    scenario x{seed, is_ordered(seed), planted_bug::none};
    if (has_feed)
      x.with_feed(86'400);
    if (auto [anomaly, stall] = x.run(); !anomaly.empty() || !stall.empty())
      CAF_ERROR("seed " << seed << ": " << anomaly << stall);
    x.add_counts(counts);
  }
  for (auto& [name, total] : counts) {
    CAF_MESSAGE(total << ' ' << name);
    total = total * 10 / std::max<uint64_t>(count, 1);
  }
  return counts;
}

void check_coverage(tally counts) {
  CAF_CHECK_GREATER(counts["spanning writes"],
                    covey::test::samples_cases ? 0U : 200U);
  // A single seed need not reach the averages.
  if (covey::test::samples_cases)
    return;
  CAF_CHECK_GREATER(counts["spanning reads"], 100U);
  CAF_CHECK_GREATER(counts["failed conditions"], 50U);
  CAF_CHECK_GREATER(counts["repeated replies"], 50U);
  CAF_CHECK_GREATER(counts["pages"], 200U);
  CAF_CHECK_GREATER(counts["snapshots"], 5U);
  CAF_CHECK_GREATER(counts["splits"], 10U);
  CAF_CHECK_GREATER(counts["merges"], 10U);
}

/// Only an anomaly of the history counts.
bool is_found(planted_bug bug, uint64_t first_seed = 1) {
  for (auto seed = first_seed; seed < first_seed + 300; ++seed)
    if (auto anomaly = scenario{seed, seed % 2 == 1, bug}.run().anomaly;
        !anomaly.empty()) {
      CAF_MESSAGE("seed " << seed << ": " << anomaly);
      return true;
    }
  return false;
}

} // namespace

CAF_TEST(a hashed keyspace is strictly serializable across splits and merges) {
  check_coverage(run_seeds(
    30,
    [](uint64_t) {
      return false;
    },
    false));
}

CAF_TEST(
  an ordered keyspace is strictly serializable across splits and merges) {
  check_coverage(run_seeds(
    30,
    [](uint64_t) {
      return true;
    },
    false));
}

CAF_TEST(no part commits on a decision that the log of the home loses) {
  // In these seeds, a leader that is cut off reports such a decision.
  for (uint64_t seed : {165, 228}) {
    auto [anomaly, stall] = scenario{seed, false, planted_bug::none}.run();
    CAF_CHECK_EQUAL(anomaly + stall, "");
  }
}

CAF_TEST(the feed has one record for each write of a transaction) {
  auto counts = run_seeds(
    12,
    [](uint64_t seed) {
      return seed % 2 == 1;
    },
    true);
  CAF_CHECK_GREATER(counts["spanning writes"], 200U);
}

CAF_TEST(a follower that has read a silent feed continues across its merge) {
  for (uint64_t seed = 1; seed <= covey::test::long_cases(8); ++seed) {
    scenario x{seed, seed % 2 == 1, planted_bug::none};
    auto [anomaly, stall] = x.with_feed(60).run_merge_with_feed();
    CAF_CHECK_EQUAL(anomaly + stall, "");
  }
}

COVEY_FULL_RUN_TEST(
  the seeds find the planted bugs of transactions and merges) {
  CAF_CHECK(is_found(planted_bug::serve_before_hand_over));
  CAF_CHECK(is_found(planted_bug::keep_era_in_merge));
  CAF_CHECK(is_found(planted_bug::scan_past_locks));
  CAF_CHECK(is_found(planted_bug::skip_absent_locks));
  CAF_CHECK(is_found(planted_bug::forget_commit_early));
  CAF_CHECK(is_found(planted_bug::pin_without_lock));
  CAF_CHECK(is_found(planted_bug::skip_read_check));
  // Few seeds find this, so the search starts at such a seed.
  CAF_CHECK(is_found(planted_bug::reuse_attempt_id, 45));
}

} // namespace transaction_seeds_test
