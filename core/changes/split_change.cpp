#include "covey/core/changes/split_change.hpp"

#include "covey/core/ring/partition_ranges.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

keyspace* keyspace_to_split(epoch& x, const std::string& name) {
  for (auto& ks : x.keyspaces)
    if (ks.name == name && !ks.removed)
      return &ks;
  return nullptr;
}

/// `found_partitions` places the target, and avoids the founders that it has.
added_partition new_split_target(keyspace& ks, uint32_t slot,
                                 const epoch_id& founding) {
  return {ks.partitions + ks.layout.targets_founded++, slot, 0,
          founding.number};
}

std::string why_not_splittable(const keyspace& ks) {
  auto label = "keyspace " + ks.name;
  if (!ks.is_linearizable())
    return label + " has no partitions, because it is not linearizable";
  if (!ks.layout.may_split)
    return label + " does not allow splits; run 'covey keyspace alter "
           + ks.name + " --splits manual' first";
  if (ks.instance == 0 || ks.is_closing())
    return label + " is being created, emptied or removed; try again later";
  if (ks.layout.pending)
    return label + " is already splitting partition "
           + std::to_string(ks.layout.pending->source)
           + "; wait for that, or run 'covey keyspace cancel " + ks.name + "'";
  if (ks.partitions + ks.layout.added.size() >= max_partitions)
    return label + " already has the maximum of "
           + std::to_string(max_partitions) + " partitions";
  return {};
}

uint32_t widest_partition(const keyspace& ks) {
  auto all = partition_ranges(ks);
  return std::max_element(all.begin(), all.end(),
                          [](const auto& x, const auto& y) {
                            return x.slots.end - x.slots.first
                                   < y.slots.end - y.slots.first;
                          })
    ->id;
}

} // namespace

std::string change(epoch& next, const begin_split& x) {
  auto* ks = keyspace_to_split(next, x.name);
  if (ks == nullptr)
    return "there is no keyspace named " + x.name;
  if (auto why = why_not_splittable(*ks); !why.empty())
    return why;
  auto source = x.source ? *x.source
                : x.slot ? partition_of(*ks, std::min(*x.slot, slot_count - 1))
                         : widest_partition(*ks);
  auto range = range_of_partition(*ks, source);
  auto label = "partition " + std::to_string(source) + " of keyspace " + x.name;
  if (range.empty())
    return label + " does not exist; 'covey keyspace list --json' lists them";
  if (range.end - range.first == 1)
    return label + " has only one slot, and a slot cannot be split";
  auto slot = x.slot.value_or((range.first + range.end) / 2);
  if (slot == range.first || !range.has(slot))
    return label + " can be split only at a slot from "
           + std::to_string(range.first + 1) + " to "
           + std::to_string(range.end - 1);
  ks->layout.pending = {source, new_split_target(*ks, slot, next.id)};
  return {};
}

std::string change(epoch& next, const end_split& x) {
  auto* ks = keyspace_to_split(next, x.name);
  if (ks == nullptr || !ks->layout.pending
      || ks->layout.pending->target.era != x.split)
    return "the split in keyspace " + x.name + " has already ended";
  auto& layout = ks->layout;
  auto& pending = *layout.pending;
  auto slot = pending.target.first_slot;
  auto relocates = x.what == end_split::outcome::relocate;
  if ((relocates || x.what == end_split::outcome::restart)
      && pending.restarts++ < max_split_restarts) {
    auto failed
      = std::exchange(pending.target, new_split_target(*ks, slot, next.id));
    if (relocates)
      pending.target.founders = std::move(failed.founders);
    return {};
  }
  if (x.what == end_split::outcome::publish) {
    auto after = std::find_if(layout.added.begin(), layout.added.end(),
                              [slot](const added_partition& other) {
                                return other.first_slot > slot;
                              });
    layout.added.insert(after, std::move(pending.target));
  }
  layout.pending.reset();
  return {};
}

std::optional<begin_split> automatic_split(const epoch& now, const keyspace& ks,
                                           uint32_t partition,
                                           const split_advice& advice,
                                           uint32_t workers) {
  auto range = range_of_partition(ks, partition);
  auto members
    = std::count_if(now.members.begin(), now.members.end(), holds_slots);
  auto has_idle_workers = ks.partitions + ks.layout.added.size()
                          < static_cast<size_t>(members) * workers;
  if (!ks.layout.limits.is_automatic || advice.slot <= range.first
      || advice.slot >= range.end || (advice.is_for_load && !has_idle_workers)
      || !now.changes.empty() || !why_not_splittable(ks).empty())
    return std::nullopt;
  return begin_split{ks.name, partition, advice.slot};
}

std::string split_difference(const keyspace& from, const keyspace& to) {
  const auto& before = from.layout.pending;
  const auto& now = to.layout.pending;
  if (from.layout.may_split != to.layout.may_split
      || from.layout.limits != to.layout.limits)
    return "keyspace " + to.name
           + (!to.layout.may_split ? " allows no splits"
              : to.layout.limits.is_automatic
                ? " splits partitions at "
                    + std::to_string(to.layout.limits.max_mb) + " MB or "
                    + std::to_string(to.layout.limits.max_ops)
                    + " commands per second"
                : " allows manual splits");
  if (!before && !now)
    return {};
  const auto& split = now ? *now : *before;
  auto label
    = "partition " + std::to_string(split.source) + " of keyspace " + to.name;
  auto where = " at slot " + std::to_string(split.target.first_slot);
  if (!before)
    return label + " begins to split" + where;
  if (now)
    return now->target.id != before->target.id
             ? "the split of " + label + " starts again"
             : "";
  return has_partition(to, split.target.id)
           ? label + " is split" + where + " into partition "
               + std::to_string(split.target.id)
           : "the split of " + label + " is cancelled";
}

} // namespace covey::core
