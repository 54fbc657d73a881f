// Transactions, stale reads and large values in three data centres, under
// random faults and moves. Once the faults have ended, everything must make
// progress. COVEY_SEED runs one seed; COVEY_SEEDS sets how many.

#define CAF_SUITE consensus.region_seeds

#include "covey/core/redis/linearizable/row_commands.hpp"
#include "covey/tests/actors/linearizable/simulated_balancer.hpp"
#include "covey/tests/actors/linearizable/spanning_workload.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

#include <sstream>

namespace region_seeds_test {

using namespace covey;
using core::raft::planted_bug;
using test::verdict;
using node_index = test::partition_cluster::index;

namespace {

using tally = std::map<std::string, size_t>;

constexpr std::array data_centres{"east", "west", "north"};
constexpr std::array leader_lists{"", "east", "west,east", "north,west"};

/// The other seeds have large values, and the default sizes of pages.
bool has_small_pages(uint64_t seed) {
  return seed % 4 >= 2;
}

test::cluster_shape shape_of(uint64_t seed, uint32_t hashed_partitions) {
  constexpr std::array replications{"east:2,west:1", "east:1,west:1,north:1",
                                    "east:2,west:2,north:1"};
  auto is_ordered = hashed_partitions == 0;
  return {{"east", "east", "east", "west", "west", "north"},
          core::parse_replication(replications.at(seed % 3)).value(),
          is_ordered ? 1 : hashed_partitions,
          test::layout_with_transactions(is_ordered),
          leader_lists.at(seed / 3 % 3),
          seed % 5 == 0 ? core::automatic_stale_reads : 1000};
}

/// Otherwise only the Redis port registers FLUSHDB.
const core::procedure_table& procedures_with_flushdb() {
  static const auto result = [] {
    auto table = core::redis_data_procedures();
    core::procedure flushdb;
    flushdb.name = "flushdb";
    flushdb.on_rows = [](core::database& db, const core::argument_list& call,
                         std::string& out) {
      core::append_encoded(core::on_rows::flushdb(db, call), out);
    };
    table.add(std::move(flushdb));
    return table;
  }();
  return result;
}

partition_node_options options_of(uint64_t seed, planted_bug bug) {
  auto result = test::options_for(seed, bug);
  auto& replicas = result.replicas;
  replicas.execution.procedures = &procedures_with_flushdb();
  replicas.value_bytes = 4 << 20;
  // A replica stores one piece per step, and a large value has 700 rows.
  if (!has_small_pages(seed))
    replicas.execution.piece_bytes
      = std::max<size_t>(replicas.execution.piece_bytes, 100'000);
  replicas.execution.request_retention_ms = 600'000;
  // Each page costs a round trip, so pages are larger than in one data centre.
  replicas.retained_bytes = has_small_pages(seed) ? 100'000 : 32 << 20;
  replicas.snapshot_page_bytes = has_small_pages(seed) ? 20'000 : 256 << 10;
  replicas.execution.split_page_bytes
    = has_small_pages(seed) ? 20'000 : 512 << 10;
  return result;
}

/// The first listed data centre with a voter, or else one that has a majority
/// of them. Empty if any may lead.
std::string preferred_data_centre(const core::cluster_view& view,
                                  const std::vector<node_index>& voters) {
  std::map<std::string, size_t> counts;
  for (auto m : voters)
    ++counts[view.at(m).data_centre];
  std::istringstream listed{view.keyspaces().front().leaders};
  for (std::string name; std::getline(listed, name, ',');)
    if (counts.count(name) != 0)
      return name;
  for (const auto& [name, count] : counts)
    if (2 * count > voters.size())
      return name;
  return {};
}

class scenario {
public:
  /// With 0 partitions, the keyspace is ordered.
  scenario(uint64_t seed, uint32_t hashed_partitions, planted_bug bug)
    : cluster_(seed, shape_of(seed, hashed_partitions), options_of(seed, bug)),
      faults_(cluster_, bug), load_(cluster_, faults_), balancer_(cluster_),
      large_(cluster_),
      large_bytes_(has_small_pages(seed) ? 200'000 : 3'000'000) {
    for (auto& x : cluster_.nodes)
      x.rows_are_cached = cluster_.chance(50);
    for (size_t i = 0; i < data_centres.size(); ++i)
      draw_link(i);
    load_.clients.hot_percent = 30;
  }

  /// Without `requires_progress`, it only checks the history of the faults.
  verdict run(bool requires_progress) {
    if (!load_.split_twice())
      return {{}, "a split without faults does not finish"};
    std::array periods{period::slow_link, period::outage, period::churn};
    std::shuffle(periods.begin(), periods.end(), cluster_.random);
    for (auto x : periods)
      run_period(x);
    auto stall = requires_progress ? require_progress() : "";
    if (large_.has_seen_damage)
      return {"a read has returned a large value that was never written"};
    auto result = load_.finish();
    if (!stall.empty())
      result.stall = stall;
    else if (requires_progress && (result.anomaly + result.stall).empty()
             && !flushes())
      result.stall = "FLUSHDB does not end under contention";
    return result;
  }

  void add_counts(tally& out) const {
    out["spanning writes"] += load_.clients.spanning_writes;
    out["stale reads"] += load_.clients.stale_reads;
    out["outdated reads"] += load_.history.outdated_reads();
    out["large values"] += large_.successes;
    out["planned epochs"] += balancer_.planned_epochs;
    out["random moves"] += balancer_.random_moves;
    out["merges"] += load_.layout().merges;
  }

private:
  enum class period : uint8_t { slow_link, outage, churn };

  static constexpr size_t contending_clients = 6;
  /// For everything that must end under contention.
  static constexpr uint64_t patience_ms = 30'000;

  template <class Array>
  auto draw_from(const Array& xs) {
    return xs[cluster_.random() % xs.size()];
  }
  node_index running_node() {
    auto result = faults_.any();
    while (!cluster_.is_up(result))
      result = faults_.any();
    return result;
  }

  /// Between data centre `i` and the next one.
  void draw_link(size_t i) {
    cluster_.network.set_quality(data_centres.at(i),
                                 data_centres.at((i + 1) % 3),
                                 {draw_from(std::array{5U, 20U, 40U, 100U}),
                                  draw_from(std::array{20U, 20U, 100U, 0U})});
  }

  void change_places() {
    core::alter_keyspace change;
    change.name = "default";
    change.leaders = draw_from(leader_lists);
    if (auto draw = cluster_.random() % 10; draw < 4)
      balancer_.plan();
    else if (draw < 7)
      balancer_.move_at_random(load_.clients.any_key());
    else if (draw < 8)
      cluster_.decide(change);
  }

  void read_stale() {
    if (cluster_.chance(8))
      load_.clients.begin_stale_get();
    if (cluster_.chance(1))
      load_.scans.begin_scan(true);
  }

  void use_large_value() {
    if (cluster_.chance(50))
      large_.begin_write(faults_.any(), large_bytes_ >> cluster_.random() % 4);
    else
      large_.begin_read(faults_.any(), cluster_.chance(50));
  }

  /// A period outlasts the bound on staleness.
  void run_period(period what) {
    balancer_.shift_load();
    if (what == period::slow_link)
      draw_link(cluster_.random() % 3);
    if (what == period::outage)
      faults_.fail_data_centre(draw_from(data_centres), cluster_.chance(25));
    for (int i = 0; i < 2000; ++i) {
      if (what == period::churn && i % 100 == 0)
        faults_.change(load_.clients.any_key());
      if (i % 20 == 0)
        load_.change_ranges(20);
      if (i % 200 == 0)
        change_places();
      if (what != period::outage && i % 300 == 0)
        use_large_value();
      // The groups fall asleep at the end, which stale reads do not prevent.
      if (i < 1500 && cluster_.chance(3))
        load_.begin_request();
      read_stale();
      load_.clients.send_duplicates();
      load_.step();
    }
    faults_.heal();
  }

  /// Runs transactions without a pause, while the planner may move things.
  bool contend_until(const std::function<bool()>& condition,
                     bool plans = true) {
    for (auto end_ms = cluster_.now_ms + patience_ms; !condition();) {
      if (cluster_.now_ms >= end_ms)
        return false;
      for (int i = 0; i < 20; ++i) {
        if (load_.clients.in_flight() < contending_clients)
          load_.clients.begin_commands(2 + cluster_.random() % 3,
                                       cluster_.chance(80));
        if (plans && cluster_.now_ms % 2500 == 0)
          balancer_.plan();
        read_stale();
        load_.step();
      }
    }
    return true;
  }

  template <class Predicate>
  bool all_leaders(Predicate holds) {
    auto reports = cluster_.leader_reports();
    auto ids = core::group_ids(load_.clients.keyspace());
    return std::all_of(ids.begin(), ids.end(), [&](uint32_t id) {
      const auto& x = reports[id];
      return x.leader && holds(x, *x.leader);
    });
  }
  bool leaders_are_in_preferred_data_centres() {
    return all_leaders(
      [&view = cluster_.newest()](const replica_report& x, node_index leader) {
        auto name = preferred_data_centre(view, x.voters);
        return name.empty() || name == view.at(leader).data_centre;
      });
  }

  /// Returns the first thing that does not end, or nothing.
  std::string require_progress() {
    if (!load_.settle())
      return "a request, move, split or merge does not end after the faults";
    for (int i = 0; !leaders_are_in_preferred_data_centres(); ++i) {
      if (i == 100)
        return "after 10 s, a leader is outside the preferred data centre";
      cluster_.run(100);
    }
    // The last faults may have left nodes paused and parts locked.
    cluster_.run(5000);
    cluster_.retirement_delay_ms = 3000;
    load_.clients.timeout_ms = patience_ms;
    load_.clients.hot_percent = 50;
    auto failures = load_.clients.failures;
    if (!contend_until(
          [this] {
            return cluster_.is_as_placed() && large_.is_idle();
          },
          false))
      return "a leader does not hand over under contention";
    if (auto stall = carry_large_value(); !stall.empty())
      return stall;
    balancer_.shift_load();
    if (auto stall = drain_locks(); !stall.empty())
      return stall;
    if (!load_.settle() || load_.clients.failures != failures)
      return "a transaction or a stale read fails without a fault";
    return {};
  }

  std::string carry_large_value() {
    auto before = cluster_.leader_reports();
    auto successes = large_.successes;
    auto is_idle = [this] {
      return large_.is_idle();
    };
    large_.begin_write(running_node(), large_bytes_);
    contend_until(is_idle, false);
    large_.begin_read(running_node(), false);
    contend_until(is_idle, false);
    // A partition with a large value may exceed the limit for merges.
    large_.begin_write(running_node(), 0);
    contend_until(is_idle, false);
    if (large_.successes != successes + 3)
      return "a large value does not pass a slow link";
    auto has_same_terms
      = all_leaders([&before](const replica_report& x, node_index) {
          return x.term == before[x.partition].term;
        });
    return has_same_terms ? "" : "a link that delivers causes an election";
  }

  /// Each of these operations must find the locks of a busy partition free.
  std::string drain_locks() {
    auto has_no_change = [this] {
      return !load_.layout().pending && !load_.layout().merge;
    };
    auto added = load_.layout().added.size();
    // A boundary may lie beside the hot key already.
    if (!contend_until([this] {
          return load_.begin_split(load_.clients.hot_key())
                 || load_.begin_split(load_.clients.any_key());
        }))
      return "no split begins";
    auto target = load_.layout().pending->target.id;
    if (!contend_until(has_no_change) || load_.layout().added.size() == added)
      return "a split is not published under contention";
    if (!core::has_partition(load_.clients.keyspace(), target))
      return "a split starts again without a fault";
    COVEY_CHECK(cluster_.decide(core::begin_merge{"default", target}));
    if (!contend_until(has_no_change) || load_.layout().added.size() != added)
      return "a merge is not published under contention";
    auto snapshots = load_.scans.snapshots;
    load_.scans.begin_snapshot();
    if (!contend_until([this] {
          return !load_.scans.has_snapshot();
        })
        || load_.scans.snapshots == snapshots)
      return "a backup does not end under contention";
    load_.clients.begin_commands(test::append_clients::chain_count, true);
    const auto& wide = load_.history.at(load_.clients.read_all());
    if (!contend_until([&wide] {
          return wide.ended != 0;
        }))
      return "a read of all keys does not end under contention";
    return {};
  }

  /// The history is no longer checked.
  bool flushes() {
    contend_until(
      [this, end_ms = cluster_.now_ms + 1000] {
        return cluster_.now_ms >= end_ms;
      },
      false);
    const auto& ks = load_.clients.keyspace();
    auto ranges = core::partition_ranges(ks);
    auto flushed = std::make_shared<size_t>();
    auto operation = encode_operation(
      core::command_list{core::command_mode::atomic, {}, {{"flushdb"}}});
    auto* gateway = load_.clients.any_gateway();
    for (const auto& [id, slots] : ranges)
      gateway->route(
        {{slots.first, core::keys_of_partition(ks, id).first}, false, true},
        {0, true, cluster_.now_ms + patience_ms, {{}, operation}},
        [flushed](const core::routed_completion& x) {
          auto replies = core::decode_reply(x.result.bytes.view());
          *flushed += replies && !replies->items.at(0).is_error() ? 1 : 0;
        });
    return contend_until(
      [&] {
        return *flushed == ranges.size();
      },
      false);
  }

  test::partition_cluster cluster_;
  test::cluster_faults faults_;
  test::spanning_workload load_;
  test::simulated_balancer balancer_;
  test::large_values large_;
  size_t large_bytes_;
};

uint32_t few_partitions(uint64_t seed) {
  return seed % 2 == 0 ? 0 : 4;
}

/// Returns the counts per ten seeds.
tally run_seeds(uint64_t seeds,
                const std::function<uint32_t(uint64_t)>& partitions) {
  tally counts;
  auto [first, count] = test::chosen_seeds(seeds);
  for (auto seed = first; seed < first + count; ++seed) {
    scenario x{seed, partitions(seed), planted_bug::none};
    if (auto [anomaly, stall] = x.run(true); !anomaly.empty() || !stall.empty())
      CAF_ERROR("seed " << seed << ": " << anomaly << ' ' << stall);
    x.add_counts(counts);
  }
  for (auto& [name, total] : counts) {
    CAF_MESSAGE(total << ' ' << name);
    total = total * 10 / count;
  }
  return counts;
}

/// Only an anomaly of a stale read counts.
bool is_found(planted_bug bug) {
  for (uint64_t seed = 1; seed <= 50; ++seed)
    if (auto anomaly
        = scenario{seed, few_partitions(seed), bug}.run(false).anomaly;
        anomaly.find(" has missed ") != std::string::npos) {
      CAF_MESSAGE("seed " << seed << ": " << anomaly);
      return true;
    }
  return false;
}

} // namespace

CAF_TEST(histories hold and everything ends in three data centres) {
  auto counts = run_seeds(30, few_partitions);
  CAF_CHECK_GREATER(counts["spanning writes"], 200U);
  CAF_CHECK_GREATER(counts["stale reads"], 2000U);
  CAF_CHECK_GREATER(counts["large values"], 40U);
  // A single seed need not reach the averages.
  if (test::samples_cases)
    return;
  CAF_CHECK_GREATER(counts["planned epochs"], 5U);
  CAF_CHECK_GREATER(counts["random moves"], 20U);
  CAF_CHECK_GREATER(counts["merges"], 10U);
  CAF_CHECK_GREATER(counts["outdated reads"], 30U);
}

COVEY_FULL_RUN_TEST(the same is true with 128 partitions) {
  auto counts = run_seeds(6, [](uint64_t) {
    return 128;
  });
  CAF_CHECK_GREATER(counts["planned epochs"] + counts["random moves"], 20U);
}

COVEY_FULL_RUN_TEST(the seeds find the planted bugs of stale reads) {
  CAF_CHECK(is_found(planted_bug::ignore_staleness));
  CAF_CHECK(is_found(planted_bug::stale_read_ignores_range));
}

} // namespace region_seeds_test
