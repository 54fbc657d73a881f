#include "covey/tests/simulation/faults/disk_mishaps.hpp"

#include <algorithm>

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
  return true;
}

} // namespace covey::simulation
