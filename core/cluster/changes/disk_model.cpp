#include "covey/core/cluster/changes/disk_model.hpp"

#include "covey/core/cluster/changes/partition_placement.hpp"

#include <algorithm>
#include <cmath>

namespace covey::core {

namespace {

constexpr double bytes_per_planned_mb = 1 << 20;

std::vector<member_index> homes_of_slot(const ring& homes, uint16_t slot) {
  auto list = homes.at(slot);
  return {list.first, list.first + list.homes};
}

bool is_splitting_or_merging(const keyspace& ks, uint32_t id) {
  const auto& split = ks.layout.pending;
  const auto& merge = ks.layout.merge;
  return (split && (split->source == id || split->target.id == id))
         || (merge && (merge->source == id || merge->target == id));
}

/// Of two in the middle, the lower one. `xs` is not empty.
double lower_median(std::vector<double> xs) {
  auto middle = xs.begin() + static_cast<ptrdiff_t>((xs.size() - 1) / 2);
  std::nth_element(xs.begin(), middle, xs.end());
  return *middle;
}

} // namespace

bool disk_model::partition::is_planned_on(member_index m) const {
  return std::count(holders.begin(), holders.end(), m) != 0;
}

bool disk_model::partition::is_present_on(member_index m) const {
  return std::count(present.begin(), present.end(), m) != 0;
}

disk_model::disk_model(const cluster_view& view, const cluster_space& space)
  : view_(view), disks_(view.members()) {
  auto batch = active_batch(view.epoch());
  is_join_ = !batch.empty()
             && std::all_of(batch.begin(), batch.end(), [](const auto& c) {
                  return c.kind == change_kind::join;
                });
  std::set<uint32_t> groups;
  for (const auto& ks : view.keyspaces()) {
    if (auto bytes = space.bytes_of_group(ks.group);
        bytes != 0 && groups.insert(ks.group).second)
      add_slots(ks, space.disk_ratio * static_cast<double>(bytes));
    if (ks.instance != 0)
      for (auto id : group_ids(ks))
        add_partition(
          ks, id,
          space.disk_ratio
            * static_cast<double>(space.bytes_of_partition(ks.instance, id)));
  }
  auto after = members_after_change(view.epoch());
  for (member_index m = 0; m < disks_.size(); ++m) {
    auto told = space.disk_of(m);
    auto& x = disks_[m];
    auto used = static_cast<double>(told.used);
    x.capacity = static_cast<double>(told.capacity);
    x.room = static_cast<double>(told.room);
    // Whatever else takes the space, a full disk holds as much as it can.
    if (told.capacity != 0 && told.room == 0)
      x.capacity = std::clamp(x.planned - x.incoming, 1.0, x.capacity);
    x.eventual_room = x.room + std::max(0.0, used - (x.planned - x.incoming));
    x.may_receive
      = told.is_available && told.capacity != 0 && holds_slots(after[m]);
  }
}

void disk_model::add_slots(const placed_keyspace& ks, double bytes) {
  auto per_slot = bytes / slot_count;
  for (uint16_t slot = 0; slot < slot_count; ++slot) {
    auto after = ks.slots->after->at(slot);
    for (uint32_t i = 0; i < after.homes; ++i) {
      auto& x = disks_[after[i]];
      x.planned += per_slot;
      x.in_slots += per_slot;
      if (ks.slots->moves() && !ks.slots->before->at(slot).is_home(after[i]))
        x.incoming += per_slot;
    }
  }
}

void disk_model::add_partition(const placed_keyspace& ks, uint32_t id,
                               double bytes) {
  auto slot = slot_of_partition(ks, id);
  rows_[{ks.instance, id}] = partitions_.size();
  partitions_.push_back({&ks, id, slot, bytes,
                         homes_of_slot(*ks.slots->after, slot),
                         homes_of_slot(*ks.slots->before, slot),
                         !ks.is_closing() && !is_splitting_or_merging(ks, id)});
  count(partitions_.back(), 1);
}

void disk_model::count(const partition& x, double sign) {
  for (auto m : x.holders) {
    disks_[m].planned += sign * x.bytes;
    if (!x.is_present_on(m))
      disks_[m].incoming += sign * x.bytes;
  }
}

std::optional<size_t> disk_model::row_of(const partition_ref& x) const {
  auto i = rows_.find(x);
  return i != rows_.end() ? std::optional{i->second} : std::nullopt;
}

double disk_model::fill(member_index m, double extra) const {
  const auto& x = disks_[m];
  return x.capacity == 0 ? 0 : (x.planned + extra) / x.capacity;
}

bool disk_model::has_room(member_index m, double extra) const {
  const auto& x = disks_[m];
  // Sums that were added and taken away again can leave a fraction of a byte.
  return x.capacity == 0 || room_for_copy(x.incoming + extra) < x.room + 0.5;
}

std::vector<member_index> disk_model::fullest_first() const {
  std::vector<member_index> result;
  for (member_index m = 0; m < disks_.size(); ++m)
    if (disks_[m].capacity != 0 && view_.at(m).state != member_state::removed)
      result.push_back(m);
  std::stable_sort(result.begin(), result.end(), [this](auto x, auto y) {
    return fill(x) > fill(y);
  });
  return result;
}

std::optional<uint16_t> disk_model::slot_for(size_t row,
                                             member_set_key holders) {
  const auto& x = partitions_[row];
  auto slot = slots_.find(*x.ks, member_set_key{x.present}, holders);
  // Until a join has finished, the slot's old replicas are the voters.
  return slot || is_join_ ? slot : slots_.find(*x.ks, holders);
}

void disk_model::move(size_t row, uint16_t slot) {
  auto& x = partitions_[row];
  count(x, -1);
  x.slot = slot;
  x.holders = homes_of_slot(*x.ks->slots->after, slot);
  count(x, 1);
}

void disk_model::set_present(size_t row, std::vector<member_index> members) {
  auto& x = partitions_[row];
  count(x, -1);
  x.present = std::move(members);
  count(x, 1);
}

void disk_model::ignore_large_disks() {
  std::vector<double> per_weight;
  for (member_index m = 0; m < disks_.size(); ++m)
    if (disks_[m].may_receive)
      per_weight.push_back(disks_[m].capacity / view_.at(m).weight);
  if (per_weight.empty())
    return;
  auto typical = lower_median(std::move(per_weight));
  for (member_index m = 0; m < disks_.size(); ++m)
    disks_[m].capacity
      = std::min(disks_[m].capacity, typical * view_.at(m).weight);
}

double measure_disk_ratio(const cluster_view& view,
                          const cluster_space& space) {
  // With less data, logs and empty tables would dominate the ratio.
  constexpr double min_bytes = 256 * bytes_per_planned_mb;
  constexpr double min_ratio = 0.1;
  constexpr double max_ratio = 2;
  if (static_cast<double>(space.total_bytes()) < min_bytes)
    return 1;
  disk_model model{view, space};
  std::vector<double> ratios;
  for (member_index m = 0; m < view.members(); ++m) {
    const auto& x = model.disks()[m];
    auto held = (x.planned - x.incoming) / space.disk_ratio;
    if (auto used = space.disk_of(m).used; used != 0 && held >= min_bytes)
      ratios.push_back(static_cast<double>(used) / held);
  }
  return ratios.empty()
           ? 1
           : std::clamp(lower_median(std::move(ratios)), min_ratio, max_ratio);
}

std::string megabytes_text(double bytes) {
  return std::to_string(std::llround(std::ceil(bytes / bytes_per_planned_mb)))
         + " MB";
}

} // namespace covey::core
