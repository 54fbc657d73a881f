// The way of applied rows from the memtable to the table, under every failure.

#define CAF_SUITE consensus.write_out

#include "covey/actors/linearizable/partition_keys.hpp"
#include "covey/actors/linearizable/partition_store.hpp"
#include "covey/actors/linearizable/replica_rows.hpp"
#include "covey/actors/linearizable/table_rows.hpp"
#include "covey/core/usage/partition_ledger.hpp"
#include "covey/tests/core/random_cases.hpp"
#include "covey/tests/storage/memory_engine.hpp"

#include <caf/test/unit_test.hpp>

#include <random>

namespace write_out_test {

using namespace covey;
using row_map = std::map<std::string, std::string>;

namespace {

constexpr core::partition_id partition{1, 0};
constexpr int keys = 40;

/// A row of an element, which the usage ledger counts.
std::string key_of(uint64_t number) {
  return "d0000e" + std::to_string(number);
}

/// One replica that trims its log as early as Raft allows.
class replica {
public:
  explicit replica(uint64_t seed, std::optional<uint64_t> count_pace = {})
    : count_pace_(count_pace), random_(seed) {
    open();
    space_ = store->new_space(partition);
    apply_entry();
    engine->sync();
  }

  /// Loses what is not synced. Returns false if the store fails to load.
  bool open() {
    jobs.forget_all();
    store.reset();
    engine.emplace(disk);
    store.emplace(*engine, core::host_share{},
                  applied_rows_options{3000, 600, 1000, 4, count_pace_});
    for (const auto& x : store->load())
      history_.resize(x.state.applied + 1);
    return !store->failed();
  }

  void apply_entry() {
    auto rows = history_.back();
    std::string effects;
    for (int i = 0; i < 5; ++i) {
      auto key = key_of(random_() % keys);
      std::optional<std::string> value;
      if (random_() % 3 != 0)
        value = rows[key]
          = std::string(random_() % 4 * 9, static_cast<char>(random_()));
      else
        rows.erase(key);
      core::append_effect(effects, key, value);
    }
    uint64_t index = history_.size();
    history_.push_back(rows);
    core::raft::output out;
    out.appended = out.committed = {{index, 1, nullptr, std::move(effects)}};
    if (index > 1)
      out.erased = {{index - 1, index - 1}};
    out.state = {1, 0, {index - 1, 1, {}}, index, std::nullopt};
    store->write(space_, out);
    store->commit();
  }

  /// Applies an entry, or runs or reports one job.
  void step() {
    auto choice = random_() % 4;
    if (choice == 0) {
      apply_entry();
    } else if (choice == 1 && finished_ != 0) {
      jobs.finish(std::exchange(finished_, 0));
    } else {
      store->rows().tick(now_us_ += 50, false);
      store->schedule_upkeep(jobs);
      for (const auto& job : jobs.take()) {
        job.run(*engine->open_session());
        finished_ = job.id;
      }
    }
  }

  /// Whether point reads and a scan show exactly the applied entries.
  bool is_exact() {
    replica_rows rows{space_};
    rows.open(store->session(), store->rows().view());
    row_map read;
    row_map scanned;
    for (int i = 0; i < keys; ++i)
      if (auto value = rows.get(key_of(i)))
        read[key_of(i)] = *value;
    rows.scan("d", "e", [&](std::string_view key, std::string_view value) {
      return scanned.emplace(key, value).second;
    });
    return read == history_.back() && scanned == read;
  }
  /// As release 0.3 finds the replica.
  bool table_is_exact() {
    engine->sync();
    row_map stored;
    for (const auto& [key, value] :
         disk->durable[storage::partition_rows_table])
      stored[key.substr(sizeof(space_))] = value;
    return stored == history_.back() && log().rbegin()->second.front() == 1;
  }
  bool ledger_is_exact() {
    table_rows table{store->session(), space_};
    core::partition_ledger ledger{table};
    uint64_t bytes = 0;
    for (const auto& [key, value] : history_.back())
      bytes += key.size() + value.size();
    return ledger.has_count() && ledger.size(0, false).bytes == bytes;
  }
  storage::memory_disk::table& log() {
    return disk->durable[storage::partition_log_table];
  }
  size_t applied() const {
    return history_.size() - 1;
  }
  /// The applied index in the state on disk.
  size_t stored_applied() {
    core::byte_reader in{log().rbegin()->second};
    in.raw(1 + sizeof(space_));
    core::raft::stored_state state;
    CAF_REQUIRE(core::raft::read_state(in, state));
    return state.applied;
  }
  uint32_t space() const {
    return space_;
  }
  void settle() {
    for (int i = 0; i < 200 && !store->failed(); ++i) {
      jobs.finish(std::exchange(finished_, 0));
      store->rows().tick(0, true);
      store->schedule_upkeep(jobs);
      for (const auto& job : jobs.take()) {
        job.run(store->session());
        finished_ = job.id;
      }
    }
    engine->sync();
  }

  std::shared_ptr<storage::memory_disk> disk
    = std::make_shared<storage::memory_disk>();
  std::optional<storage::memory_engine> engine;
  job_queue jobs;
  std::optional<partition_store> store;

private:
  std::optional<uint64_t> count_pace_;
  std::mt19937_64 random_;
  uint32_t space_ = 0;
  uint64_t now_us_ = 0;
  uint64_t finished_ = 0;
  /// The rows after each entry.
  std::vector<row_map> history_{{}};
};

constexpr int steps = 250;

} // namespace

CAF_TEST(reads are exact at every step and the log ends trimmed) {
  for (uint64_t seed = 1; seed <= covey::test::random_cases(20); ++seed) {
    replica x{seed};
    for (int i = 0; i < steps; ++i) {
      x.step();
      CAF_REQUIRE(x.is_exact());
    }
    x.settle();
    CAF_CHECK(x.table_is_exact());
    // The state and the last entry.
    CAF_CHECK_EQUAL(x.log().size(), 2U);
  }
}

CAF_TEST(a power loss after any step loses nothing that was synced) {
  for (int last = 0; last < steps; ++last) {
    replica x{7};
    for (int i = 0; i <= last; ++i)
      x.step();
    x.engine->sync();
    auto synced = x.stored_applied();
    for (int i = 0; i < 3; ++i)
      x.step();
    CAF_REQUIRE(x.open());
    CAF_REQUIRE_EQUAL(x.applied(), synced);
    CAF_REQUIRE(x.is_exact());
    x.settle();
    CAF_REQUIRE(x.table_is_exact());
    // Only entries from the stored applied index on remain.
    CAF_REQUIRE(x.log().begin()->first
                == partition_key::entry(x.space(), x.applied()));
  }
}

CAF_TEST(the usage ledger follows the table through a power loss at any step) {
  for (int last = 0; last < steps; last += 3) {
    replica x{7, 1'000'000'000};
    for (int i = 0; i <= last; ++i)
      x.step();
    x.engine->sync();
    for (int i = 0; i < 3; ++i)
      x.step();
    CAF_REQUIRE(x.open());
    x.settle();
    CAF_REQUIRE(x.ledger_is_exact());
  }
}

CAF_TEST(a failed commit or a full disk at any step loses nothing) {
  for (int last = 0; last < 2 * steps; ++last) {
    replica x{8};
    for (int i = 0; i <= last / 2; ++i)
      x.step();
    x.engine->sync();
    auto committed = x.stored_applied();
    if (last % 2 == 0)
      x.engine->fail_commits(1);
    else
      x.disk->capacity = 0;
    for (int i = 0; i < 1000 && !x.store->failed(); ++i) {
      x.engine->disk_is_full();
      x.step();
    }
    CAF_REQUIRE(x.store->failed());
    x.engine->sync();
    x.disk->capacity = UINT64_MAX;
    CAF_REQUIRE(x.open());
    CAF_REQUIRE_GREATER_OR_EQUAL(x.applied(), committed);
    CAF_REQUIRE(x.is_exact());
  }
}

CAF_TEST(a write out that finds the disk full waits and reads go on) {
  for (int last = 0; last < steps; last += 5) {
    replica x{14};
    for (int i = 0; i <= last; ++i)
      x.step();
    x.settle();
    for (int i = 0; i < last % 7 + 1; ++i)
      x.apply_entry();
    x.disk->capacity = 1;
    x.engine->disk_is_full();
    x.disk->capacity = 0;
    x.engine->disk_is_full();
    x.settle();
    CAF_REQUIRE(!x.store->failed() && x.is_exact() && !x.table_is_exact());
    x.disk->capacity = UINT64_MAX;
    x.engine->disk_is_full();
    x.settle();
    CAF_CHECK(x.table_is_exact());
    CAF_CHECK_EQUAL(x.log().size(), 2U);
  }
}

CAF_TEST(a missing or damaged entry that is not written out fails the load) {
  for (uint64_t index = 1; index <= 6; ++index)
    for (auto is_missing : {false, true}) {
      replica x{9};
      while (x.applied() < 6)
        x.apply_entry();
      x.store.reset();
      x.engine->sync();
      auto entry = x.log().find(partition_key::entry(x.space(), index));
      if (is_missing)
        x.log().erase(entry);
      else
        entry->second.pop_back();
      CAF_CHECK(!x.open());
    }
}

CAF_TEST(the applied index is stored after a tick and not with each entry) {
  replica x{15};
  x.apply_entry();
  x.engine->sync();
  CAF_CHECK(x.is_exact());
  CAF_CHECK_EQUAL(x.stored_applied(), 1U);
  x.store->rows().tick(0, false);
  x.store->schedule_upkeep(x.jobs);
  x.engine->sync();
  CAF_CHECK_EQUAL(x.stored_applied(), 2U);
}

CAF_TEST(a job of a closed store writes nothing) {
  replica x{10};
  x.store->rows().tick(0, true);
  x.store->schedule_upkeep(x.jobs);
  auto late = x.jobs.take();
  x.store.reset();
  late.at(0).run(*x.engine->open_session());
  x.engine->sync();
  CAF_CHECK(x.disk->durable[storage::partition_rows_table].empty());
}

CAF_TEST(a replica that is removed during a write out leaves nothing) {
  for (int last = 0; last < steps; last += 5) {
    replica x{11};
    for (int i = 0; i <= last; ++i)
      x.step();
    x.store->remove(x.space());
    x.store->commit();
    x.settle();
    CAF_CHECK(x.log().empty());
    CAF_CHECK(x.disk->durable[storage::partition_rows_table].empty());
  }
}

CAF_TEST(a memtable is written out once another host wants its memory back) {
  constexpr uint64_t share = 1 << 20;
  applied_rows_options options;
  options.memtable_bytes = share;
  options.node = std::make_shared<storage::row_memory>(4 * share, 0, 4);
  applied_rows rows{options};
  rows.tick(0, false);
  std::string effects;
  core::append_effect(effects, "key", std::string(2 * share, 'v'));
  rows.apply(1, effects, {});
  rows.commit();
  rows.tick(1, false);
  CAF_CHECK(!rows.awaits_write_out());
  options.node->resize_memtable(0, 3 * share);
  rows.tick(2, false);
  CAF_CHECK(rows.awaits_write_out());
}

CAF_TEST(a space stays marked as garbage until a running write out has ended) {
  applied_rows rows{applied_rows_options{}};
  rows.ledger().reset(1, 0);
  rows.ledger().applied(1, 1);
  // Returns the number of ranges that the step deletes.
  auto run_step = [&rows](bool ends_write_out) {
    rows.tick(0, true);
    auto step = rows.next_step();
    CAF_REQUIRE(step != nullptr);
    auto ranges = std::exchange(step->doomed, {}).size();
    if (ends_write_out)
      step->rows.reset();
    rows.finish(*step);
    return ranges;
  };
  CAF_CHECK_EQUAL(run_step(false), 0U);
  rows.discard(1);
  CAF_CHECK_EQUAL(run_step(false), 2U);
  CAF_CHECK_EQUAL(run_step(true), 0U);
  CAF_CHECK_EQUAL(run_step(true), 1U);
}

CAF_TEST(a node that stops leaves its rows as the last release expects them) {
  replica x{12};
  for (int i = 0; i < steps; ++i)
    x.step();
  x.apply_entry();
  x.store.reset();
  CAF_CHECK(!x.table_is_exact());
  CAF_CHECK(!write_out_partitions(*x.engine, [] {
    return false;
  }));
  CAF_CHECK(write_out_partitions(*x.engine, [] {
    return true;
  }));
  CAF_CHECK(x.table_is_exact());
}

CAF_TEST(a reader that a write out has overtaken caches nothing stale) {
  replica x{13};
  x.settle();
  auto view = x.store->rows().view();
  auto before = std::make_shared<storage::memory_disk>(*x.disk);
  for (int i = 0; i < 20; ++i)
    x.apply_entry();
  x.settle();
  // Its reads have taken place before, but return only now.
  storage::memory_engine earlier{before};
  auto session = earlier.open_session();
  replica_rows slow{x.space()};
  slow.open(*session, view);
  for (int i = keys - 1; i >= 0; --i)
    slow.get(key_of(i));
  CAF_CHECK(x.is_exact());
}

} // namespace write_out_test
