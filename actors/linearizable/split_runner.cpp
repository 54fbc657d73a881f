#include "covey/actors/linearizable/split_runner.hpp"

#include "covey/actors/node/keyspace_scope.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/linearizable/host_share.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

constexpr uint64_t split_op_timeout_ms = 5000;
/// An operation's host answers long before this, unless it has restarted.
constexpr uint64_t split_op_lost_ms = 3 * split_op_timeout_ms;

constexpr uint64_t pause_after_cancel_ms = 600'000;

/// Members measure their utilisation over ten seconds, and then gossip it. The
/// balancer's next moves also come within this time.
constexpr uint64_t loads_settle_ms = 25'000;

/// Nodes take turns, so that they do not preempt each other's proposals.
constexpr uint64_t retirement_delay_ms = 3000;
constexpr uint64_t retirement_turn_ms = 200;

/// The source and era of a split or merge that is not decided yet.
std::optional<std::pair<uint32_t, uint64_t>>
undecided_change(const core::partition_layout& x) {
  if (x.pending)
    return std::pair{x.pending->source, x.pending->target.era};
  if (x.merge && !x.merge->retired)
    return std::pair{x.merge->source, x.merge->era};
  return std::nullopt;
}

auto identity_of_range(const core::keyspace& ks, uint32_t partition) {
  return std::tuple{ks.instance, partition,
                    core::range_of_partition(ks, partition).end};
}

bool has_automatic_splits(const core::cluster_view& view) {
  const auto& all = view.keyspaces();
  return std::any_of(all.begin(), all.end(), [](const auto& ks) {
    return ks.layout.limits.is_automatic;
  });
}

bool may_need_split(const core::split_report& x) {
  return x.advice || x.load.advice || x.load.hot_key || x.stale_load.advice
         || x.stale_load.hot_key;
}

/// A peer reports only its busiest worker.
core::worker_loads loads_around(uint32_t worker, const core::cluster_view& view,
                                const node_context& node) {
  const auto& workers = node.statistics.worker_permille;
  auto count = node.worker.count();
  uint32_t busiest = 0;
  for (uint32_t i = 0; i < count; ++i)
    busiest = std::max(busiest, workers.at(i).load());
  // If the node is busier than each worker, its processors limit all of them.
  auto whole = node.cluster.peers[node.self].told.get().busy_permille;
  auto permille_of = [&](uint32_t i) {
    return whole > busiest ? whole : workers.at(i).load();
  };
  uint32_t least = 1000;
  for (uint32_t i = 0; i < count; ++i)
    if (i != worker)
      least = std::min(least, permille_of(i));
  for (core::member_index m = 0; m < view.members(); ++m) {
    const auto& peer = node.cluster.peers[m];
    if (auto told = peer.told.get();
        m != node.self && peer.up && told.known && core::holds_slots(view.at(m))
        && view.at(m).data_centre == view.at(node.self).data_centre)
      least = std::min(least, told.busy_permille);
  }
  return {count, permille_of(worker) / 1000.0, least / 1000.0};
}

} // namespace

std::vector<uint64_t>
split_runner::disk_room(const core::cluster_view& view) const {
  std::vector<uint64_t> result(view.members());
  for (core::member_index m = 0; m < view.members(); ++m) {
    const auto& peer = node_->cluster.peers[m];
    // The last report of a member that is away can be hours old.
    result[m] = m == node_->self ? node_->disk.room.load()
                : peer.up        ? peer.told.get().disk_room
                                 : UINT64_MAX;
  }
  return result;
}

uint64_t split_runner::size_of(const core::keyspace& ks,
                               const replica_report& leader) const {
  if (leader.splits.measured_bytes != 0)
    return leader.splits.measured_bytes;
  auto counted = node_->cluster.meters.of(leader.keyspace).local.lock();
  for (const auto& x : counted->partitions)
    if (x.id == leader.partition && counted->layout == core::layout_version(ks))
      return x.bytes;
  return 0;
}

core::split_decision split_runner::judge(const core::cluster_view& view,
                                         const core::keyspace& ks,
                                         const replica_report& leader) const {
  if (!may_need_split(leader.splits))
    return {};
  auto worker
    = core::worker_of({ks.instance, leader.partition}, node_->worker.count());
  auto loads = loads_around(worker, view, *node_);
  loads.are_current = settled_ms_ == 0 && epoch_ == view.id();
  return core::automatic_split(view.epoch(), ks, leader.partition,
                               leader.splits, loads);
}

std::string split_runner::why_split_waits(const core::cluster_view& view,
                                          const core::keyspace& ks,
                                          const replica_report& leader) const {
  if (!view.epoch().changes.empty())
    return "a membership or replication change is in progress";
  auto shortage
    = core::shortage_for_split(view, ks, size_of(ks, leader), disk_room(view));
  return shortage ? shortage->reason : std::string{};
}

void split_runner::update_obstacles(const core::cluster_view& view) {
  split_obstacle_map next;
  auto replicas = pauses_.empty() && !has_automatic_splits(view)
                    ? std::vector<replica_report>{}
                    : node_->cluster.partition_hosts.replicas();
  auto shown = node_->cluster.partition_hosts.split_obstacles.lock();
  for (const auto& x : replicas) {
    const auto* ks = view.find_keyspace(x.keyspace);
    if (ks == nullptr || x.leader != node_->self
        || (pauses_.empty() && !may_need_split(x.splits)))
      continue;
    std::pair key{x.keyspace, x.partition};
    auto paused = pauses_.find(identity_of_range(*ks, x.partition));
    if (paused != pauses_.end()) {
      next[key] = paused->second.reason;
      continue;
    }
    auto decision = judge(view, *ks, x);
    if (!decision.obstacle.empty())
      next[key] = std::move(decision.obstacle);
    auto why = decision.split ? why_split_waits(view, *ks, x) : std::string{};
    if (why.empty())
      continue;
    next[key] = "the split waits, because " + why;
    if (shown->count(key) == 0)
      node_->log->warn("partition-host: the split of partition {} of keyspace "
                       "{} waits, because {}",
                       x.partition, ks->name, why);
  }
  *shown = std::move(next);
}

void split_runner::check_space(uint64_t era, running_split& split) {
  auto view = node_->newest_view();
  const auto* ks = view->find_keyspace(split.keyspace);
  if (split.op_id != 0 || split.driver.decision() || ks == nullptr
      || undecided_change(ks->layout) != std::pair{split.source, era})
    return;
  split.copy.copied_bytes = split.driver.copied_bytes();
  split.copy.room_now = disk_room(*view);
  if (auto shortage = core::shortage_at_target(*view, *ks, split.copy)) {
    split.driver.on_shortage(std::move(*shortage));
    note_decision(split);
  }
}

void split_runner::note_decision(const running_split& split) {
  using outcome = core::end_split::outcome;
  const auto& decision = split.driver.decision();
  if (!decision || decision->what == outcome::publish)
    return;
  node_->log->warn(
    "partition-host: the copy for the split or merge in keyspace {} "
    "has failed, because {}",
    decision->name, split.driver.reason());
  auto view = node_->newest_view();
  const auto* ks = view->find_keyspace(split.keyspace);
  if (ks == nullptr
      || (decision->what != outcome::cancel && !split.is_last_attempt))
    return;
  pauses_[identity_of_range(*ks, split.source)].reason
    = (ks->layout.merge ? "the merge" : "the split")
      + (" was cancelled, because " + split.driver.reason());
  // A command that waits for the split must find the reason at once.
  update_obstacles(*view);
}

void split_runner::update_retirements(const core::cluster_view& view,
                                      uint64_t now_ms) {
  auto known = std::exchange(retirements_, {});
  due_retirement_.reset();
  for (const auto& ks : view.keyspaces()) {
    const auto& merge = ks.layout.merge;
    if (!merge || !merge->retired || !core::votes(view.at(node_->self)))
      continue;
    auto due_ms
      = known
          .try_emplace(merge->era, now_ms + retirement_delay_ms
                                     + node_->self * retirement_turn_ms)
          .first->second;
    retirements_.emplace(merge->era, due_ms);
    if (now_ms >= due_ms)
      due_retirement_ = {ks.name, merge->era, core::end_split::outcome::retire};
  }
}

void split_runner::update(const core::cluster_view& view, uint64_t now_ms) {
  if (std::exchange(epoch_, view.id()) != view.id())
    settled_ms_ = now_ms + loads_settle_ms;
  else if (now_ms >= settled_ms_)
    settled_ms_ = 0;
  update_retirements(view, now_ms);
  for (auto i = pauses_.begin(); i != pauses_.end();)
    i = i->second.until_ms <= now_ms ? pauses_.erase(i) : std::next(i);
  auto known = std::exchange(splits_, {});
  for (const auto& ks : view.keyspaces()) {
    auto pending = undecided_change(ks.layout);
    if (!pending)
      continue;
    auto& paused = pauses_[identity_of_range(ks, pending->first)];
    paused.until_ms = now_ms + pause_after_cancel_ms;
    auto replicas = node_->cluster.partitions();
    auto source
      = std::find_if(replicas->begin(), replicas->end(), [&](const auto& x) {
          return x.keyspace == ks.id && x.partition == pending->first
                 && x.leader == node_->self;
        });
    if (source == replicas->end())
      continue;
    if (auto running = known.extract(pending->second)) {
      splits_.insert(std::move(running));
    } else {
      paused.reason.clear();
      splits_.emplace(pending->second,
                      running_split{core::split_driver{ks},
                                    ks.id,
                                    ks.instance,
                                    pending->first,
                                    {0, 0, disk_room(view), {}}});
    }
    auto& split = splits_.at(pending->second);
    const auto& attempt = ks.layout.pending;
    split.is_copying
      = attempt && !source->splits.awaits_pins && !source->splits.awaits_locks;
    split.is_last_attempt
      = !attempt || attempt->restarts >= core::max_split_restarts;
    split.copy.expected_bytes = attempt ? size_of(ks, *source) : 0;
  }
  update_obstacles(view);
}

std::vector<std::pair<uint32_t, client_op>>
split_runner::take_ops(uint64_t now_ms) {
  std::vector<std::pair<uint32_t, client_op>> result;
  for (auto& [era, split] : splits_) {
    if (split.op_id != 0 && now_ms >= split.lost_at_ms) {
      split.op_id = 0;
      split.driver.on_failure(false, now_ms);
    }
    check_space(era, split);
    auto request = split.driver.next_request(now_ms);
    if (!request)
      continue;
    partition_operation body{std::move(request->operation), 0, false,
                             request->partition};
    auto op = keyspace_scope{split.keyspace, {}}.at_leader({}, std::move(body),
                                                           request->writes);
    op.id = split.op_id = ++last_op_id_;
    op.deadline_us = node_->wall_us() + split_op_timeout_ms * 1000;
    split.lost_at_ms = now_ms + split_op_lost_ms;
    result.emplace_back(core::worker_of({split.instance, request->partition},
                                        node_->worker.count()),
                        std::move(op));
  }
  return result;
}

void split_runner::finish_op(running_split& split, const client_answer& x,
                             uint64_t now_ms) {
  auto& driver = split.driver;
  auto set = uint64_t{node_->cluster.moves.set_mb_per_s} << 20;
  split.op_id = 0;
  if (x.code == errc::none)
    driver.on_result(x.reply.view(), now_ms,
                     set != 0 ? set : bytes_per_s_.get());
  else
    driver.on_failure(x.code == errc::disk_full, now_ms);
  note_decision(split);
}

void split_runner::on_answer(const client_answer& x, uint64_t now_ms) {
  for (auto& [era, split] : splits_)
    if (split.op_id == x.id)
      finish_op(split, x, now_ms);
}

std::optional<core::epoch_change> split_runner::due_change() const {
  for (const auto& [era, split] : splits_)
    if (const auto& decision = split.driver.decision())
      return *decision;
  return due_retirement_;
}

std::optional<core::epoch_change>
split_runner::advised_split(const core::cluster_view& view) const {
  auto is_copying = [](const auto& x) {
    return x.second.is_copying;
  };
  if (std::any_of(splits_.begin(), splits_.end(), is_copying)
      || !has_automatic_splits(view))
    return std::nullopt;
  auto replicas = node_->cluster.partition_hosts.replicas();
  // The costliest partition gets the free worker.
  std::stable_sort(replicas.begin(), replicas.end(),
                   [](const auto& x, const auto& y) {
                     return x.splits.load.cost_us > y.splits.load.cost_us;
                   });
  for (const auto& x : replicas) {
    const auto* ks = may_need_split(x.splits) || x.splits.advises_merge
                       ? view.find_keyspace(x.keyspace)
                       : nullptr;
    if (ks == nullptr
        || pauses_.count(identity_of_range(*ks, x.partition)) != 0)
      continue;
    if (auto split = judge(view, *ks, x).split;
        split && why_split_waits(view, *ks, x).empty())
      return std::move(*split);
    if (auto merge = x.splits.advises_merge
                       ? core::automatic_merge(view.epoch(), *ks, x.partition)
                       : std::nullopt)
      return std::move(*merge);
  }
  return std::nullopt;
}

} // namespace covey
