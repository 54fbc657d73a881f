// Transactions on partition nodes under random faults and membership changes.
// COVEY_SEED runs one seed; COVEY_SEEDS sets how many.

#define CAF_SUITE consensus.cluster_seeds

#include "covey/tests/actors/linearizable/cluster_faults.hpp"
#include "covey/tests/actors/linearizable/feed_history.hpp"
#include "covey/tests/actors/linearizable/lock_history.hpp"
#include "covey/tests/actors/linearizable/serial_history.hpp"
#include "covey/tests/core/random_cases.hpp"

#include <caf/test/unit_test.hpp>

namespace cluster_seeds_test {

using namespace covey;
using core::raft::planted_bug;
using test::lock_history;
using test::options_for;
using test::partition_cluster;
using test::serial_history;

namespace {

class scenario {
public:
  scenario(uint64_t seed, planted_bug bug)
    : cluster_(seed, test::shape_for(seed, seed % 4 == 0 ? 4 : 1),
               options_for(seed, bug)),
      faults_(cluster_, bug),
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

  /// Adds clients that try the lock without request IDs, as Redis clients do.
  /// Most of their writes change nothing.
  scenario& with_pollers() {
    has_pollers_ = true;
    return *this;
  }

  /// Returns the first violation, or nothing.
  std::string run() {
    for (int i = 0; i < 4000; ++i) {
      if (i % 100 == 0)
        faults_.change(histories_[0].journal_key());
      // Pauses in the workload let the groups fall asleep.
      if (i % 1000 < 750 && cluster_.chance(30))
        begin_transaction();
      if (i % 1000 < 750 && cluster_.chance(10))
        use_lock();
      if (has_pollers_ && i % 1000 < 750 && cluster_.chance(30))
        poll_lock();
      if (feed_ && i % 1000 < 750 && cluster_.chance(20))
        read_feed();
      if (splits_ && i % 20 == 0)
        change_splits();
      if (splits_ && i % 1000 < 750 && i % 20 == 0)
        send_pipeline();
      cluster_.step();
    }
    faults_.heal();
    for (int i = 0; i < 60 && !faults_.is_settled(); ++i)
      cluster_.run(500);
    if (!faults_.is_settled())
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
    return has_overtaken_ ? "a pipeline has run past a refused command"
                          : lock_.check();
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

  /// The leader must stop at the key of another partition, so that its sender
  /// can route the rest in order.
  void send_pipeline() {
    core::command_list list{
      core::command_mode::pipeline,
      {},
      {{"get", "{a}p"}, {"get", "{b}p"}, {"get", "{a}p"}}};
    auto node = faults_.any();
    if (cluster_.is_up(node))
      cluster_.submit(node, "{a}p", list, false, {},
                      [this](const core::routed_completion& x) {
                        auto replies = core::decode_reply(x.result.bytes.view())
                                         .value_or(core::reply{})
                                         .items;
                        has_overtaken_
                          = has_overtaken_
                            || (replies.size() == 3 && replies[1].is_error()
                                && !replies[2].is_error());
                      });
  }

  /// A write with an id is retried through another node, as the library does.
  void send(serial_history& history, size_t number, bool writes,
            core::request_id id, int attempt) {
    auto node = faults_.any();
    for (int i = 0; i < 100 && !cluster_.is_up(node); ++i)
      node = faults_.any();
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
        if (auto node = faults_.any(); cluster_.is_up(node))
          cluster_.submit(node, history.journal_key(),
                          history.operation(number), true, id,
                          [](const core::routed_completion&) {});
      });
  }

  /// A late copy of the request follows its reply, through any node.
  void acquire_lock(core::request_id id, bool is_copy) {
    auto node = faults_.any();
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

  void poll_lock() {
    auto owner = std::to_string(cluster_.random());
    if (auto node = faults_.any(); cluster_.is_up(node))
      cluster_.submit(node, lock_history::key, lock_history::acquire(owner),
                      true, {}, [=](const core::routed_completion& x) {
                        if (x.what == core::routed_completion::kind::done)
                          lock_.on_acquire(owner, x.result.bytes.str());
                      });
  }

  void use_lock() {
    auto node = faults_.any();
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
    if (bug_ == planted_bug::read_child_first)
      feed_->skip_to(static_cast<uint16_t>(
        core::range_around(keyspace(), core::slot_of("a", true)).first));
    if (auto node = faults_.any(); cluster_.is_up(node))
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

  partition_cluster cluster_;
  test::cluster_faults faults_;
  planted_bug bug_;
  std::vector<serial_history> histories_;
  lock_history lock_;
  std::optional<test::feed_history> feed_;
  bool splits_ = false;
  bool has_pollers_ = false;
  bool has_overtaken_ = false;
  std::deque<std::function<void()>> repeated_writes_;
  core::request_id late_copy_;
};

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
  auto [first, count] = test::chosen_seeds(60);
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
  auto [first, count] = test::chosen_seeds(30);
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
  auto [first, count] = test::chosen_seeds(30);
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

CAF_TEST(a write that has changed nothing never takes effect later) {
  auto [first, count] = test::chosen_seeds(30);
  for (auto seed = first; seed < first + count; ++seed)
    if (auto violation = scenario{seed, planted_bug::none}.with_pollers().run();
        !violation.empty())
      CAF_ERROR("seed " << seed << ": " << violation);
}

COVEY_FULL_RUN_TEST(the seeds find an unlogged result of one of two copies) {
  std::string violation;
  uint64_t seed = 1;
  for (; seed < 1000 && violation.empty(); ++seed)
    violation
      = scenario{seed, planted_bug::accept_unlogged_copy}.with_pollers().run();
  CAF_MESSAGE("seed " << seed - 1 << ": " << violation);
  CAF_CHECK_NOT_EQUAL(violation.find("was refused"), std::string::npos);
}

COVEY_FULL_RUN_TEST(the seeds find the planted bugs of splits) {
  CAF_CHECK(is_found_in_splits(planted_bug::serve_frozen_range));
  CAF_CHECK(is_found_in_splits(planted_bug::drop_changes_in_split));
  CAF_CHECK(is_found_in_splits(planted_bug::drop_request_ids_in_split));
  CAF_CHECK(is_found_in_splits(planted_bug::overtake_refused_command));
  CAF_CHECK(is_found_in_splits(planted_bug::read_child_first));
}

COVEY_FULL_RUN_TEST(the seeds find planted bugs) {
  CAF_CHECK(is_found(planted_bug::ack_before_flush));
  CAF_CHECK(is_found(planted_bug::serve_before_noop));
  CAF_CHECK(is_found(planted_bug::pages_without_entries));
  CAF_CHECK(is_found(planted_bug::keep_overlay));
  CAF_CHECK(is_found(planted_bug::forget_replies));
  CAF_CHECK(is_found(planted_bug::forget_request_ids));
  CAF_CHECK(is_found(planted_bug::expire_unlogged));
  CAF_CHECK(is_found(planted_bug::forget_failed_cas));
  // Few seeds find these, so each search starts at such a seed.
  CAF_CHECK(is_found(planted_bug::read_without_quorum, 232));
  CAF_CHECK(is_found(planted_bug::read_uncommitted, 432));
  CAF_CHECK(is_found(planted_bug::keep_voter_id, 235));
}

} // namespace cluster_seeds_test
