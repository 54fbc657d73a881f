#include "covey/core/cluster/changes/split_change.hpp"

#include "covey/core/base/printable.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"

#include <algorithm>
#include <utility>

namespace covey::core {

namespace {

/// A freed label is not used for the next this many partitions, so that no
/// request or feed reader takes a new partition for the old one.
constexpr uint32_t label_reuse_distance = 4096;

// Shares of a worker. A cheaper partition is not worth a split, and it takes
// more to be worth a partition that has no worker of its own.
constexpr double min_split_cost = 0.1;
constexpr double min_surplus_split_cost = 0.25;
/// A split must leave the other worker this far below the busy one's load.
constexpr double max_load_after_split = 0.8;

keyspace* keyspace_to_split(epoch& x, const std::string& name) {
  for (auto& ks : x.keyspaces)
    if (ks.name == name && !ks.removed)
      return &ks;
  return nullptr;
}

size_t count_partitions(const keyspace& ks) {
  return ks.partitions + ks.layout.added.size();
}

/// In an ordered keyspace, this passes over the IDs whose labels are not free.
uint32_t take_partition_id(keyspace& ks) {
  auto& skipped = ks.layout.skipped_labels;
  for (;;) {
    auto id = ks.partitions + ks.layout.targets_founded++;
    auto label = id % slot_count;
    if (auto i = std::find(skipped.begin(), skipped.end(), label);
        i != skipped.end())
      skipped.erase(i);
    else if (!ks.layout.is_ordered || range_around(ks, label).first != label)
      return id;
  }
}

bool is_label_due_soon(const keyspace& ks, uint32_t label) {
  auto next = (ks.partitions + ks.layout.targets_founded) % slot_count;
  return (label + slot_count - next) % slot_count < label_reuse_distance;
}

/// Keeps the label of a merge's source from being reused soon.
void skip_label(keyspace& ks, uint32_t label) {
  auto& skipped = ks.layout.skipped_labels;
  if (is_label_due_soon(ks, label)
      && std::find(skipped.begin(), skipped.end(), label) == skipped.end())
    skipped.push_back(label);
}

/// `found_partitions` places the target, and avoids the founders that it has.
added_partition new_split_target(keyspace& ks, uint32_t slot, std::string key,
                                 const epoch_id& founding) {
  auto id = take_partition_id(ks);
  return {id, ks.layout.is_ordered ? id % slot_count : slot,
          0,  founding.number,
          {}, std::move(key)};
}

std::string why_ranges_cannot_change(const keyspace& ks) {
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
  if (ks.layout.merge)
    return label + " is merging partition "
           + std::to_string(ks.layout.merge->source)
           + "; wait for that, or run 'covey keyspace cancel " + ks.name + "'";
  return {};
}

std::string why_not_splittable(const keyspace& ks) {
  if (auto why = why_ranges_cannot_change(ks); !why.empty())
    return why;
  if (count_partitions(ks) >= max_partitions)
    return "keyspace " + ks.name + " already has the maximum of "
           + std::to_string(max_partitions)
           + " partitions, which keep growing; to make room, run 'covey "
             "keyspace merge' for nearly empty ones";
  return {};
}

uint32_t widest_partition(const keyspace& ks) {
  auto all = partition_ranges(ks);
  return std::max_element(all.begin(), all.end(),
                          [&ks](const auto& x, const auto& y) {
                            return slots_of_partition(ks, x.id).size()
                                   < slots_of_partition(ks, y.id).size();
                          })
    ->id;
}

/// Whether both sides of the boundary would be in the partition.
bool divides(const keyspace& ks, uint32_t partition,
             const std::string& boundary) {
  auto keys = keys_of_partition(ks, partition);
  return boundary.size() > 1 && keys.has(boundary) && keys.first != boundary;
}

std::string begin_ordered_split(keyspace& ks, const begin_split& x,
                                const epoch_id& founding) {
  if (!x.after_key || x.after_key->empty() || x.slot)
    return "keyspace " + ks.name
           + " is ordered, so it splits between keys; name the last key of the "
             "lower partition with --after";
  auto boundary = boundary_after(*x.after_key);
  auto source = partition_with_key(ks, boundary).id;
  if (x.source && *x.source != source)
    return "the key is in partition " + std::to_string(source) + " of keyspace "
           + ks.name + "; omit --partition";
  if (!divides(ks, source, boundary))
    return "keyspace " + ks.name + " is already split after that key";
  // Only the beginning of a split is checked against the members' versions, so
  // a restart must not be the first to reuse a label.
  if (auto& founded = ks.layout.targets_founded;
      founded + max_split_restarts + 2 >= slot_count)
    founded = std::max(founded, slot_count);
  ks.layout.pending
    = {source, new_split_target(ks, 0, std::move(boundary), founding)};
  return {};
}

std::string end_merge(keyspace& ks, pending_merge& merge,
                      end_split::outcome what) {
  auto& layout = ks.layout;
  if (merge.retired.has_value() != (what == end_split::outcome::retire))
    return "the merge in keyspace " + ks.name
           + (merge.retired ? " is already published" : " is not published");
  if (what != end_split::outcome::publish) {
    layout.merge.reset();
    return {};
  }
  auto source = std::find_if(layout.added.begin(), layout.added.end(),
                             [&merge](const auto& x) {
                               return x.id == merge.source;
                             });
  merge.retired = std::move(*source);
  merge.retired->first_key.clear();
  layout.added.erase(source);
  ++layout.merges;
  return {};
}

std::string merge_difference(const keyspace& from, const keyspace& to) {
  const auto& before = from.layout.merge;
  const auto& now = to.layout.merge;
  if (!before && !now)
    return {};
  const auto& merge = now ? *now : *before;
  auto label
    = "partition " + std::to_string(merge.source) + " of keyspace " + to.name;
  auto where = " into partition " + std::to_string(merge.target);
  if (!before)
    return label + " begins to merge" + where;
  if (now)
    return now->retired && !before->retired ? label + " is merged" + where : "";
  return before->retired ? "the merged " + label + " is deleted"
                         : "the merge of " + label + " is cancelled";
}

std::string hot_key_obstacle(const epoch& now, const keyspace& ks,
                             const std::string& key) {
  constexpr size_t max_shown_bytes = 64;
  std::string result = ks.layout.is_ordered
                         ? "one key or {tag}"
                         : "slot " + std::to_string(slot_of(key, ks.hash_tags));
  result += " has most of the load, which no split can divide";
  // Not everyone who may see the status may read keys.
  if (now.access.empty())
    result += " ('" + printable_text(key, max_shown_bytes) + "')";
  return result + "; spread the requests over more keys or tags";
}

split_decision split_as_advised(const keyspace& ks, uint32_t partition,
                                const split_advice& advice) {
  auto range = range_of_partition(ks, partition);
  auto is_inside = ks.layout.is_ordered
                     ? !range.empty() && divides(ks, partition, advice.key)
                     : advice.slot > range.first && advice.slot < range.end;
  if (!is_inside || !why_ranges_cannot_change(ks).empty())
    return {};
  if (auto why = why_not_splittable(ks); !why.empty())
    return {{}, "it cannot split, because " + why};
  if (ks.layout.is_ordered)
    return {
      begin_split{ks.name, partition, {}, std::string{key_before(advice.key)}}};
  return {begin_split{ks.name, partition, advice.slot}};
}

} // namespace

std::string change(epoch& next, const begin_split& x) {
  auto* ks = keyspace_to_split(next, x.name);
  if (ks == nullptr)
    return "there is no keyspace named " + x.name;
  if (auto why = why_not_splittable(*ks); !why.empty())
    return why;
  if (ks->layout.is_ordered)
    return begin_ordered_split(*ks, x, next.id);
  if (x.after_key)
    return "keyspace " + x.name
           + " is not ordered, so it splits between slots; use --slot instead "
             "of --after";
  auto source = x.source ? *x.source
                : x.slot ? partition_of(*ks, std::min(*x.slot, slot_count - 1))
                         : widest_partition(*ks);
  auto range = slots_of_partition(*ks, source);
  auto label = "partition " + std::to_string(source) + " of keyspace " + x.name;
  if (range.size() == 0)
    return label + " does not exist; 'covey keyspace list --json' lists them";
  if (range.size() == 1)
    return label + " has only one slot, and a slot cannot be split";
  auto slot = x.slot.value_or((range.first + range.end) / 2);
  if (slot == range.first || !range.has(slot))
    return label + " can be split only at a slot from "
           + std::to_string(range.first + 1) + " to "
           + std::to_string(range.end - 1);
  ks->layout.pending = {source, new_split_target(*ks, slot, {}, next.id)};
  return {};
}

std::string change(epoch& next, const begin_merge& x) {
  auto* ks = keyspace_to_split(next, x.name);
  if (ks == nullptr)
    return "there is no keyspace named " + x.name;
  if (auto why = why_ranges_cannot_change(*ks); !why.empty())
    return why;
  auto label
    = "partition " + std::to_string(x.source) + " of keyspace " + x.name;
  auto range = range_of_partition(*ks, x.source);
  if (range.empty())
    return label + " does not exist; 'covey keyspace list --json' lists them";
  if (x.source < ks->partitions)
    return label
           + " is one of its initial partitions; only a partition that a split "
             "has added can be merged into the one before it";
  for (const auto& other : partition_ranges(*ks))
    if (other.slots.end == range.first)
      ks->layout.merge = {x.source, other.id, next.id.number};
  if (ks->layout.is_ordered)
    skip_label(*ks, range.first);
  return {};
}

std::string change(epoch& next, const end_split& x) {
  auto* ks = keyspace_to_split(next, x.name);
  if (ks != nullptr && ks->layout.merge && ks->layout.merge->era == x.split)
    return end_merge(*ks, *ks->layout.merge, x.what);
  auto is_meant = [&x](const pending_split& pending) {
    return pending.target.era == x.split
           || (x.includes_restarts && pending.restarts > 0);
  };
  if (ks == nullptr || !ks->layout.pending || !is_meant(*ks->layout.pending))
    return "the split or merge in keyspace " + x.name + " has already ended";
  auto& layout = ks->layout;
  auto& pending = *layout.pending;
  auto slot = pending.target.first_slot;
  auto relocates = x.what == end_split::outcome::relocate;
  if ((relocates || x.what == end_split::outcome::restart)
      && pending.restarts++ < max_split_restarts) {
    auto failed = std::exchange(
      pending.target,
      new_split_target(*ks, slot, pending.target.first_key, next.id));
    if (relocates)
      pending.target.founders = x.avoided.empty() ? failed.founders : x.avoided;
    return {};
  }
  if (x.what == end_split::outcome::publish) {
    auto after
      = std::find_if(layout.added.begin(), layout.added.end(),
                     [&](const added_partition& other) {
                       return layout.is_ordered
                                ? other.first_key > pending.target.first_key
                                : other.first_slot > slot;
                     });
    layout.added.insert(after, std::move(pending.target));
  }
  layout.pending.reset();
  return {};
}

split_decision automatic_split(const epoch& now, const keyspace& ks,
                               uint32_t partition, const split_report& report,
                               const worker_loads& workers) {
  if (!ks.layout.limits.is_automatic)
    return {};
  if (report.advice
      && report.measured_bytes >> 20
           >= split_size_mb(ks.layout.limits.max_mb, count_partitions(ks)))
    return split_as_advised(ks, partition, report.advice);
  const auto& stale = report.stale_load;
  const auto& load = stale.cost_us > report.load.cost_us ? stale : report.load;
  auto cost
    = (std::min(report.load.cost_us, report.cost_us) + stale.cost_us) / 1e6;
  auto busy = std::max(workers.own, cost);
  // The partition must use half of what gateways and followers leave of its
  // worker.
  if (!load.exceeds_ops && (cost < min_split_cost || cost < 1 - busy))
    return {};
  if (load.hot_key)
    return {{}, hot_key_obstacle(now, ks, *load.hot_key)};
  auto members = static_cast<size_t>(
    std::count_if(now.members.begin(), now.members.end(), holds_slots));
  if (count_partitions(ks) < members * workers.per_node)
    return split_as_advised(ks, partition, load.advice);
  if (cost < min_surplus_split_cost)
    return {};
  if (!workers.are_current)
    return {{},
            "it is busy, and waits for the members' load after the last "
            "cluster change"};
  if (workers.least + cost / 2 > max_load_after_split * busy)
    return {{},
            "it is busy, but no worker is free to take half of it; add nodes"};
  return split_as_advised(ks, partition, load.advice);
}

std::optional<begin_merge> automatic_merge(const epoch& now, const keyspace& ks,
                                           uint32_t partition) {
  if (!ks.layout.limits.is_automatic || partition < ks.partitions
      || range_of_partition(ks, partition).empty() || !now.changes.empty()
      || !why_ranges_cannot_change(ks).empty())
    return std::nullopt;
  return begin_merge{ks.name, partition};
}

bool is_future_label(const keyspace& ks, uint32_t label) {
  const auto& layout = ks.layout;
  if (!layout.is_ordered || range_around(ks, label).first == label)
    return false;
  const auto& skipped = layout.skipped_labels;
  return (layout.pending && layout.pending->target.first_slot == label)
         || (is_label_due_soon(ks, label)
             && std::find(skipped.begin(), skipped.end(), label)
                  == skipped.end());
}

std::string split_difference(const keyspace& from, const keyspace& to) {
  const auto& before = from.layout.pending;
  const auto& now = to.layout.pending;
  if (to.layout.has_transactions != from.layout.has_transactions)
    return "keyspace " + to.name
           + (to.layout.has_transactions ? " has" : " has no")
           + " transactions across partitions";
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
    return merge_difference(from, to);
  const auto& split = now ? *now : *before;
  auto label
    = "partition " + std::to_string(split.source) + " of keyspace " + to.name;
  auto where = to.layout.is_ordered
                 ? ""
                 : " at slot " + std::to_string(split.target.first_slot);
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
