#include "covey/core/cluster/changes/ring_shares.hpp"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <set>
#include <utility>

namespace covey::core {

namespace {

/// No share is lowered to bring a disk below this fill.
constexpr double roomy_fill = 0.4;
/// New shares must lower the highest fill to this part of what it is.
constexpr double share_gain = 0.9;
constexpr int share_rounds = 8;
/// A member with this part of all its possible slots cannot relieve the others.
constexpr double saturation = 0.95;

/// The members that give slots to each other when a share changes.
using competitors = std::vector<member_index>;

class share_search {
public:
  share_search(const disk_model& model, const cluster_space& space,
               const std::vector<bool>& adjustable)
    : model_(model), adjustable_(adjustable),
      members_(members_after_change(model.view().epoch())) {
    const auto& now = model.view().epoch();
    std::set<uint32_t> seen;
    for (const auto& ks : model.view().keyspaces())
      if (auto bytes = space.bytes_of_group(ks.group);
          bytes != 0 && seen.insert(ks.group).second)
        groups_.emplace_back(replication_after_change(now, ks),
                             space.disk_ratio * static_cast<double>(bytes));
    std::stable_sort(groups_.begin(), groups_.end(), [](auto& x, auto& y) {
      return x.second > y.second;
    });
    for (const auto& x : model.disks())
      in_slots_.push_back(x.in_slots);
  }

  std::vector<uint32_t> run() {
    std::vector<uint32_t> result;
    result.reserve(members_.size());
    for (const auto& m : members_)
      result.push_back(m.ring_share);
    if (groups_.empty())
      return result;
    for (const auto& rivals : divide_members()) {
      auto saved = std::pair{members_, in_slots_};
      if (peak(rivals) > crowded_fill ? lower_peak(rivals) : restore(rivals))
        for (auto m : rivals)
          result[m] = members_[m].ring_share;
      else
        std::tie(members_, in_slots_) = std::move(saved);
    }
    return result;
  }

private:
  /// With as many racks as replicas, each rack has one copy of every slot.
  std::vector<competitors> divide_members() const {
    const auto& spec = groups_.front().first;
    std::map<std::string, std::map<std::string, competitors>> places;
    for (member_index m = 0; m < members_.size(); ++m)
      if (holds_slots(members_[m]) && model_.disks()[m].capacity != 0)
        places[members_[m].data_centre][members_[m].rack].push_back(m);
    std::vector<competitors> result;
    for (const auto& [name, racks] : places) {
      auto here = spec.per_data_centre.find(name);
      auto replicas = here != spec.per_data_centre.end() ? here->second
                      : places.size() == 1               ? spec.total
                                                         : 0;
      for (const auto& [rack, members] : racks) {
        if (racks.size() == replicas || rack == racks.begin()->first)
          result.emplace_back();
        result.back().insert(result.back().end(), members.begin(),
                             members.end());
      }
    }
    return result;
  }

  void place_slots() {
    std::fill(in_slots_.begin(), in_slots_.end(), 0);
    for (const auto& [spec, bytes] : groups_) {
      ring homes{members_, spec};
      for (uint16_t slot = 0; slot < slot_count; ++slot) {
        auto list = homes.at(slot);
        for (uint32_t i = 0; i < list.homes; ++i)
          in_slots_[list[i]] += bytes / slot_count;
      }
    }
  }

  double fill(member_index m) const {
    return model_.fill(m, in_slots_[m] - model_.disks()[m].in_slots);
  }

  /// Among the members whose share may change.
  double peak(const competitors& rivals) const {
    double result = 0;
    for (auto m : rivals)
      if (adjustable_[m])
        result = std::max(result, fill(m));
    return result;
  }

  /// The fill that all members would have if the slots were divided perfectly.
  double even_fill(const competitors& rivals) const {
    double all_slots = 0;
    for (const auto& x : groups_)
      all_slots += x.second;
    double planned = 0;
    double capacity = 0;
    for (auto m : rivals)
      if (in_slots_[m] < saturation * all_slots || fill(m) > crowded_fill) {
        planned += fill(m) * model_.disks()[m].capacity;
        capacity += model_.disks()[m].capacity;
      }
    return std::max(roomy_fill, planned / std::max(capacity, 1.0));
  }

  /// Returns whether a share has changed.
  bool step_towards(double level, const competitors& rivals) {
    auto has_changed = false;
    for (auto m : rivals) {
      if (!adjustable_[m] || in_slots_[m] == 0)
        continue;
      auto surplus = (fill(m) - level) * model_.disks()[m].capacity;
      auto factor = std::clamp(1 - surplus / in_slots_[m], 0.25, 2.0);
      auto& share = members_[m].ring_share;
      auto next = std::clamp(static_cast<uint32_t>(std::lround(share * factor)),
                             min_ring_share, full_ring_share);
      has_changed = std::exchange(share, next) != next || has_changed;
    }
    return has_changed;
  }

  bool lower_peak(const competitors& rivals) {
    auto first_peak = peak(rivals);
    if (even_fill(rivals) > share_gain * first_peak)
      return false;
    auto best = std::pair{members_, in_slots_};
    auto best_peak = first_peak;
    for (int i = 0; i < share_rounds && step_towards(even_fill(rivals), rivals);
         ++i) {
      place_slots();
      // Each further step moves slots, so it must gain something.
      if (peak(rivals) < 0.98 * best_peak) {
        best = {members_, in_slots_};
        best_peak = peak(rivals);
      }
    }
    std::tie(members_, in_slots_) = std::move(best);
    return best_peak <= share_gain * first_peak;
  }

  /// Gives full shares back if all disks have plenty of room with them.
  bool restore(const competitors& rivals) {
    auto was_lowered = false;
    for (auto m : rivals)
      if (adjustable_[m] && members_[m].ring_share != full_ring_share) {
        members_[m].ring_share = full_ring_share;
        was_lowered = true;
      }
    if (was_lowered)
      place_slots();
    return was_lowered && peak(rivals) <= roomy_fill;
  }

  const disk_model& model_;
  const std::vector<bool>& adjustable_;
  /// With the shares that are being tried.
  std::vector<member> members_;
  /// By member: its bytes in slots with those shares.
  std::vector<double> in_slots_;
  /// The replication and the bytes of each group with data, the largest first.
  std::vector<std::pair<replication_spec, double>> groups_;
};

} // namespace

std::vector<uint32_t> shares_by_room(const disk_model& model,
                                     const cluster_space& space,
                                     const std::vector<bool>& adjustable) {
  return share_search{model, space, adjustable}.run();
}

bool may_need_other_shares(const epoch& x, const cluster_space& space) {
  auto bytes = space.disk_ratio * static_cast<double>(space.total_bytes());
  for (member_index m = 0; m < x.members.size(); ++m)
    if (auto disk = space.disk_of(m);
        holds_slots(x.members[m]) && disk.capacity != 0
        && (x.members[m].ring_share != full_ring_share || disk.room == 0
            || bytes > crowded_fill * static_cast<double>(disk.capacity)))
      return !space.group_bytes.empty() && space.is_counted;
  return false;
}

std::vector<uint32_t> balanced_shares(const disk_model& model,
                                      const cluster_space& space) {
  const auto& now = model.view().epoch();
  return shares_by_room(
    model, space,
    std::vector<bool>(now.members.size(),
                      has_feature(now.version, feature::ring_shares)
                        && may_need_other_shares(now, space)));
}

} // namespace covey::core
