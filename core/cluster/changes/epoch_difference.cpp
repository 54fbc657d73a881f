#include "covey/core/cluster/changes/epoch_difference.hpp"

#include "covey/core/cluster/changes/described_state.hpp"
#include "covey/core/cluster/changes/keyspace_change.hpp"
#include "covey/core/cluster/changes/place_change.hpp"
#include "covey/core/cluster/changes/split_change.hpp"
#include "covey/core/cluster/ring/member_address.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/cluster/ring/releases.hpp"

#include <algorithm>

namespace covey::core {

namespace {

std::string feed_limit_note(const keyspace& ks) {
  auto limit = feed_limit_mb(ks);
  if (!ks.feed.is_on() || limit == ks.feed.max_mb)
    return {};
  return "; its size quota limits the change feed to " + std::to_string(limit)
         + " MB for each partition";
}

const char* to_string(member_state x) {
  switch (x) {
    case member_state::joining:
      return "joining";
    case member_state::leaving:
      return "leaving";
    case member_state::removed:
      return "removed";
    default:
      return "up";
  }
}

bool is_given_up(const epoch& x, const member& m) {
  return std::any_of(x.changes.begin(), x.changes.end(),
                     [&](const member_change& c) {
                       return c.kind == change_kind::remove && c.member == m.id;
                     });
}

std::string tagged_difference(const keyspace& from, const keyspace& to) {
  std::string result;
  for (const auto& option : keyspace_options())
    if (auto text = option.value_in(to); option.tag != 0
                                         && option.key != "serves"
                                         && text != option.value_in(from)) {
      result += result.empty() ? "keyspace " + to.name + " has " : ", ";
      result += text.empty() ? "no " + option.key : option.key + ' ' + text;
    }
  return result;
}

/// "keyspaces carts and users are".
std::string names_of(const epoch& x, const member_change& c) {
  auto names = keyspaces_of(x, c);
  std::string result = names.size() == 1 ? "keyspace " : "keyspaces ";
  for (size_t i = 0; i < names.size(); ++i)
    result += (i == 0 ? "" : i + 1 == names.size() ? " and " : ", ") + names[i];
  return result + (names.size() == 1 ? " is" : " are");
}

std::string joins_difference(const epoch& from, const epoch& to) {
  if (from.holds_joins != to.holds_joins)
    return to.holds_joins ? "joins are held" : "joins are no longer held";
  auto still = waiting_members(to);
  std::string names;
  for (auto m : waiting_members(from))
    if (m < to.members.size() && to.members[m].id == from.members[m].id
        && to.members[m].state == member_state::joining
        && !std::binary_search(still.begin(), still.end(), m))
      names += (names.empty() ? "" : ", ") + to.members[m].name;
  return names.empty() ? names : "rebalancing starts for the join of " + names;
}

} // namespace

std::string scaling_difference(const epoch& from, const epoch& to) {
  auto name_of = [&to](const uuid& id) {
    auto m = to.find_member(id);
    return m ? to.members[*m].name : std::string{"(removed)"};
  };
  const auto& x = from.scales;
  const auto& y = to.scales;
  if (x.who != y.who && !y.who)
    return "the autoscaler no longer has a leader";
  if (x.who != y.who)
    return "member " + name_of(y.who) + " runs the autoscaler";
  if (x.paused != y.paused)
    return y.paused ? "autoscaling is paused" : "autoscaling is resumed";
  if (x.order.since == y.order.since)
    return y.order.what == scaling::add && y.failed && !x.failed
             ? "adding a node was aborted: its machine will be released unless "
               "the node joins"
             : std::string{};
  if (y.order.what == scaling::add) {
    auto where
      = y.order.data_centre.empty() ? "" : " in " + y.order.data_centre;
    if (!y.order.rack.empty())
      where += (where.empty() ? " in rack " : ", rack ") + y.order.rack;
    return "a node will be added" + where + ", for a total of "
           + std::to_string(y.order.members) + " nodes";
  }
  if (y.order.what == scaling::retire)
    return "member " + name_of(y.order.member) + " is to be retired";
  auto what = x.order.what == scaling::add
                ? std::string{"adding a node"}
                : "retiring member " + name_of(x.order.member);
  auto gone = to.find_member(x.order.member);
  if (y.failed && gone && to.members[*gone].state == member_state::removed)
    return what + " was aborted: its machine, " + address_of(to.members[*gone])
           + ", is left allocated; release it manually";
  return what + (y.failed ? " was aborted" : " completed");
}

std::string difference(const epoch& from, const epoch& to) {
  std::string result;
  auto add = [&](const std::string& text) {
    result += (result.empty() ? "" : "; ") + text;
  };
  for (auto& k : to.keyspaces) {
    const auto* old = from.find_keyspace(k.name);
    if (old == nullptr || (old->removed && !k.removed))
      add("keyspace " + k.name + " with replication "
          + to_string(k.replication));
    else if (old->policy != k.policy)
      add("keyspace " + k.name + " is emptied, and has the policy "
          + to_string(k.policy));
    else if (old->emptied_us != k.emptied_us)
      add("keyspace " + k.name + (k.removed ? " is removed" : " is emptied"));
    else if (k.is_closing()
             && (!old->is_closing()
                 || old->closes_for_good != k.closes_for_good))
      add(describe_closing(k));
    else if (old->is_closing() && !k.is_closing())
      add("keyspace " + k.name + " keeps its data");
    else if (old->read_only != k.read_only)
      add("keyspace " + k.name
          + (k.read_only ? " is read-only" : " accepts writes"));
    else if (old->instance != k.instance)
      add("the partitions of keyspace " + k.name + " are created");
    else if (old->replication != k.replication)
      add("keyspace " + k.name + " has replication "
          + to_string(k.replication));
    else if (old->cache_mb != k.cache_mb)
      add("keyspace " + k.name + " has " + std::to_string(k.cache_mb)
          + " MB on each node, and starts empty");
    else if (!(old->quota == k.quota))
      add("keyspace " + k.name
          + (k.quota.is_set() ? " has new quotas" : " has no quotas")
          + feed_limit_note(k));
    else if (auto split = split_difference(*old, k); !split.empty())
      add(split);
    else if (old->feed != k.feed)
      add("keyspace " + k.name
          + (!k.feed.is_on()     ? " has no change feed"
             : old->feed.is_on() ? " has new settings for its change feed"
                                 : " has a change feed")
          + feed_limit_note(k));
    else if (auto tagged = tagged_difference(*old, k); !tagged.empty())
      add(tagged);
    else if (old->serves == k.serves && !same_options(*old, k))
      add("new defaults for keyspace " + k.name);
    if (auto port = old != nullptr ? old->serves : ""; port != k.serves)
      add("keyspace " + k.name
          + (k.serves.empty() ? " no longer serves " + port
                              : " serves " + k.serves));
  }
  for (size_t i = 0; i < to.members.size(); ++i) {
    const auto& m = to.members[i];
    auto fresh = i >= from.members.size() || from.members[i].id != m.id;
    if (fresh || from.members[i].state != m.state)
      add("member " + m.name + " is "
          + (is_given_up(to, m) ? "being removed" : to_string(m.state)));
    else if (from.members[i].voter != m.voter
             && !std::binary_search(to.lost.begin(), to.lost.end(), m.id))
      add("member " + m.name + " has a new voter ID");
    else if (from.members[i].is_cache_suspended != m.is_cache_suspended)
      add("the cache slots of member " + m.name
          + (m.is_cache_suspended ? " move to the others" : " return to it"));
    else if (from.members[i].weight != m.weight)
      add("member " + m.name + " has weight " + std::to_string(m.weight));
    else if (from.members[i].ring_share != m.ring_share)
      add("member " + m.name + " has " + std::to_string(ring_share_percent(m))
          + "% of its share of the slots");
    else if (from.members[i].host != m.host || from.members[i].port != m.port)
      add("member " + m.name + " is at " + m.host + ":"
          + std::to_string(m.port));
  }
  for (auto& c : to.changes)
    if (c.kind == change_kind::weight && c.since == to.id)
      if (auto i = to.find_member(c.member))
        add(only_changes_shares(to, c)
              ? "slots are moving to disks with more room"
              : "member " + to.members[*i].name + " is changing to weight "
                  + std::to_string(c.weight));
  for (auto& c : to.changes)
    if (c.kind == change_kind::replication && c.since == to.id
        && std::none_of(from.changes.begin(), from.changes.end(),
                        [&](const member_change& old) {
                          return old.member == c.member;
                        }))
      add(names_of(to, c) + " changing to replication "
          + to_string(c.replication));
  if (auto joins = joins_difference(from, to); !joins.empty())
    add(joins);
  for (auto& id : to.lost)
    if (auto i = to.find_member(id);
        i && to.members[*i].state != member_state::removed
        && !std::binary_search(from.lost.begin(), from.lost.end(), id))
      add("the data of member " + to.members[*i].name + " is accepted as lost");
  if (std::any_of(to.keyspaces.begin(), to.keyspaces.end(),
                  [&](const keyspace& k) {
                    return k.recovery_era == to.id.number;
                  }))
    add("partitions without a majority continue from their best copy");
  if (auto scales = scaling_difference(from, to); !scales.empty())
    add(scales);
  if (auto places = places_difference(from, to); !places.empty())
    add(places);
  if (auto users = difference(from.access, to.access); !users.empty())
    add(users);
  for (const auto& line : setting_changes(from.settings, to.settings))
    add(line);
  auto recovered = !from.changes.empty()
                   && from.changes.front().kind == change_kind::recover
                   && from.id.generation == to.id.generation;
  if (result.empty() && recovered)
    return "the surviving data is fully replicated again after a forced "
           "removal";
  // The first change in a new cluster also records the version, which is no
  // news.
  if (result.empty() && from.version != to.version)
    return "the cluster version is " + release_of(to.version);
  if (result.empty() && from.changes.size() == to.changes.size())
    return "no change to members or keyspaces";
  return result.empty() ? "a change was cancelled" : result;
}

} // namespace covey::core
