// Transactions, scans and snapshots on a `partition_cluster`, while its
// partitions split and merge.

#pragma once

#include "covey/tests/actors/linearizable/cluster_faults.hpp"
#include "covey/tests/actors/linearizable/feed_client.hpp"
#include "covey/tests/actors/linearizable/range_clients.hpp"

namespace covey::test {

inline core::partition_layout layout_with_transactions(bool is_ordered) {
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

class spanning_workload {
public:
  /// The references outlive this object.
  spanning_workload(partition_cluster& cluster, cluster_faults& faults)
    : history(cluster.now_ms), clients(cluster, history),
      scans(cluster, history, clients), feed(cluster, history, clients),
      cluster_(cluster), faults_(faults) {}

  const core::partition_layout& layout() const {
    return clients.keyspace().layout;
  }
  void step() {
    scans.release_snapshot();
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
      return faults_.is_settled() && !scans.has_snapshot()
             && clients.in_flight() == 0;
    });
  }

  /// Splits beside `key`. Returns false if that is not possible now.
  bool begin_split(const std::string& key) {
    core::begin_split x{"default"};
    if (layout().is_ordered)
      x.after_key = key;
    else
      x.slot = core::slot_of(key, true) + cluster_.random() % 2;
    return cluster_.decide(x);
  }

  bool split_twice() {
    do
      begin_split(clients.any_key());
    while (settle() && layout().added.size() < 2);
    return layout().added.size() == 2;
  }

  /// A split or merge begins with this chance, unless one is in progress.
  void change_ranges(uint64_t change_percent) {
    const auto& now = layout();
    if (now.pending || now.merge) {
      auto era = now.pending ? now.pending->target.era : 0;
      if (cluster_.chance(2))
        cluster_.decide(
          core::end_split{"default", now.merge ? now.merge->era : era});
    } else if (cluster_.chance(change_percent)) {
      if (now.added.size() < 2 + cluster_.random() % 2)
        begin_split(clients.any_key());
      else
        cluster_.decide(core::begin_merge{
          "default", now.added[cluster_.random() % now.added.size()].id});
    }
  }

  void begin_request() {
    auto draw = cluster_.random() % 100;
    auto count = cluster_.chance(25) ? 1 : 2 + cluster_.random() % 3;
    if (draw < 55)
      clients.begin_commands(count, cluster_.chance(65));
    else if (draw < 80)
      clients.begin_native(count, cluster_.chance(60));
    else if (draw < 98)
      scans.begin_scan();
    else
      scans.begin_snapshot();
  }

  /// The faults must have ended. Checks the history, and deletes all keys.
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
    const auto& last = history.at(clients.read_all());
    if (!run_until([&last] {
          return last.ended != 0;
        }))
      return {{}, "a read fails after the faults have ended"};
    if (clients.keyspace().feed.is_on())
      feed.check(last.reads);
    if (auto anomaly = history.check(last.reads); !anomaly.empty())
      return {anomaly};
    return {{}, remove_all_keys() ? "" : "a lock is left"};
  }

  append_history history;
  append_clients clients;
  range_clients scans;
  feed_client feed;

private:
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
    auto keys = clients.all_keys();
    core::transaction body;
    for (const auto& key : keys)
      body.steps.push_back({core::key_step::kind::remove, key});
    auto has_succeeded = std::make_shared<bool>();
    clients.any_gateway()->transact(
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

  partition_cluster& cluster_;
  cluster_faults& faults_;
};

} // namespace covey::test
