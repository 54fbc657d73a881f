#include "covey/actors/cluster/version_tracker.hpp"

#include "covey/actors/node/member_features.hpp"
#include "covey/core/cluster/changes/default_replication.hpp"
#include "covey/core/cluster/ring/releases.hpp"

#include <utility>

namespace covey {

namespace {

/// A founder that has lost its disk takes the cluster for a new one, until a
/// member remembers the lost disk. Returns the lower version that the members
/// have, unless an epoch has confirmed this node's.
std::optional<uint32_t> corrected_version(const core::epoch& newest,
                                          const node_context& node) {
  const uint32_t own = node.cluster.version.current;
  if (own <= newest.version || node.disk.doubt.times_raised() == 0)
    return std::nullopt;
  auto common
    = std::max(newest.version,
               core::lowest_offer(newest, member_versions_of(newest, node)));
  return common < own ? std::optional{common} : std::nullopt;
}

} // namespace

void version_tracker::update(const core::epoch& newest) {
  auto& shared = cx_.node->cluster.version;
  if (newest.version > shared.current) {
    shared.current = newest.version;
    cx_.node->log->info("epoch-keeper: the cluster version is now {}",
                        core::release_of(newest.version));
  }
  if (shared.current != 0)
    shared.offer = 0;
  if (shared.offer != 0) {
    auto initial
      = core::initial_version(newest, member_versions_of(newest, *cx_.node));
    if (initial && store(*initial)) {
      shared.current = *initial;
      shared.offer = 0;
    }
  } else if (auto lower = corrected_version(newest, *cx_.node)) {
    if (store(*lower)) {
      shared.current = *lower;
      cx_.node->log->warn("epoch-keeper: only this node's data directory is "
                          "new, and the cluster version is {}",
                          core::release_of(*lower));
    }
  } else if (stored_ < shared.current) {
    store(shared.current);
  }
}

core::epoch version_tracker::with_version(core::epoch newest) const {
  const uint32_t own = cx_.node->cluster.version.current;
  // This node may have got its version under another list of members.
  if (own <= newest.version
      || own
           > core::lowest_offer(newest, member_versions_of(newest, *cx_.node)))
    return newest;
  // The first epoch cannot have these marks: it must equal that of 0.6.0.
  if (std::exchange(newest.version, own) == 0)
    core::mark_default_replications(newest, cx_.node->default_replications);
  return newest;
}

bool version_tracker::needs_epoch(const core::epoch& newest) const {
  auto is_removed = [](const core::member& m) {
    return m.state == core::member_state::removed;
  };
  return newest.version == 0
         && std::any_of(newest.members.begin(), newest.members.end(),
                        is_removed)
         && with_version(newest).version != 0;
}

bool version_tracker::store(uint32_t version) {
  constexpr uint64_t retry_ms = 10'000;
  if (cx_.now_ms() < next_attempt_ms_)
    return false;
  const auto& hook = cx_.node->hooks.store_version;
  if (hook && !hook(version)) {
    next_attempt_ms_ = cx_.now_ms() + retry_ms;
    return false;
  }
  stored_ = version;
  return true;
}

} // namespace covey
