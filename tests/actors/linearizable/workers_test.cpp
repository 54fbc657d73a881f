// What the partition hosts of one node divide and share.

#define CAF_SUITE consensus.workers

#include "covey/actors/linearizable/partition_store.hpp"
#include "covey/actors/node/doubt_state.hpp"
#include "covey/actors/node/partition_signals.hpp"
#include "covey/core/linearizable/frame_routing.hpp"
#include "covey/core/linearizable/replica_budget.hpp"
#include "covey/tests/storage/memory_engine.hpp"

#include <caf/test/unit_test.hpp>

#include <set>

namespace workers_test {

using namespace covey;

namespace {

using worker_set = std::set<uint32_t>;

worker_set receivers(const core::host_frame& frame, uint32_t workers) {
  worker_set result;
  for (const auto& x : core::route_frame(core::encode(frame), workers))
    result.insert(x.worker);
  return result;
}

void run_upkeep(partition_store& store) {
  job_queue jobs;
  store.rows().tick(0, true);
  store.schedule_upkeep(jobs);
  while (jobs.has_jobs())
    for (const auto& job : jobs.take()) {
      job.run(store.session());
      jobs.finish(job.id);
    }
}

/// Stores a replica with one row, and returns its space.
uint32_t add_replica(partition_store& store, const core::partition_id& id) {
  std::string effects;
  core::append_effect(effects, "key", "value");
  core::raft::output out;
  out.appended = out.committed = {{1, 1, nullptr, std::move(effects)}};
  out.state = {1, 0, {}, 1, std::nullopt};
  auto space = store.new_space(id);
  store.write(space, out);
  store.commit();
  run_upkeep(store);
  return space;
}

struct store_fixture {
  std::deque<partition_store> load(uint32_t workers) {
    std::deque<partition_store> result;
    for (uint32_t i = 0; i < workers; ++i)
      result.emplace_back(engine, core::host_share{i, workers}).load();
    return result;
  }
  size_t stored_rows() {
    engine.sync();
    return disk->durable[storage::partition_rows_table].size();
  }

  std::shared_ptr<storage::memory_disk> disk
    = std::make_shared<storage::memory_disk>();
  storage::memory_engine engine{disk};
};

} // namespace

CAF_TEST(items and heartbeats reach exactly the hosts that share partitions with
           the sender) {
  for (uint32_t senders = 1; senders <= 6; ++senders)
    for (uint32_t workers = 1; workers <= 6; ++workers) {
      core::host_frame heartbeat{{5, 7, {senders - 1, senders}}, {}, {}, {}};
      auto frame = heartbeat;
      for (uint32_t i = 0; i < 64; ++i)
        if (frame.header.sender.has({3, i}))
          frame.batches.emplace_back().partition = {3, i};
      size_t batches = 0;
      for (auto& [worker, bytes] :
           core::route_frame(core::encode(frame), workers)) {
        auto part = core::decode_host_frame(bytes).value();
        CAF_CHECK_EQUAL(part.header.sender.workers, senders);
        batches += part.batches.size();
        for (const auto& x : part.batches)
          CAF_CHECK_EQUAL(core::worker_of(x.partition, workers), worker);
      }
      CAF_CHECK_EQUAL(batches, frame.batches.size());
      CAF_CHECK(receivers(heartbeat, workers) == receivers(frame, workers));
    }
}

CAF_TEST(a frame with an impossible share reaches no host) {
  for (auto share : {core::host_share{0, 0}, {2, 2}, {0, 65}})
    CAF_CHECK(receivers({{1, 1, share}, {}, {}, {}}, 2).empty());
  CAF_CHECK(core::route_frame("short", 1).empty());
}

CAF_TEST(the snapshot rate has a small reserve and then holds) {
  core::replica_budget budget;
  uint64_t sent = 0;
  for (uint64_t now_us = 60'000'000; now_us <= 70'000'000; now_us += 50'000)
    for (; budget.may_send_snapshot_page(now_us); sent += 1000)
      budget.note_snapshot_page(1000, 100'000, now_us);
  CAF_CHECK_EQUAL(sent, 1'016'000U);
}

CAF_TEST(a host retains less while another host uses the limit) {
  constexpr uint64_t limit = 8 << 20;
  core::replica_budget budget;
  core::log_retention first{budget, limit};
  first.report(limit);
  CAF_CHECK(!first.adjust());
  {
    core::log_retention second{budget, limit};
    second.report(1);
    CAF_CHECK(first.adjust());
    CAF_CHECK_LESS(first.per_replica(), limit);
  }
  first.report(100);
  CAF_CHECK_EQUAL(budget.retained_bytes.load(), 100U);
}

CAF_TEST(a permit to vote ends with a new doubt or voter ID) {
  voting_permit permit;
  doubt_state doubt;
  CAF_CHECK(!permit.allows(0, doubt));
  permit.grant(0, 0);
  CAF_CHECK(permit.allows(0, doubt));
  doubt.raise(std::nullopt, 1);
  CAF_CHECK(!permit.allows(0, doubt));
  permit.grant(9, 1);
  CAF_CHECK(!permit.allows(0, doubt));
  CAF_CHECK(permit.allows(9, doubt));
  permit.revoke();
  CAF_CHECK(!permit.allows(9, doubt));
}

CAF_TEST(a node is configured only when all hosts are for the same epoch) {
  partition_signals signals;
  CAF_CHECK(!signals.note_configured(0, 2, 5));
  CAF_CHECK(!signals.note_configured(1, 2, 6));
  CAF_CHECK(signals.note_configured(0, 2, 6));
}

CAF_TEST_FIXTURE_SCOPE(store_tests, store_fixture)

CAF_TEST(no space is used twice when the number of workers changes) {
  std::set<uint32_t> spaces;
  uint64_t instance = 0;
  for (uint32_t workers : {3, 2, 1, 4}) {
    auto stores = load(workers);
    ++instance;
    for (uint32_t i = 0; i < 7; ++i) {
      auto& store = stores[core::worker_of({instance, i}, workers)];
      CAF_CHECK(spaces.insert(add_replica(store, {instance, i})).second);
    }
  }
  CAF_CHECK_EQUAL(partition_store{engine}.load().size(), 28U);
}

CAF_TEST(only the worker of a partition deletes its discarded rows) {
  core::partition_id id{1, 1};
  auto before = load(1);
  before[0].remove(add_replica(before[0], id));
  before[0].commit();
  auto stores = load(3);
  for (auto& store : stores) {
    CAF_CHECK_EQUAL(stored_rows(), 1U);
    run_upkeep(store);
  }
  CAF_CHECK_EQUAL(stored_rows(), 0U);
}

CAF_TEST(the first worker deletes discarded rows that name no partition) {
  std::string space{"\0\0\0\5", 4};
  auto session = engine.open_session();
  session->begin();
  session->put(storage::partition_log_table, "g" + space, "");
  session->put(storage::partition_rows_table, space + "key", "value");
  session->commit();
  run_upkeep(load(3)[0]);
  CAF_CHECK_EQUAL(stored_rows(), 0U);
}

CAF_TEST_FIXTURE_SCOPE_END()

} // namespace workers_test
