// What every actor of a node shares: its identity, its clock, and what they let
// each other know without a message.

#pragma once

#include "covey/actors/node/logger.hpp"
#include "covey/actors/node/node_hooks.hpp"
#include "covey/actors/node/node_identity.hpp"
#include "covey/actors/node/process_time.hpp"
#include "covey/actors/node/shared_node_state.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/messages/message_clock.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace covey {

/// Each worker has one context, which lasts as long as the process. Immutable
/// but for the atomics and the newest view, which actors take when they start
/// and then by message. The contexts of a node differ only in `worker`.
struct node_context : node_identity {
private:
  std::shared_ptr<shared_node_state> shared_;
  core::member me_;

public:
  /// There is room for them: members are added while the node runs.
  static constexpr size_t max_members = core::max_members;

  /// Microseconds since 1970, for deadlines and durations: the machine's clock
  /// at the start, counted on monotonically. Injected, as the next is. On an
  /// event loop both stand still while a message is handled (`message_clock`).
  std::function<uint64_t()> wall_us;
  /// The machine's clock, which may be wrong, and may be set. Empty: the same.
  std::function<uint64_t()> machine_us;
  /// What this process has used so far. Empty: not known.
  std::function<process_time()> process;
  std::shared_ptr<spdlog::logger> log;
  node_hooks hooks;
  cluster_signals& cluster = shared_->cluster;
  disk_signals& disk = shared_->disk;
  worker_state& worker;
  node_statistics& statistics = shared_->statistics;

  /// The context of worker 0.
  node_context(std::shared_ptr<const core::cluster_view> first,
               core::member_index me, uint32_t shard_count,
               uint32_t workers = 1)
    : shared_(std::make_shared<shared_node_state>(shard_count, workers)),
      me_(first->at(me)), worker(shared_->workers.front()) {
    self = me;
    shards = shard_count;
    first_epoch = first->id().number;
    COVEY_CHECK(first->members() <= max_members);
    cluster.callers.adopt({first, &first->epoch().access});
    cluster.callers.peers = static_cast<uint32_t>(first->members() - 1);
    cluster.newest_view = first.get();
    shared_->newest_view = std::move(first);
  }
  /// The context of another worker. `x` must be complete by now.
  node_context(const node_context& x, uint32_t index)
    : node_identity(x), shared_(x.shared_), me_(x.me_), wall_us(x.wall_us),
      machine_us(x.machine_us), process(x.process), log(x.log), hooks(x.hooks),
      worker(shared_->workers.at(index)) {
    worker.answers = core::next_share(x.worker.answers);
    worker.answers_under_way = core::next_share(x.worker.answers_under_way);
    worker.links_under_way = core::next_share(x.worker.links_under_way);
  }

  /// As of the first view; a name, an id and a data centre never change.
  const core::member& me() const {
    return me_;
  }
  request_accounts& accounts() const {
    return shared_->accounts;
  }
  /// This worker's part of `accounts`.
  request_meter& meter() const {
    return accounts().of_worker(worker.index);
  }
  /// `wall_us` at this moment, for a handler that measures its own work.
  uint64_t exact_us() const {
    message_clock::expire();
    return wall_us();
  }
  /// By how much the machine's clock is ahead of `wall_us`.
  int64_t machine_ahead_us() const {
    return machine_us ? static_cast<int64_t>(machine_us() - wall_us()) : 0;
  }
  /// The date, for stamps and whatever else is compared across machines or kept
  /// over restarts, microseconds since 1970.
  uint64_t date_us() const {
    auto ours = machine_ahead_us();
    return wall_us() + static_cast<uint64_t>(cluster.clocks.time(ours));
  }
  /// What expires before this has expired.
  uint64_t expired_us() const {
    auto ours = machine_ahead_us();
    return wall_us() + static_cast<uint64_t>(cluster.clocks.earliest(ours));
  }
  /// Of any thread. On the data path, actors use the view that they hold.
  std::shared_ptr<const core::cluster_view> newest_view() const {
    return std::atomic_load(&shared_->newest_view);
  }
  /// Called by one thread at a time, with views of ever later epochs.
  void
  replace_view(const std::shared_ptr<const core::cluster_view>& next) const {
    for (auto m : next->renewed()) {
      cluster.peers[m].forget();
      disk.doubt.forget_witness(m);
      disk.hints[m].rows = disk.hints[m].bytes = disk.hints[m].since_ms = 0;
      statistics.peers[m].forget();
    }
    cluster.callers.adopt({next, &next->epoch().access});
    cluster.callers.peers = static_cast<uint32_t>(next->members() - 1);
    std::atomic_store(&shared_->newest_view, next);
    cluster.newest_view = next.get();
  }
  /// Nothing if `id` is of no member.
  std::optional<core::member_index> member_of(const core::uuid& id) const {
    return newest_view()->member_of(id);
  }
};

using node_context_ptr = std::shared_ptr<const node_context>;

} // namespace covey
