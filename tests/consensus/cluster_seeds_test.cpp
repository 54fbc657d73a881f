// Transactions on partition nodes under random faults and membership changes.
// COVEY_SEED runs one seed; COVEY_SEEDS sets how many.

#define CAF_SUITE consensus.cluster_seeds

#include "covey/tests/consensus/feed_history.hpp"
#include "covey/tests/consensus/lock_history.hpp"
#include "covey/tests/consensus/partition_cluster.hpp"
#include "covey/tests/consensus/serial_history.hpp"

#include <caf/test/unit_test.hpp>

#include <cstdlib>

namespace cluster_seeds_test {

using namespace covey;
using core::raft::planted_bug;
using test::lock_history;
using test::partition_cluster;
using test::serial_history;
using node_index = partition_cluster::index;

namespace {

/// Small limits make snapshots and partial batches frequent.
partition_node_options options_for(uint64_t seed, planted_bug bug) {
  partition_node_options result;
  auto& replicas = result.replicas;
  replicas.raft.planted = replicas.execution.planted = bug;
  replicas.retained_bytes = seed % 2 == 0 ? 4'000 : 1'000'000;
  replicas.snapshot_page_bytes = 500;
  replicas.execution.batch_bytes = seed % 3 == 0 ? 1 : 1'000'000;
  replicas.execution.request_retention_ms = 30'000;
  replicas.rows.memtable_bytes = seed % 5 < 2 ? 8'000 : 100'000;
  replicas.rows.step_rows = 5;
  replicas.execution.split_page_bytes = seed % 2 == 0 ? 2'000 : 20'000;
  // Transactions of more than a few rows are long.
  replicas.execution.work.units_per_check = 2;
  replicas.long_operations = 1;
  return result;
}

class scenario {
public:
  scenario(uint64_t seed, planted_bug bug)
    : cluster_(seed, 3 + seed % 3, 3, seed % 4 == 0 ? 4 : 1,
               options_for(seed, bug)),
      bug_(bug), histories_{serial_history{"a"}, serial_history{"b"}} {
    cluster_.cpu_us_per_check = seed % 7 < 2 ? 8'000 : 0;
    for (auto& x : cluster_.nodes)
      x.rows_are_cached = cluster_.chance(50);
  }

  /// Adds a follower of the first history's change feed to the run.
  scenario& with_feed() {
    core::alter_keyspace change;
    change.name = "default";
    change.feed.content = core::feed_content::keys;
    COVEY_CHECK(cluster_.decide(change));
    while (!cluster_.is_logged(0, cluster_.newest().id()))
      cluster_.step();
    feed_.emplace("{a}", histories_[0].journal_key());
    return *this;
  }

  /// Keeps splitting the partitions of the histories, so that their keys move.
  scenario& with_splits() {
    core::alter_keyspace change;
    change.name = "default";
    change.splits.what = core::splits_change::mode::manual;
    splits_ = true;
    COVEY_CHECK(cluster_.decide(change));
    with_feed();
    feed_->follow_splits(static_cast<uint16_t>(
      core::range_around(keyspace(), feed_->slot()).first));
    return *this;
  }

  /// Returns the first violation, or nothing.
  std::string run() {
    for (int i = 0; i < 4000; ++i) {
      if (i % 100 == 0)
        change_faults();
      // Pauses in the workload let the groups fall asleep.
      if (i % 1000 < 750 && cluster_.chance(30))
        begin_transaction();
      if (i % 1000 < 750 && cluster_.chance(10))
        use_lock();
      if (feed_ && i % 1000 < 750 && cluster_.chance(20))
        read_feed();
      if (splits_ && i % 20 == 0)
        change_splits();
      cluster_.step();
    }
    heal();
    for (int i = 0; i < 60 && !is_settled(); ++i)
      cluster_.run(500);
    if (!is_settled())
      return "a membership change or split does not finish";
    cluster_.run(4000);
    for (auto& history : histories_) {
      auto number = history.begin_final_read();
      send(history, number, false, {}, 0);
      cluster_.run(1000);
      if (!history.has_succeeded(number))
        return "a read fails after the faults have ended";
      if (auto violation = history.check(number); !violation.empty())
        return violation;
      if (feed_ && &history == &histories_.front())
        if (auto violation = check_feed(history.writes(number));
            !violation.empty())
          return violation;
    }
    return lock_.check();
  }
  size_t successes() const {
    return histories_[0].successes() + histories_[1].successes();
  }
  size_t epochs() const {
    return cluster_.views.size();
  }
  const core::keyspace& keyspace() const {
    return cluster_.newest().keyspaces().front();
  }

private:
  node_index any() {
    return static_cast<node_index>(cluster_.random() % cluster_.nodes.size());
  }
  bool is_settled() {
    return cluster_.newest().change() == nullptr && !keyspace().layout.pending
           && cluster_.is_configured();
  }

  void change_splits() {
    if (!repeated_writes_.empty() && cluster_.chance(50)) {
      repeated_writes_.front()();
      repeated_writes_.pop_front();
    }
    if (const auto& pending = keyspace().layout.pending) {
      if (cluster_.chance(2))
        cluster_.decide(core::end_split{"default", pending->target.era});
      return;
    }
    auto slot
      = core::slot_of(histories_[cluster_.random() % 2].journal_key(), true);
    auto range = core::range_around(keyspace(), slot);
    cluster_.decide(core::begin_split{
      "default", {}, cluster_.chance(80) ? range.first + 1 : range.end - 1});
  }

  /// A write with an id is retried through another node, as the library does.
  void send(serial_history& history, size_t number, bool writes,
            core::request_id id, int attempt) {
    auto node = any();
    for (int i = 0; i < 100 && !cluster_.is_up(node); ++i)
      node = any();
    if (!cluster_.is_up(node))
      return;
    cluster_.submit(node, history.journal_key(), history.operation(number),
                    writes, id,
                    [=, &history](const core::routed_completion& x) {
                      if (x.what == core::routed_completion::kind::done)
                        history.succeed(number, x.result.bytes.str());
                      else if (id && attempt < 2)
                        send(history, number, writes, id, attempt + 1);
                      else if (!id && !x.maybe_written)
                        history.refuse(number);
                    });
  }

  void begin_transaction() {
    auto& history = histories_[cluster_.random() % 2];
    auto writes = cluster_.chance(60);
    core::request_id id;
    if (writes && cluster_.chance(30))
      id = {cluster_.random(), 1};
    auto number = history.begin(writes, cluster_.random);
    send(history, number, writes, id, 0);
    // A late copy of the request may reach the partition that a split has
    // added.
    if (splits_ && id && repeated_writes_.size() < 5)
      repeated_writes_.emplace_back([this, &history, number, id] {
        if (auto node = any(); cluster_.is_up(node))
          cluster_.submit(node, history.journal_key(),
                          history.operation(number), true, id,
                          [](const core::routed_completion&) {});
      });
  }

  /// A late copy of the request follows its reply, through any node.
  void acquire_lock(core::request_id id, bool is_copy) {
    auto node = any();
    auto owner = std::to_string(id.high);
    if (cluster_.is_up(node))
      cluster_.submit(node, lock_history::key, lock_history::acquire(owner),
                      true, id, [=](const core::routed_completion& x) {
                        if (x.what != core::routed_completion::kind::done)
                          return;
                        lock_.on_acquire(owner, x.result.bytes.str());
                        if (!is_copy)
                          late_copy_ = id;
                      });
  }

  void use_lock() {
    auto node = any();
    if (auto id = std::exchange(late_copy_, {}))
      acquire_lock(id, true);
    else if (cluster_.chance(10))
      acquire_lock({cluster_.random(), 2}, false);
    else if (cluster_.is_up(node))
      cluster_.submit(
        node, lock_history::key, lock_history::read(), false, {},
        [this, began = lock_.now()](const core::routed_completion& x) {
          if (x.what == core::routed_completion::kind::done)
            lock_.on_read(began, x.result.bytes.str());
        });
  }

  void read_feed() {
    if (auto node = any(); cluster_.is_up(node))
      cluster_.submit(node, feed_->slot(), feed_->read(), false, {},
                      [this, slot = feed_->slot(), asked = feed_->read()](
                        const core::routed_completion& x) {
                        if (x.what == core::routed_completion::kind::done)
                          feed_->on_read(slot, asked, x.result);
                      });
  }

  std::string check_feed(size_t writes) {
    feed_->take_end();
    for (int i = 0; i < 2000 && !feed_->take_end(); ++i) {
      read_feed();
      cluster_.run(20);
    }
    return feed_->check(writes);
  }

  void heal() {
    cluster_.loss_percent = 0;
    for (node_index i = 0; i < cluster_.nodes.size(); ++i) {
      cluster_.nodes[i].side = 0;
      if (!cluster_.is_up(i) && cluster_.is_member(i) && i != lost_)
        cluster_.start(i);
    }
  }

  void change_faults() {
    // With one partition, further workers would have nothing to do.
    if (keyspace().has_slot_rules())
      for (auto& node : cluster_.nodes)
        node.worker_count = static_cast<uint32_t>(1 + cluster_.random() % 3);
    if (cluster_.chance(45))
      heal();
    auto leader = cluster_.leader_of(histories_[0].journal_key());
    auto victim = leader && cluster_.chance(60) ? *leader : any();
    if (!cluster_.is_up(victim))
      return;
    auto& node = cluster_.nodes[victim];
    switch (cluster_.random() % 16) {
      case 0:
      case 1:
        cluster_.crash(victim);
        break;
      case 2:
        node.paused_until_ms = cluster_.now_ms + cluster_.random() % 3000;
        break;
      case 3:
      case 4:
        node.side = 1;
        break;
      case 5:
        cluster_.loss_percent = 20;
        break;
      case 6:
        cluster_.disconnect(victim, any());
        break;
      case 7:
        node.engine->fail_commits(1);
        break;
      case 8:
        node.engine->fail_reads(1);
        break;
      case 9:
        for (node_index i = 0; i < cluster_.nodes.size(); ++i)
          cluster_.crash(i);
        heal();
        break;
      case 10:
        change_members(victim);
        break;
      case 11:
        damage_disk(victim);
        break;
      case 12:
        node.clock_ahead_ms = cluster_.random() % 2 * 2000;
        break;
      case 13:
        cluster_.worker_of(victim, histories_[0].journal_key()).paused_until_ms
          = cluster_.now_ms + cluster_.random() % 3000;
        break;
      default:
        break;
    }
  }

  core::member newcomer() {
    return core::test::make_member("new" + std::to_string(epochs()));
  }

  void change_members(node_index victim) {
    const auto* change = cluster_.newest().change();
    auto draw = cluster_.random() % 3;
    core::alter_keyspace replication;
    replication.name = "default";
    replication.replication = {cluster_.chance(50) ? 3U : 5U, {}};
    if (change != nullptr && change->kind != core::change_kind::replace)
      cluster_.decide(core::cancel_change{change->member});
    else if (draw == 0)
      cluster_.decide(core::add_member{newcomer()});
    else if (draw == 1)
      cluster_.decide(core::leave_member{cluster_.newest().at(victim).id});
    else
      cluster_.decide(replication);
  }

  /// One disk at a time is lost, or goes back to an old copy of itself.
  void damage_disk(node_index victim) {
    if (!is_settled() || !cluster_.is_member(victim))
      return;
    auto id = cluster_.newest().at(victim).id;
    auto& node = cluster_.nodes[victim];
    if (cluster_.chance(25)) {
      cluster_.crash(victim);
      lost_ = victim;
      COVEY_CHECK(cluster_.decide(core::replace_member{id, newcomer()}));
    } else if (auto copy = old_disks_.extract(victim)) {
      cluster_.crash(victim);
      *node.disk = copy.mapped();
      if (bug_ != planted_bug::keep_voter_id)
        cluster_.decide(core::replace_voter{id, cluster_.random() | 1});
      node.view = epochs() - 1;
      cluster_.start(victim);
    } else {
      for (node_index i = 0; i < cluster_.nodes.size(); ++i)
        old_disks_.emplace(i, *cluster_.nodes[i].disk);
    }
  }

  partition_cluster cluster_;
  planted_bug bug_;
  std::vector<serial_history> histories_;
  lock_history lock_;
  std::optional<test::feed_history> feed_;
  bool splits_ = false;
  std::deque<std::function<void()>> repeated_writes_;
  core::request_id late_copy_;
  std::optional<node_index> lost_;
  std::map<node_index, storage::memory_disk> old_disks_;
};

uint64_t seed_setting(const char* name, uint64_t otherwise) {
  const auto* text = std::getenv(name);
  return text != nullptr ? std::strtoull(text, nullptr, 10) : otherwise;
}

bool is_found(planted_bug bug, uint64_t first_seed = 1) {
  for (auto seed = first_seed; seed < first_seed + 1000; ++seed)
    if (auto violation = scenario{seed, bug}.run(); !violation.empty()) {
      CAF_MESSAGE("seed " << seed << ": " << violation);
      return true;
    }
  return false;
}

bool is_found_in_splits(planted_bug bug) {
  for (uint64_t seed = 1; seed < 100; ++seed)
    if (auto violation = scenario{seed, bug}.with_splits().run();
        !violation.empty()) {
      CAF_MESSAGE("seed " << seed << ": " << violation);
      return true;
    }
  return false;
}

} // namespace

CAF_TEST(transactions are strictly serializable) {
  auto first = seed_setting("COVEY_SEED", 1);
  auto count = seed_setting("COVEY_SEEDS", first == 1 ? 60 : 1);
  size_t successes = 0;
  size_t epochs = 0;
  for (auto seed = first; seed < first + count; ++seed) {
    scenario x{seed, planted_bug::none};
    if (auto violation = x.run(); !violation.empty())
      CAF_ERROR("seed " << seed << ": " << violation);
    successes += x.successes();
    epochs += x.epochs();
  }
  CAF_MESSAGE(successes << " transactions, " << epochs << " epochs");
  CAF_CHECK_GREATER(successes, 100 * count);
}

CAF_TEST(a follower of the feed gets every committed write once and in order) {
  auto first = seed_setting("COVEY_SEED", 1);
  auto count = seed_setting("COVEY_SEEDS", first == 1 ? 30 : 1);
  size_t successes = 0;
  for (auto seed = first; seed < first + count; ++seed) {
    scenario x{seed, planted_bug::none};
    if (auto violation = x.with_feed().run(); !violation.empty())
      CAF_ERROR("seed " << seed << ": " << violation);
    successes += x.successes();
  }
  CAF_CHECK_GREATER(successes, 100 * count);
}

CAF_TEST(transactions and the feed stay correct while partitions split) {
  auto first = seed_setting("COVEY_SEED", 1);
  auto count = seed_setting("COVEY_SEEDS", first == 1 ? 30 : 1);
  size_t successes = 0;
  size_t splits = 0;
  for (auto seed = first; seed < first + count; ++seed) {
    scenario x{seed, planted_bug::none};
    if (auto violation = x.with_splits().run(); !violation.empty())
      CAF_ERROR("seed " << seed << ": " << violation);
    successes += x.successes();
    splits += x.keyspace().layout.added.size();
  }
  CAF_MESSAGE(successes << " transactions, " << splits << " splits");
  CAF_CHECK_GREATER(successes, 100 * count);
  CAF_CHECK_GREATER_OR_EQUAL(splits, count);
}

CAF_TEST(the seeds find the planted bugs of splits) {
  CAF_CHECK(is_found_in_splits(planted_bug::serve_frozen_range));
  CAF_CHECK(is_found_in_splits(planted_bug::drop_changes_in_split));
  CAF_CHECK(is_found_in_splits(planted_bug::drop_request_ids_in_split));
}

CAF_TEST(the seeds find planted bugs) {
  CAF_CHECK(is_found(planted_bug::ack_before_flush));
  CAF_CHECK(is_found(planted_bug::serve_before_noop));
  CAF_CHECK(is_found(planted_bug::pages_without_entries));
  CAF_CHECK(is_found(planted_bug::keep_overlay));
  CAF_CHECK(is_found(planted_bug::forget_replies));
  CAF_CHECK(is_found(planted_bug::forget_request_ids));
  CAF_CHECK(is_found(planted_bug::expire_unlogged));
  CAF_CHECK(is_found(planted_bug::forget_failed_cas));
  // Few seeds find these, so each search starts at such a seed.
  CAF_CHECK(is_found(planted_bug::read_without_quorum, 218));
  CAF_CHECK(is_found(planted_bug::read_uncommitted, 430));
  CAF_CHECK(is_found(planted_bug::keep_voter_id, 142));
}

} // namespace cluster_seeds_test
