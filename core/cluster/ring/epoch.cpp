#include "covey/core/cluster/ring/epoch.hpp"

#include "covey/core/base/hash.hpp"
#include "covey/core/cluster/ring/keyspace_options.hpp"

#include <algorithm>
#include <set>

namespace covey::core {

namespace {

uint32_t id_of(std::string_view text) {
  return static_cast<uint32_t>(hash64(text));
}

} // namespace

uint32_t replication_spec::replicas() const {
  if (per_data_centre.empty())
    return total;
  uint32_t result = 0;
  for (auto& entry : per_data_centre)
    result += entry.second;
  return result;
}

uint32_t group_id(const replication_spec& x) {
  return id_of(to_string(x));
}

uint32_t group_of(const keyspace& x) {
  if (x.is_cache())
    return id_of("cache " + to_string(x.replication));
  return x.own_group != 0 ? x.own_group : group_id(x.replication);
}

bool has_had_partitions(const epoch& x) {
  return std::any_of(x.keyspaces.begin(), x.keyspaces.end(),
                     [](const keyspace& ks) {
                       return ks.is_linearizable();
                     })
         || std::any_of(x.members.begin(), x.members.end(),
                        [](const member& m) {
                          return m.voter != 0;
                        });
}

std::vector<member> cache_members(const epoch& x) {
  auto result = members_after_change(x);
  auto has_owner
    = std::any_of(result.begin(), result.end(), [](const member& m) {
        return holds_slots(m) && !m.is_cache_suspended;
      });
  for (auto& m : result) {
    m.ring_share = full_ring_share;
    if (has_owner && m.is_cache_suspended)
      m.state = member_state::removed;
  }
  return result;
}

bool only_changes_shares(const epoch& x, const member_change& c) {
  auto m = x.find_member(c.member);
  return c.kind == change_kind::weight && m && x.members[*m].weight == c.weight;
}

uint32_t keyspace_id(std::string_view name) {
  return id_of(name);
}

const keyspace* epoch::find_keyspace(std::string_view name) const {
  auto i = std::lower_bound(keyspaces.begin(), keyspaces.end(), name,
                            [](const keyspace& x, std::string_view y) {
                              return x.name < y;
                            });
  return i != keyspaces.end() && i->name == name ? &*i : nullptr;
}

const keyspace* epoch::find_keyspace(uint32_t keyspace) const {
  for (auto& x : keyspaces)
    if (keyspace_id(x.name) == keyspace)
      return &x;
  return nullptr;
}

std::optional<member_index> epoch::find_member(std::string_view name) const {
  std::optional<member_index> result;
  for (size_t i = 0; i < members.size(); ++i) {
    const auto& m = members[i];
    if (m.name != name || m.state == member_state::removed)
      continue;
    // There are two while one replaces the other.
    if (!result || m.state != member_state::leaving)
      result = static_cast<member_index>(i);
  }
  return result;
}

std::optional<member_index> epoch::find_member(const uuid& member) const {
  for (size_t i = 0; i < members.size(); ++i)
    if (members[i].id == member)
      return static_cast<member_index>(i);
  return std::nullopt;
}

bool continues(const epoch& from, const epoch& to) {
  if (!(from.id < to.id) || from.cluster != to.cluster
      || from.members.size() > to.members.size())
    return false;
  for (size_t i = 0; i < from.members.size(); ++i) {
    const auto& old = from.members[i];
    const auto& now = to.members[i];
    auto removed = old.state == member_state::removed;
    if (old.id == now.id ? removed && now.state != member_state::removed
                         : !removed || from.find_member(now.id))
      return false;
  }
  return true;
}

std::optional<member_index> given_up(const epoch& x, const member_change& c) {
  if (c.kind == change_kind::remove)
    return x.find_member(c.member);
  if (c.kind == change_kind::replace)
    return x.find_member(c.other);
  return std::nullopt;
}

namespace {

bool changes_replication(const member_change& c, const keyspace& ks) {
  return c.kind == change_kind::replication
         && c.member == id_of_group(group_of(ks));
}

/// Its records stay where they are stored.
void set_replication(keyspace& ks, const replication_spec& x) {
  auto group = group_of(ks);
  ks.replication = x;
  ks.own_group = group == group_id(x) ? 0 : group;
}

} // namespace

const replication_spec& replication_after_change(const epoch& x,
                                                 const keyspace& ks) {
  return !x.changes.empty() && changes_replication(x.changes.front(), ks)
           ? x.changes.front().replication
           : ks.replication;
}

std::vector<std::string> keyspaces_of(const epoch& x, const member_change& c) {
  std::vector<std::string> result;
  for (const auto& ks : x.keyspaces)
    if (!ks.removed && changes_replication(c, ks))
      result.push_back(ks.name);
  return result;
}

std::vector<keyspace> keyspaces_after_change(const epoch& x) {
  auto result = x.keyspaces;
  for (auto& ks : result)
    if (!x.changes.empty() && changes_replication(x.changes.front(), ks))
      set_replication(ks, x.changes.front().replication);
  return result;
}

bool in_one_batch(const member_change& x, const member_change& y) {
  auto stands_alone = [](const member_change& c) {
    return c.kind == change_kind::weight || c.kind == change_kind::replication;
  };
  return x.since == y.since && !stands_alone(x) && !stands_alone(y);
}

size_t end_of_batch(const epoch& x, size_t first) {
  auto end = std::min(first + 1, x.changes.size());
  while (end < x.changes.size()
         && in_one_batch(x.changes[end - 1], x.changes[end]))
    ++end;
  return end;
}

std::vector<member_change> active_batch(const epoch& x) {
  return {x.changes.begin(),
          x.changes.begin() + static_cast<ptrdiff_t>(end_of_batch(x))};
}

size_t count_changes(const epoch& x) {
  size_t result = 0;
  for (size_t i = 0; i < x.changes.size(); i = end_of_batch(x, i))
    ++result;
  return result;
}

std::vector<member_index> waiting_members(const epoch& x) {
  std::set<uuid> named;
  for (const auto& c : x.changes)
    named.insert(c.member);
  std::vector<member_index> result;
  for (size_t i = 0; i < x.members.size(); ++i)
    if (x.members[i].state == member_state::joining
        && named.count(x.members[i].id) == 0)
      result.push_back(static_cast<member_index>(i));
  return result;
}

std::vector<member> members_after_change(const epoch& x) {
  std::map<uuid, member_change> entries;
  for (const auto& c : active_batch(x)) {
    entries.emplace(c.member, c);
    if (c.kind == change_kind::replace)
      entries.emplace(c.other, c);
  }
  auto result = x.members;
  for (auto& m : result) {
    m.ring_share = m.next_ring_share;
    auto i = entries.find(m.id);
    if (i == entries.end() || i->second.kind == change_kind::replication)
      continue;
    if (i->second.kind == change_kind::weight)
      m.weight = i->second.weight;
    else if (m.state == member_state::joining)
      m.state = member_state::up;
    else
      m.state = member_state::removed;
  }
  return result;
}

void apply_first_change(epoch& x) {
  x.members = members_after_change(x);
  x.keyspaces = keyspaces_after_change(x);
  x.changes.erase(x.changes.begin(),
                  x.changes.begin() + static_cast<ptrdiff_t>(end_of_batch(x)));
  x.lost.clear();
}

std::vector<member> members_before_change(const epoch& x) {
  auto result = x.members;
  for (auto& id : x.lost)
    result[x.find_member(id).value()].state = member_state::leaving;
  return result;
}

std::vector<bool> lost_members(const epoch& x) {
  std::vector<bool> result(x.members.size());
  for (auto& id : x.lost)
    result[x.find_member(id).value()] = true;
  return result;
}

epoch target_of(const epoch& x) {
  auto result = x;
  for (auto& m : result.members) {
    m.ring_share = m.next_ring_share;
    if (m.state == member_state::joining)
      m.state = member_state::up;
    else if (m.state == member_state::leaving)
      m.state = member_state::removed;
  }
  for (auto& c : x.changes)
    if (c.kind == change_kind::weight)
      if (auto i = x.find_member(c.member))
        result.members[*i].weight = c.weight;
  for (const auto& c : x.changes)
    for (auto& ks : result.keyspaces)
      if (changes_replication(c, ks))
        set_replication(ks, c.replication);
  result.changes.clear();
  result.lost.clear();
  result.holds_joins = false;
  return result;
}

} // namespace covey::core
