// Transactions across partitions, scans and snapshots under random faults and
// membership changes, while partitions split and merge.
// COVEY_SEED runs one seed; COVEY_SEEDS sets how many.

#define CAF_SUITE consensus.transaction_seeds

#include "covey/tests/actors/linearizable/spanning_workload.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

namespace transaction_seeds_test {

using namespace covey;
using core::raft::planted_bug;
using test::verdict;

namespace {

using tally = std::map<std::string, size_t>;

class scenario {
public:
  scenario(uint64_t seed, bool is_ordered, planted_bug bug)
    : cluster_(seed,
               test::shape_for(seed, !is_ordered && seed % 4 == 0 ? 2 : 1,
                               test::layout_with_transactions(is_ordered)),
               test::options_for(seed, bug)),
      faults_(cluster_, bug), load_(cluster_, faults_) {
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
    if (!load_.split_twice())
      return {{}, "a split without faults does not finish"};
    for (int i = 0; i < 4000; ++i) {
      if (i % 100 == 0)
        faults_.change(load_.clients.any_key());
      if (i % 20 == 0)
        load_.change_ranges(change_percent_);
      // Pauses in the workload let the groups fall asleep.
      if (i % 1000 < 750 && cluster_.chance(load_percent_))
        load_.begin_request();
      load_.clients.send_duplicates();
      load_.step();
    }
    faults_.heal();
    return load_.finish();
  }

  /// Without faults: the feed is read, falls silent, and is read again after a
  /// merge and further writes.
  verdict run_merge_with_feed() {
    if (!load_.split_twice())
      return {{}, "a split does not finish"};
    run_requests();
    load_.feed.catch_up();
    cluster_.run(load_.clients.keyspace().feed.retention_s * 1000);
    cluster_.decide(core::begin_merge{
      "default", load_.layout().added[cluster_.random() % 2].id});
    if (!load_.settle() || load_.layout().merges != 1)
      return {{}, "a silent partition does not merge"};
    run_requests();
    return load_.finish();
  }

  void add_counts(tally& out) const {
    out["spanning writes"] += load_.clients.spanning_writes;
    out["spanning reads"] += load_.clients.spanning_reads;
    out["failed conditions"] += load_.clients.failed_conditions;
    out["repeated replies"] += load_.clients.repeated_replies;
    out["pages"] += load_.scans.pages;
    out["snapshots"] += load_.scans.snapshots;
    // Two splits precede the faults.
    out["splits"] += load_.layout().added.size() + load_.layout().merges - 2;
    out["merges"] += load_.layout().merges;
  }

private:
  void run_requests() {
    for (int i = 0; i < 100; ++i) {
      load_.begin_request();
      cluster_.run(20);
    }
    load_.settle();
    cluster_.run(load_.clients.timeout_ms);
  }

  test::partition_cluster cluster_;
  test::cluster_faults faults_;
  test::spanning_workload load_;
  /// The chance that a step begins a request.
  uint64_t load_percent_ = 0;
  /// The chance that a split or merge begins within 100 ms of the last one.
  uint64_t change_percent_ = 0;
};

/// Returns the counts per ten seeds.
tally run_seeds(uint64_t seeds, const std::function<bool(uint64_t)>& is_ordered,
                bool has_feed) {
  auto [first, count] = test::chosen_seeds(seeds);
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
  CAF_CHECK_GREATER(counts["spanning writes"],
                    covey::test::samples_cases ? 0U : 200U);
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
