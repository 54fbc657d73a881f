#include "covey/core/cluster/changes/place_change.hpp"

#include "covey/core/cluster/changes/partition_placement.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

namespace covey::core {

namespace {

bool can_have_places(const keyspace& ks) {
  return ks.is_linearizable() && !ks.removed;
}

/// An emptied keyspace is founded again, but is not new.
bool is_new_keyspace(const keyspace* before) {
  return before == nullptr || !can_have_places(*before)
         || (before->instance == 0 && before->emptied_us == 0);
}

template <class Predicate>
void erase_places_if(partition_places& places, Predicate is_erased) {
  auto& xs = places.exceptions;
  xs.erase(std::remove_if(xs.begin(), xs.end(), is_erased), xs.end());
}

/// Compares everything outside the keyspaces that `partition_placement` reads.
bool same_membership(const epoch& x, const epoch& y) {
  auto same_member = [](const member& a, const member& b) {
    return a.id == b.id && a.state == b.state && a.voter == b.voter
           && a.weight == b.weight;
  };
  auto same_change = [](const member_change& a, const member_change& b) {
    return a.kind == b.kind && a.member == b.member && a.other == b.other
           && a.since == b.since;
  };
  return x.id.generation == y.id.generation && x.lost == y.lost
         && std::equal(x.members.begin(), x.members.end(), y.members.begin(),
                       y.members.end(), same_member)
         && std::equal(x.changes.begin(), x.changes.end(), y.changes.begin(),
                       y.changes.end(), same_change);
}

/// Compares everything that the logs of all partitions of a keyspace follow.
bool same_for_all_partitions(const keyspace& x, const keyspace& y) {
  return same_options(x, y) && x.instance == y.instance
         && x.recovery_era == y.recovery_era && x.read_only == y.read_only
         && x.closing_since == y.closing_since
         && (!x.feed.is_on() || feed_limit_mb(x) == feed_limit_mb(y));
}

/// What the log of one partition follows besides.
struct partition_terms {
  partition_bounds range;
  /// The era of its split or merge.
  uint64_t split = 0;
  std::optional<uint16_t> slot;

  bool operator==(const partition_terms& x) const {
    return range == x.range && split == x.split && slot == x.slot;
  }
};

std::map<uint32_t, partition_terms> terms_by_partition(const keyspace& ks) {
  std::map<uint32_t, partition_terms> result;
  for (const auto& x : partition_ranges(ks))
    result[x.id].range = x.slots;
  if (const auto& x = ks.layout.pending)
    result[x->source].split = result[x->target.id].split = x->target.era;
  if (const auto& x = ks.layout.merge) {
    result[x->source].split = x->era;
    result[x->target].split = x->retired ? 0 : x->era;
  }
  for (const auto& x : ks.places.exceptions)
    result[x.id].slot = x.slot;
  return result;
}

void note_single_partitions(const keyspace& from, keyspace& next,
                            uint64_t epoch_number) {
  auto before = terms_by_partition(from);
  for (const auto& [id, terms] : terms_by_partition(next))
    if (auto old = before.find(id);
        old == before.end() || !(old->second == terms))
      next.places.edit(id).changed_in = epoch_number;
}

size_t count_moved(const keyspace& from, const keyspace& to) {
  auto ids = group_ids(to);
  return static_cast<size_t>(
    std::count_if(ids.begin(), ids.end(), [&](uint32_t id) {
      auto x = from.places.of(id);
      auto y = to.places.of(id);
      return x.slot != y.slot || x.leader != y.leader;
    }));
}

} // namespace

std::string change(epoch& next, const move_partitions& x) {
  if (next.id != epoch_id{x.base.generation, x.base.number + 1})
    return "another cluster change was committed first";
  for (const auto& move : x.moves) {
    auto ks = std::find_if(next.keyspaces.begin(), next.keyspaces.end(),
                           [&move](const keyspace& k) {
                             return k.name == move.keyspace;
                           });
    if (ks == next.keyspaces.end() || ks->instance == 0
        || !has_partition(*ks, move.partition))
      return "keyspace " + move.keyspace + " has no partition "
             + std::to_string(move.partition);
    set_place(*ks, move);
  }
  return {};
}

std::string change(epoch& next, const set_balancing& x) {
  next.pauses_balancing = x.pauses;
  return {};
}

void turn_places_on(const epoch& from, epoch& next) {
  for (auto& ks : next.keyspaces) {
    if (!can_have_places(ks) || ks.places.is_on())
      continue;
    ks.places.since = next.id.number;
    if (ks.stale_reads_ms == 0 && is_new_keyspace(from.find_keyspace(ks.name)))
      ks.stale_reads_ms = automatic_stale_reads;
  }
}

void drop_unused_places(const epoch& from, epoch& next) {
  for (auto& ks : next.keyspaces) {
    const auto* before = from.find_keyspace(ks.name);
    if (!can_have_places(ks))
      ks.places = {};
    else if (before == nullptr || before->instance != ks.instance)
      ks.places.exceptions.clear();
    if (ks.places.exceptions.empty())
      continue;
    auto ids = group_ids(ks);
    std::set<uint32_t> existing{ids.begin(), ids.end()};
    erase_places_if(ks.places, [&existing](const partition_place& x) {
      return existing.count(x.id) == 0;
    });
  }
}

void note_changed_partitions(const epoch& from, epoch& next) {
  auto has_same_members = same_membership(from, next);
  for (auto& ks : next.keyspaces) {
    if (!ks.places.is_on())
      continue;
    const auto* before = from.find_keyspace(ks.name);
    // The consent to a forced recovery ends with the epoch after it.
    if (!has_same_members || before == nullptr
        || !same_for_all_partitions(*before, ks)
        || ks.recovery_era == from.id.number)
      ks.places.since = next.id.number;
    if (ks.places.since != next.id.number)
      note_single_partitions(*before, ks, next.id.number);
    else
      for (auto& x : ks.places.exceptions)
        x.changed_in = 0;
    erase_places_if(ks.places, [](const partition_place& x) {
      return x.is_default();
    });
  }
}

std::string places_difference(const epoch& from, const epoch& to) {
  size_t moved = 0;
  for (const auto& ks : to.keyspaces) {
    const auto* before = from.find_keyspace(ks.name);
    if (before == nullptr || ks.instance == 0
        || before->instance != ks.instance)
      continue;
    if (before->places.is_on() && !ks.places.is_on())
      return "balancing has ended, and partitions have their default places";
    moved += count_moved(*before, ks);
  }
  if (from.pauses_balancing != to.pauses_balancing)
    return to.pauses_balancing ? "balancing is paused" : "balancing is resumed";
  if (moved == 0)
    return {};
  return moved == 1 ? "1 partition moves"
                    : std::to_string(moved) + " partitions move";
}

} // namespace covey::core
