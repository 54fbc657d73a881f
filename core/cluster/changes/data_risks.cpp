#include "covey/core/cluster/changes/data_risks.hpp"

#include "covey/core/base/text.hpp"
#include "covey/core/cluster/changes/keyspace_change.hpp"
#include "covey/core/cluster/ring/feature.hpp"
#include "covey/core/cluster/ring/keyspace_options.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"

#include <algorithm>
#include <tuple>

namespace covey::core {

namespace {

using risk_condition = data_risk::condition;

bool shortens_feed(const feed_settings& from, const feed_settings& to) {
  // The default size is no limit while the disks have room.
  auto limit_mb = [](const feed_settings& x) {
    return x.max_mb == feed_settings{}.max_mb ? UINT32_MAX : x.max_mb;
  };
  return from.is_on()
         && (!to.is_on() || to.retention_s < from.retention_s
             || limit_mb(to) < limit_mb(from));
}

/// 0 means no limit.
bool lowers_limit(uint64_t from, uint64_t to) {
  return to != 0 && (from == 0 || to < from);
}

bool drops_replicas(const epoch& x, const keyspace& from, const keyspace& to) {
  return to.replication.replicas() < from.replication.replicas()
         || std::any_of(x.members.begin(), x.members.end(), [&](const auto& m) {
              return holds_slots(m) && may_have_replicas(from, m.data_centre)
                     && !may_have_replicas(to, m.data_centre);
            });
}

void add_keyspace_risks(const epoch& x, const keyspace& from,
                        const keyspace& to, std::vector<data_risk>& out) {
  auto add = [&](risk_condition when, const std::string& text) {
    out.push_back(
      {when, to.name, "keyspace " + to.name + text, to.quota.max_mb});
  };
  if (to.removed || to.closes_for_good)
    return add(risk_condition::always, " is removed, which deletes data");
  auto quota = std::to_string(to.quota.max_mb) + " MB";
  auto has_less_room = lowers_limit(from.quota.max_mb, to.quota.max_mb);
  if (shortens_feed(from.feed, to.feed))
    add(risk_condition::always,
        " has a shorter change feed or none, which deletes data");
  else if (to.feed.is_on() && from.feed.is_on() && has_less_room
           && feed_limit_mb(to) < feed_limit_mb(from))
    add(risk_condition::has_keys,
        " has a quota that shortens its change feed, which deletes data");
  // The reported size lags, so a cache that is kept full may look empty.
  if (to.evicts() && (has_less_room || from.eviction != to.eviction))
    add(from.evicts() ? risk_condition::has_keys
                      : risk_condition::is_near_quota,
        " evicts keys to stay within " + quota + ", which deletes data");
  if (to.standby != from.standby && (from.standby == 0 || to.standby == 1))
    add(risk_condition::has_keys, " becomes a standby, which refuses clients "
                                  "and lets a restore replace its data");
  if (lowers_limit(from.default_ttl_s, to.default_ttl_s))
    add(risk_condition::has_keys, " lets new values expire after "
                                    + std::to_string(to.default_ttl_s)
                                    + " s, which deletes data");
  if (to.is_cache()
      && (from.cache_mb != to.cache_mb || from.sharding != to.sharding
          || from.replication != to.replication))
    add(risk_condition::has_keys, " drops cached items, which deletes data");
  else if (drops_replicas(x, from, to))
    add(risk_condition::has_keys, " loses replicas, which deletes their data");
}

void add_port_risk(const std::string& port, const std::string& from,
                   const std::string& to, std::vector<data_risk>& out) {
  if (from == to || from.empty())
    return;
  auto text = port + " serves "
              + (to.empty() ? "no keyspace" : "keyspace " + to) + " instead of "
              + from + ", so its applications see other data";
  out.push_back({risk_condition::has_keys, from, text});
  if (!to.empty())
    out.push_back({risk_condition::has_keys, to, text});
}

/// 0 if the cluster sets none.
uint64_t stream_budget_mb(const epoch& x) {
  auto setting = x.settings.find("dynamodb.stream-budget-mb");
  return setting == x.settings.end()
           ? 0
           : static_cast<uint64_t>(to_integer(setting->second).value_or(0));
}

} // namespace

std::vector<data_risk> data_risks(const epoch& from, const epoch& to,
                                  const port_keyspaces& configured) {
  std::vector<data_risk> result;
  const auto before = target_of(from);
  const auto after = target_of(to);
  for (const auto& old : before.keyspaces)
    if (!old.removed && !old.closes_for_good)
      add_keyspace_risks(after, old, *after.find_keyspace(old.name), result);
  auto x = served_keyspaces(before, configured);
  auto y = served_keyspaces(after, configured);
  y.databases.resize(x.databases.size());
  for (size_t i = 0; i < x.databases.size(); ++i)
    add_port_risk("redis:" + std::to_string(i), x.databases[i], y.databases[i],
                  result);
  add_port_risk("memcached", x.memcached, y.memcached, result);
  add_port_risk("dynamodb", x.dynamodb, y.dynamodb, result);
  if (auto budget = stream_budget_mb(to);
      lowers_limit(stream_budget_mb(from), budget))
    result.push_back({risk_condition::is_near_stream_budget, x.dynamodb,
                      "the streams of each table are trimmed to "
                        + std::to_string(budget) + " MB, which deletes data",
                      budget});
  // Other nodes may open ports that this node does not.
  for (const auto& ks : after.keyspaces)
    for (const auto& old : before.keyspaces)
      if (!ks.serves.empty() && old.serves == ks.serves)
        add_port_risk(ks.serves, old.name, ks.name, result);
  // A port whose keyspace did not exist has served nothing.
  result.erase(std::remove_if(result.begin(), result.end(),
                              [&before](const data_risk& risk) {
                                const auto* ks
                                  = before.find_keyspace(risk.keyspace);
                                return ks == nullptr || ks->removed;
                              }),
               result.end());
  return result;
}

std::string why_edit_endangers_data(const epoch& used, const epoch& edited) {
  auto has_same_place = [](const member& x, const member& y) {
    return std::tie(x.id, x.rack, x.data_centre, x.weight)
           == std::tie(y.id, y.rack, y.data_centre, y.weight);
  };
  if (used.members.size() + edited.members.size() > 2
      && !std::equal(used.members.begin(), used.members.end(),
                     edited.members.begin(), edited.members.end(),
                     has_same_place))
    return "the members differ, which would hide stored keys; restore the old "
           "list, and add or remove members as docs/how-to/resize.md describes";
  for (const auto& old : used.keyspaces) {
    const auto* next = edited.find_keyspace(old.name);
    if (old.is_cache())
      continue;
    if (next == nullptr)
      return "keyspace " + old.name
             + " is missing, which would hide its keys; restore its section, "
               "and use 'covey keyspace remove'";
    // The store refuses these, and another replication.
    if (next->is_cache() || next->is_linearizable() != old.is_linearizable())
      continue;
    if (next->policy != old.policy || next->hash_tags != old.hash_tags)
      return "keyspace " + old.name
             + " has another policy or hash-tags setting, which would hide or "
               "drop stored values; restore the old settings, and copy the "
               "keys into a new keyspace";
    auto altered = *next;
    altered.replication = old.replication;
    std::vector<data_risk> risks;
    add_keyspace_risks(edited, old, altered, risks);
    if (!risks.empty())
      return risks.front().text
             + "; restore the old setting, and use 'covey keyspace alter "
               "--delete-data'";
  }
  return {};
}

} // namespace covey::core
