#include "covey/actors/admin/erasure_driver.hpp"

namespace covey {

void erasure_driver::prepare(const node_context& node, uint64_t now_ms) {
  auto is_periodic = wanted_ <= begun_;
  ++begun_;
  phase_ = phase::preparing;
  began_ms_ = now_ms;
  // The time tells this round from one of an earlier admin actor.
  *node.cluster.partition_hosts.erasure.lock() = {now_ms + 1, is_periodic};
  node.log->info("admin: erasing deleted data from this node's files");
}

void erasure_driver::read_progress(const node_context& node) {
  auto known = std::exchange(progress_, engine_->progress()).set_aside;
  for (const auto& path : progress_.set_aside)
    if (std::find(known.begin(), known.end(), path) == known.end())
      node.log->warn("admin: the old data directory {} may hold writes that no "
                     "other replica has; check your data, and then delete it",
                     path);
}

void erasure_driver::erase_if_prepared(const node_context& node,
                                       uint64_t now_ms) {
  // The sweepers remove the values of emptied leaderless keyspaces.
  const auto& adopted = node.cluster.moves.adopted;
  if (*std::min_element(adopted.begin(), adopted.end())
        < node.newest_view()->id().number
      || node.disk.emptying_shards != 0)
    return;
  auto round = node.cluster.partition_hosts.erasure.lock();
  if (round->prepared.size() < node.worker.count())
    return;
  is_incomplete_ = std::exchange(*round, {}).is_incomplete;
  phase_ = phase::erasing;
  if (engine_ == nullptr)
    return;
  engine_->begin(!is_incomplete_, (now_ms - began_ms_) / 1000);
}

void erasure_driver::tick(const node_context& node, uint64_t now_ms) {
  constexpr uint64_t idle_check_ms = 1000;
  if (phase_ == phase::idle && wanted_ <= begun_ && now_ms < next_check_ms_)
    return;
  next_check_ms_ = now_ms + idle_check_ms;
  if (engine_ != nullptr)
    read_progress(node);
  if (progress_.is_running)
    return;
  if (phase_ == phase::erasing) {
    phase_ = phase::idle;
    ended_ = begun_;
    if (auto why = status().obstacle(); why.empty())
      node.log->info("admin: the erasure has ended after {} s",
                     (now_ms - began_ms_) / 1000);
    else
      node.log->warn("admin: this node has kept deleted data, because {}", why);
  } else if (wanted_ > begun_ || (phase_ == phase::idle && progress_.is_due)) {
    // A request does not wait for a preparation that may be stuck.
    prepare(node, now_ms);
  } else if (phase_ == phase::preparing) {
    erase_if_prepared(node, now_ms);
  }
}

wire::ErasureStatus erasure_driver::status() const {
  wire::ErasureStatus result;
  result.set_wanted(wanted_);
  result.set_ended(ended_);
  result.set_preparing(phase_ == phase::preparing);
  result.set_done_bytes(progress_.done_bytes);
  result.set_total_bytes(progress_.total_bytes);
  result.set_obstacle(progress_.obstacle);
  if (progress_.obstacle.empty() && is_incomplete_ && phase_ == phase::idle)
    result.set_obstacle(
      "a backup has pinned a partition, or a partition has no "
      "leader or cannot be read; check 'covey status'");
  for (const auto& path : progress_.set_aside)
    result.add_set_aside(path);
  return result;
}

} // namespace covey
