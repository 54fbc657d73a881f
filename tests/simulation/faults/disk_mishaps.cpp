#include "covey/tests/simulation/faults/disk_mishaps.hpp"

#include <algorithm>
#include <utility>

namespace covey::simulation {

disk_mishaps::disk_mishaps(sim_net& net, sim_cluster& cluster,
                           member_operator& members, const feature_set& drawn)
  : net_(net), cluster_(cluster), members_(members) {
  for (auto x : {feature::clean_copy, feature::live_copy, feature::lost_disk})
    if (drawn.count(x) > 0)
      kinds_.push_back(x);
}

void disk_mishaps::take_copies() {
  for (auto kind : kinds_) {
    if (kind == feature::lost_disk)
      continue;
    net_.run_for(std::chrono::milliseconds{300});
    auto n = static_cast<host>(net_.random()() % cluster_.size());
    if (kind == feature::clean_copy) {
      cluster_.stop(n);
      for (; cluster_.is_up(n); cluster_.bury())
        net_.run_for(std::chrono::milliseconds{50});
    }
    saved_.push_back({kind, n, cluster_.member(n).id, cluster_.copy_disk(n)});
    if (cluster_.is_up(n))
      cluster_.crash(n);
    cluster_.start(n);
  }
}

void disk_mishaps::begin_period(std::chrono::milliseconds duration) {
  ++periods_;
  in_effect_.reset();
  restored_.reset();
  due_ = net_.now() + duration * (10 + net_.random()() % 60) / 100;
}

void disk_mishaps::act() {
  if (kinds_.empty() || in_effect_ || net_.now() < due_)
    return;
  auto kind = kinds_[(periods_ - 1) % kinds_.size()];
  if (kind == feature::lost_disk ? members_.lose() : restore(kind))
    in_effect_ = kind;
}

bool disk_mishaps::restore(feature kind) {
  const auto& saved
    = *std::find_if(saved_.begin(), saved_.end(), [kind](const auto& x) {
        return x.kind == kind;
      });
  if (cluster_.fate_of(saved.node) != sim_cluster::fate::stays
      || cluster_.member(saved.node).id != saved.member)
    return false;
  cluster_.restore(saved.node, saved.copy, net_.chance(50));
  restored_ = restored_disk{saved.node, net_.now(), std::nullopt};
  return true;
}

void disk_mishaps::replace_outdated_copy() {
  constexpr std::chrono::seconds check_interval{20};
  if (!restored_ || net_.now() < restored_->next_check)
    return;
  restored_->next_check = net_.now() + check_interval;
  auto restored = restored_->node;
  uint64_t refusals = 0;
  for (host n = 0; n < cluster_.size(); ++n)
    if (n != restored && cluster_.is_up(n))
      refusals += cluster_.context(n).worker.total(&node_counters::outdated);
  auto before = std::exchange(restored_->refusals, refusals);
  if (before && refusals > *before && cluster_.is_up(restored)
      && cluster_.context(restored).disk.doubt.is_raised()) {
    cluster_.lose(restored, false);
    restored_.reset();
  }
}

} // namespace covey::simulation
