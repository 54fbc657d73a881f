#include "covey/core/cluster/changes/keyspace_change.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/changes/default_replication.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"

#include <algorithm>
#include <set>

namespace covey::core {

namespace {

keyspace* find(std::vector<keyspace>& all, const std::string& name) {
  for (auto& k : all)
    if (k.name == name)
      return &k;
  return nullptr;
}

bool is_changed(const epoch& x, uint32_t group) {
  return std::any_of(x.changes.begin(), x.changes.end(),
                     [&](const member_change& c) {
                       return c.kind == change_kind::replication
                              && c.member == id_of_group(group);
                     });
}

/// The group of a new keyspace: the usual one, unless that has, or is to have,
/// another replication by now. A chosen replication must not keep a default one
/// from growing, so they do not share a group.
uint32_t own_group_for(const epoch& x, const replication_spec& wanted,
                       bool is_default) {
  auto taken = [&](uint32_t group) {
    return is_changed(x, group)
           || std::any_of(
             x.keyspaces.begin(), x.keyspaces.end(), [&](const keyspace& k) {
               return group_of(k) == group
                      && (k.replication != wanted
                          || k.has_default_replication != is_default);
             });
  };
  auto usual = group_id(wanted);
  auto result = usual;
  for (uint32_t i = 2; result == 0 || taken(result); ++i)
    result = static_cast<uint32_t>(
      hash64(to_string(wanted) + "#" + std::to_string(i)));
  return result == usual ? 0 : result;
}

/// Adds the change that gives `k`, and all that are stored with it, another
/// replication.
std::string change_replication(epoch& next, const keyspace& k,
                               const alter_keyspace& x) {
  auto label = "keyspace " + k.name + ": ";
  auto group = group_of(k);
  if (is_changed(next, group))
    return label
           + "a replication change is already in progress; wait for it to "
             "finish, or run 'covey keyspace cancel "
           + k.name + "'";
  std::string others;
  for (const auto& other : next.keyspaces)
    if (!other.removed && other.name != k.name && group_of(other) == group)
      others += (others.empty() ? "" : ", ") + other.name;
  if (!others.empty() && !x.together)
    return label + "its data is stored together with " + others
           + ", whose replication would also change; add --together to confirm";
  for (auto& other : next.keyspaces) {
    if (group_of(other) != group)
      continue;
    // A growth that is cancelled does not begin again.
    other.has_default_replication = false;
    // What removed ones ask for must not stand in the way.
    if (other.removed)
      other.default_read = other.default_write = {consistency_level::quorum, 0};
  }
  next.changes.push_back({change_kind::replication,
                          id_of_group(group),
                          {},
                          0,
                          next.id,
                          *x.replication});
  return {};
}

std::string still_closing(const keyspace& k) {
  return describe_closing(k)
         + "; wait for that to finish, or run 'covey keyspace cancel " + k.name
         + "'";
}

/// While a cutoff is in the future, each write of a key gets a timestamp one
/// microsecond further beyond it. The next cutoff must cover those writes.
uint64_t next_cutoff(uint64_t previous_us, uint64_t wanted_us) {
  constexpr uint64_t min_step_us = 1'000;
  constexpr uint64_t max_step_us = 1'000'000;
  // Repeated flushes must not move the cutoff faster than the clock.
  constexpr uint64_t lead_divisor = 128;
  if (previous_us == 0)
    return std::max<uint64_t>(wanted_us, 1);
  auto lead_us = previous_us - std::min(previous_us, wanted_us);
  auto step_us = std::min(min_step_us + lead_us / lead_divisor, max_step_us);
  return std::max(previous_us + step_us, wanted_us);
}

void discard_data(keyspace& k, uint64_t emptied_us, bool remove) {
  k.read_only = false;
  k.emptied_us = next_cutoff(k.emptied_us, emptied_us);
  k.removed = remove;
  if (remove) {
    k.feed = {};
    // A later keyspace of this name begins with the defaults.
    for (const auto& option : keyspace_options())
      if (option.tag != 0 || option.rules.is_quota)
        option.store(k, option.initial);
  }
  // A removed cache must not keep the last node of its data centre from
  // leaving.
  if (remove && k.is_cache())
    k.replication = {1, {}};
  // A linearizable keyspace starts again with new Raft groups.
  k.instance = k.recovery_era = 0;
  k.founders.clear();
  k.layout = remove ? partition_layout{}
                    : partition_layout{
                      k.layout.may_split,  k.layout.limits,          {}, {}, 0,
                      k.layout.is_ordered, k.layout.has_transactions};
  k.closing_since = {};
  k.closes_for_good = false;
}

/// A port moves to another keyspace within one epoch, so it always has one.
void take_port_from_others(epoch& next, const keyspace& taker) {
  for (auto& k : next.keyspaces)
    if (k.serves == taker.serves && k.name != taker.name)
      k.serves.clear();
}

/// The members that own cache slots in `x`, and their weights.
std::map<uuid, uint32_t> cache_owners(const epoch& x) {
  std::map<uuid, uint32_t> result;
  for (const auto& m : cache_members(x))
    if (holds_slots(m))
      result.emplace(m.id, m.weight);
  return result;
}

} // namespace

std::string change(epoch& next, const suspend_cache_owners& x) {
  if (next.id != epoch_id{x.base.generation, x.base.number + 1})
    return "another cluster change was committed first";
  for (auto m : x.members)
    next.members.at(m).is_cache_suspended = x.is_suspended;
  return {};
}

void count_cache_placement(const epoch& from, epoch& next) {
  auto has_owners = std::any_of(
    next.keyspaces.begin(), next.keyspaces.end(), [](const keyspace& k) {
      return k.is_cache() && !k.removed && !k.is_client_sharded();
    });
  // A generation begins only if all its members are up.
  for (auto& m : next.members)
    if (!has_owners || m.state == member_state::removed
        || next.id.generation != from.id.generation)
      m.is_cache_suspended = false;
  auto has_other_members = cache_owners(from) != cache_owners(next);
  for (auto& k : next.keyspaces)
    if (const auto* old = from.find_keyspace(k.name);
        k.is_cache() && old != nullptr
        && ((has_other_members && !k.is_client_sharded())
            || old->replication != k.replication
            || old->sharding != k.sharding))
      ++k.placements;
}

bool may_have_replicas(const keyspace& ks, const std::string& data_centre) {
  return ks.replication.total != 0
         || ks.replication.per_data_centre.count(data_centre) != 0;
}

std::string check_leaders(const keyspace& ks,
                          const std::vector<member>& members) {
  // `validate` refuses the option for other policies.
  if (!ks.is_linearizable())
    return {};
  auto names = parse_name_list(ks.leaders).value_or(std::vector<std::string>{});
  std::set<std::string_view> data_centres;
  for (const auto& m : members)
    if (m.state != member_state::removed)
      data_centres.insert(m.data_centre);
  // A plain replication factor reaches every data centre, or none for certain.
  auto total = ks.replication.total;
  auto misses_some = total != 0 && total < data_centres.size();
  for (const auto& name : names) {
    auto label = "keyspace " + ks.name + ": data centre " + name;
    if (data_centres.count(name) == 0)
      return label
             + " cannot lead, because it has no members; add members there, or "
               "omit it from the leaders";
    if (misses_some || !may_have_replicas(ks, name))
      return label.append(" cannot lead, because the replication ")
        .append(to_string(ks.replication))
        .append(" gives it no replica of each partition; omit it from the "
                "leaders, or add it to the replication, as in ")
        .append(name)
        .append(":1");
  }
  return {};
}

std::string describe_closing(const keyspace& x) {
  return "keyspace " + x.name
         + (x.closes_for_good ? " is being removed" : " is being emptied");
}

std::string change(epoch& next, const add_keyspace& x) {
  if (auto error = check_leaders(x.what, next.members); !error.empty())
    return error;
  take_port_from_others(next, x.what);
  auto& all = next.keyspaces;
  auto is_default = x.what.has_default_replication && may_grow(x.what, next);
  if (auto* k = find(all, x.what.name)) {
    is_default = x.replaces ? k->has_default_replication : is_default;
    if (k->closes_for_good)
      return still_closing(*k);
    // The partitions of a read-only keyspace need not be closed first.
    if (x.replaces && !k->is_cache() && (k->read_only || !k->is_linearizable()))
      discard_data(*k, x.what.emptied_us, true);
    if (!k->removed)
      return "keyspace " + x.what.name + " already exists; use another name";
    if (x.what.is_cache() != k->is_cache())
      return "keyspace " + x.what.name + " was removed with the policy "
             + to_string(k->policy)
             + ", and a cache cannot share its name with a stored keyspace; "
               "use another name";
    // Its records may still lie on disks, and have to go.
    if (!k->is_cache() && x.what.replication != k->replication)
      return "keyspace " + x.what.name + " was removed with replication "
             + to_string(k->replication)
             + "; recreate it with the same replication, or use another name";
    if (x.what.hash_tags != k->hash_tags)
      return "keyspace " + x.what.name
             + " was removed with a different setting for "
             + "hash tags; recreate it with the same setting, or use another "
               "name";
    if (is_changed(next, group_of(*k)))
      return "keyspace " + x.what.name
             + " was removed and its storage is being rebalanced; wait for "
               "rebalancing to finish, or use another name";
    // Who had not heard of the removal may have written since.
    auto emptied_us = next_cutoff(k->emptied_us, x.what.emptied_us);
    auto own_group = k->own_group;
    auto placements = k->placements;
    *k = x.what;
    k->placements = placements;
    k->emptied_us = emptied_us;
    k->own_group = own_group;
    k->has_default_replication = is_default;
    return {};
  }
  auto own_group = x.what.is_cache()
                     ? 0
                     : own_group_for(next, x.what.replication, is_default);
  auto at = std::lower_bound(all.begin(), all.end(), x.what,
                             [](const keyspace& a, const keyspace& b) {
                               return a.name < b.name;
                             });
  auto& added = *all.insert(at, x.what);
  added.emptied_us = 0;
  added.own_group = own_group;
  added.has_default_replication = is_default;
  return {};
}

namespace {

/// `is_unchanged` is set if that is the only fault of the request.
std::string alter_settings(epoch& next, const alter_keyspace& x,
                           bool& is_unchanged) {
  auto* found = find(next.keyspaces, x.name);
  if (found == nullptr || found->removed)
    return "there is no keyspace named " + x.name + "; add it first";
  auto& k = *found;
  if (k.is_closing())
    return still_closing(k);
  auto label = "keyspace " + x.name + ": ";
  auto wanted = k;
  apply_options(x, wanted);
  wanted.read_only = x.read_only.value_or(k.read_only);
  for (const auto& option : keyspace_options())
    if (!option.rules.why_fixed.empty()
        && option.value_in(wanted) != option.value_in(k))
      return label + option.rules.why_fixed;
  // With one partition, no transaction can be half done.
  if (k.layout.has_transactions && !x.splits.transactions.value_or(true)
      && (k.layout.is_ordered || group_ids(k).size() > 1))
    return label
           + "transactions across partitions cannot be turned off in a "
             "keyspace that is ordered or has several partitions; convert the "
             "keyspace with --transactions off";
  // The layout must remember which partition IDs have been used.
  if (x.splits.what == splits_change::mode::off
      && k.layout.targets_founded != 0)
    return label
           + "splits cannot be turned off once a split has begun, even if it "
             "was cancelled; use manual, or convert the keyspace with --splits "
             "off";
  // Data moves before the replication changes, but a cache has none to move.
  if (!k.is_cache())
    wanted.replication = k.replication;
  wanted.has_default_replication = k.has_default_replication && !x.replication;
  auto is_same = same_options(wanted, k) && wanted.read_only == k.read_only
                 && wanted.has_default_replication == k.has_default_replication;
  k = std::move(wanted);
  take_port_from_others(next, k);
  if (x.replication
      && (*x.replication != k.replication || is_changed(next, group_of(k))))
    return change_replication(next, k, x);
  is_unchanged = is_same;
  return is_same ? label + settings_already_apply : "";
}

} // namespace

std::string change(epoch& next, const alter_keyspace& x) {
  auto is_unchanged = false;
  auto error = alter_settings(next, x, is_unchanged);
  if (!error.empty() || !x.leaders)
    return error;
  auto target = target_of(next);
  return check_leaders(*target.find_keyspace(x.name), target.members);
}

bool changes_nothing(epoch from, const alter_keyspace& x) {
  auto result = false;
  alter_settings(from, x, result);
  return result;
}

std::string change(epoch& next, const empty_keyspace& x) {
  auto& all = next.keyspaces;
  auto* k = find(all, x.name);
  if (k == nullptr || k->removed)
    return "there is no keyspace named " + x.name;
  auto others
    = std::count_if(all.begin(), all.end(), [&](const keyspace& other) {
        return &other != k && !other.removed && !other.closes_for_good;
      });
  if (k->closes_for_good && !x.remove)
    return still_closing(*k);
  if (x.remove && others == 0)
    return "cannot remove the only keyspace; add another first, or use 'covey "
           "keyspace empty'";
  if (x.remove && !k->serves.empty())
    return "keyspace " + x.name + " serves " + k->serves
           + "; give that port another keyspace, or run 'covey keyspace alter "
           + x.name + " --serves \"\"' first";
  if (k->standby != x.standby)
    return standby_refusal(*k, x.standby);
  if (k->read_only && !x.remove)
    return "keyspace " + x.name + " is read-only; run 'covey keyspace alter "
           + x.name + " --read-only off' first";
  if (k->instance == 0 || x.force) {
    discard_data(*k, x.emptied_us, x.remove);
    return {};
  }
  if (!k->is_closing())
    k->closing_since = next.id;
  k->closes_for_good = x.remove;
  k->layout.pending.reset();
  k->layout.merge.reset();
  return {};
}

std::string change(epoch& next, const finish_closing& x) {
  auto* k = find(next.keyspaces, x.name);
  if (k == nullptr || !k->is_closing() || k->closing_since != x.since)
    return "keyspace " + x.name + " is no longer being emptied or removed";
  discard_data(*k, x.emptied_us, k->closes_for_good);
  return {};
}

std::string change(epoch& next, const cancel_closing& x) {
  auto* k = find(next.keyspaces, x.name);
  if (k == nullptr || !k->is_closing())
    return "keyspace " + x.name + " is no longer being emptied or removed";
  k->closing_since = {};
  k->closes_for_good = false;
  return {};
}

} // namespace covey::core
