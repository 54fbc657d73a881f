#include "covey/core/cluster/changes/change_warnings.hpp"

#include "covey/core/cluster/changes/data_loss.hpp"
#include "covey/core/cluster/changes/given_up.hpp"
#include "covey/core/cluster/changes/keyspace_change.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/cluster/ring/stale_reads.hpp"

#include <algorithm>
#include <set>

namespace covey::core {

namespace {

using warning_list = std::vector<std::string>;

bool is_leaderless_policy(const keyspace& ks) {
  return !ks.is_linearizable() && !ks.is_cache();
}

/// The keyspace as it will be once a pending replication change has ended.
keyspace with_final_replication(const epoch& x, keyspace ks) {
  auto group = id_of_group(group_of(ks));
  for (const auto& c : x.changes)
    if (c.kind == change_kind::replication && c.member == group
        && !ks.is_cache())
      ks.replication = c.replication;
  return ks;
}

/// The fewest replicas that satisfy the level.
uint32_t fewest_responses(const consistency& x, const replication_spec& spec) {
  auto majority = spec.replicas() / 2 + 1;
  auto least = majority;
  uint32_t sum = 0;
  for (const auto& [name, count] : spec.per_data_centre) {
    least = std::min(least, count / 2 + 1);
    sum += count / 2 + 1;
  }
  switch (x.level) {
    case consistency_level::one:
    case consistency_level::two:
    case consistency_level::three:
      return static_cast<uint32_t>(x.level);
    case consistency_level::number:
      return x.count;
    case consistency_level::all:
      return spec.replicas();
    case consistency_level::local_one:
      return 1;
    case consistency_level::local_quorum:
      return least;
    case consistency_level::each_quorum:
      return std::max(sum, majority);
    default:
      return majority;
  }
}

uint32_t copies_of_a_write(const keyspace& ks) {
  return fewest_responses(ks.is_linearizable()
                            ? consistency{consistency_level::quorum, 0}
                            : ks.default_write,
                          ks.replication);
}

/// Where a read at the default level meets every write at the default level.
enum class level_overlap : uint8_t { nowhere, in_data_centre, everywhere };

level_overlap overlap_of_defaults(const keyspace& ks) {
  auto count = [&ks](consistency_level x) {
    return (ks.default_read.level == x ? 1 : 0)
           + (ks.default_write.level == x ? 1 : 0);
  };
  auto local = count(consistency_level::local_quorum);
  if (fewest_responses(ks.default_read, ks.replication) + copies_of_a_write(ks)
        > ks.replication.replicas()
      || (local == 1 && count(consistency_level::each_quorum) == 1))
    return level_overlap::everywhere;
  return local == 2 ? level_overlap::in_data_centre : level_overlap::nowhere;
}

void warn_of_levels(const keyspace& from, const keyspace& to,
                    warning_list& out) {
  if (auto overlap = overlap_of_defaults(to);
      overlap < overlap_of_defaults(from))
    out.push_back("a read at " + to_string(to.default_read)
                  + " can miss a write that was acknowledged at "
                  + to_string(to.default_write)
                  + (overlap == level_overlap::in_data_centre
                       ? " in another data centre"
                       : ""));
  if (copies_of_a_write(to) == 1 && copies_of_a_write(from) > 1
      && to.replication.replicas() > 1)
    out.emplace_back("a write is acknowledged by one replica, so it can be "
                     "lost with a single disk");
  if (from.strict_puts && !to.strict_puts)
    out.emplace_back("with sloppy quorums, a read can miss a write that was "
                     "acknowledged while a replica was down");
}

void warn_of_replication(const epoch& x, const keyspace& from,
                         const keyspace& to, warning_list& out) {
  if (auto n = to.replication.replicas(); n < from.replication.replicas())
    out.push_back("each key will have " + std::to_string(n) + " instead of "
                  + std::to_string(from.replication.replicas())
                  + " replicas, so "
                  + (n == 1 ? "the loss of a single disk loses data"
                            : "fewer nodes or disks may fail"));
  std::set<std::string> dropped;
  for (const auto& m : x.members)
    if (holds_slots(m) && may_have_replicas(from, m.data_centre)
        && !may_have_replicas(to, m.data_centre))
      dropped.insert(m.data_centre);
  auto leaders
    = parse_name_list(to.leaders).value_or(std::vector<std::string>{});
  for (const auto& name : leaders)
    if (dropped.count(name) != 0)
      out.push_back("data centre " + name
                    + " can no longer lead, although --leaders lists it");
  for (const auto& name : dropped)
    out.push_back("the replicas in data centre " + name + " are deleted"
                  + (to.is_linearizable()
                       ? ""
                       : ", so LOCAL levels no longer work for its clients"));
}

void warn_of_stale_reads(const keyspace& from, const keyspace& to,
                         warning_list& out) {
  auto limit_ms = worst_staleness_ms(to);
  // Founding gives a new keyspace its default.
  if (limit_ms > worst_staleness_ms(from) && from.instance == to.instance)
    out.push_back(
      "DynamoDB reads without ConsistentRead, Redis reads after READONLY and "
      "native reads at ONE or LOCAL_ONE can miss the writes of the last "
      + stale_reads_text(limit_ms)
      + (to.stale_reads_ms == automatic_stale_reads
           ? ", if a strong read would wait for another data centre"
           : ""));
}

void warn_of_cache(const keyspace& from, const keyspace& to,
                   warning_list& out) {
  if (from.cache_mb != to.cache_mb || from.sharding != to.sharding)
    out.emplace_back("all cached items are dropped");
  else if (from.placements != to.placements)
    out.emplace_back("cached items whose slot gets another owner are dropped");
}

void warn_of_expiry(const keyspace& from, const keyspace& to,
                    warning_list& out) {
  if (to.default_ttl_s == 0
      || (from.default_ttl_s != 0 && from.default_ttl_s <= to.default_ttl_s))
    return;
  out.push_back("values that are written without an expiry time from now on "
                "are deleted after "
                + std::to_string(to.default_ttl_s) + " s");
  if (to.layout.is_ordered && from.default_ttl_s == 0)
    out.emplace_back("a DynamoDB port that uses this keyspace refuses all "
                     "requests until --ttl-s is 0 again");
}

/// As it will be once a pending split has ended.
uint32_t final_feed_limit_mb(keyspace ks) {
  if (ks.layout.pending)
    ks.layout.added.push_back(ks.layout.pending->target);
  return feed_limit_mb(ks);
}

void warn_of_quota(const keyspace& from, const keyspace& to,
                   warning_list& out) {
  if (to.evicts()
      && (!from.evicts() || from.eviction != to.eviction
          || to.quota.max_mb < from.quota.max_mb))
    out.push_back("keys are deleted to keep it within "
                  + std::to_string(to.quota.max_mb) + " MB");
}

void warn_of_feed(const keyspace& before, const keyspace& after,
                  warning_list& out) {
  const auto& from = before.feed;
  const auto& to = after.feed;
  if (!from.is_on())
    return;
  if (!to.is_on()) {
    out.emplace_back("all records of the change feed are deleted, and its "
                     "readers cannot continue");
    return;
  }
  if (to.retention_s < from.retention_s
      || final_feed_limit_mb(after) < final_feed_limit_mb(before))
    out.emplace_back("records of the change feed beyond the new limit are "
                     "deleted, and readers that lack them get cursor_lost");
  if (to.content < from.content)
    out.push_back(
      std::string{"new records of the change feed have no "}
      + (to.content == feed_content::keys ? "values" : "old values"));
}

void warn_of_layout(const keyspace& from, const keyspace& to,
                    warning_list& out) {
  const auto& before = from.layout;
  const auto& now = to.layout;
  auto rules = describe_slot_rules(now.has_transactions);
  if (!from.has_slot_rules() && to.has_slot_rules())
    out.push_back(rules + ". Until the first split, 'covey keyspace alter "
                  + to.name
                  + (now.has_transactions ? " --transactions off" : "")
                  + " --splits off' undoes this");
  else if (before.has_transactions && !now.has_transactions && now.may_split)
    out.push_back("splits are still allowed, so " + rules);
  else if (!before.has_transactions && now.has_transactions
           && to.partitions + now.added.size() > 1)
    out.emplace_back("transactions across partitions cannot be turned off "
                     "again while it has several partitions");
  if (before.targets_founded == 0
      && (now.targets_founded != 0
          || (now.limits.is_automatic && !before.limits.is_automatic)))
    out.push_back(
      std::string{"after the first split, "}
      + (now.is_ordered ? "" : "splits cannot be turned off again, and ")
      + "a script fails if it uses an undeclared key of another partition");
}

/// The operator has confirmed the deletion of the keys themselves.
void warn_of_emptying(const keyspace& from, const keyspace& to,
                      warning_list& out) {
  if (from.instance != 0 && !to.is_closing())
    out.emplace_back("the change does not wait for the partitions, so replicas "
                     "that are only cut off go on serving the old data, and "
                     "their writes are lost");
  if (from.feed.is_on())
    out.emplace_back("all records of the change feed are deleted, and its "
                     "readers get no record of the deletion");
  if (!from.layout.added.empty() && !to.removed && !to.closes_for_good)
    out.push_back(
      "its splits are undone, and the number of partitions falls from "
      + std::to_string(from.partitions + from.layout.added.size()) + " to "
      + std::to_string(from.partitions));
}

/// Counts the members that are being removed as lost.
std::vector<slot_loss> new_slot_losses(const epoch& from, epoch to) {
  auto gone = given_up_since(to, 0);
  if (to.lost.size() <= from.lost.size()
      && gone.size() <= given_up_since(from, 0).size())
    return {};
  for (auto m : gone)
    to.lost.push_back(to.members[m].id);
  std::sort(to.lost.begin(), to.lost.end());
  return losses_of(to);
}

void warn_of_losses(const std::vector<slot_loss>& losses, const keyspace& ks,
                    bool is_recovered, warning_list& out) {
  auto worst = std::find_if(losses.begin(), losses.end(), [&ks](const auto& x) {
    return x.keyspace == ks.name;
  });
  if (worst != losses.end() && worst->left == 0)
    out.emplace_back(
      "the keys that have no replica on the remaining members are lost");
  else if (worst != losses.end()
           && worst->left + copies_of_a_write(ks) <= worst->replicas)
    out.push_back(
      "acknowledged writes can be lost, because some keys keep only "
      + std::to_string(worst->left) + " of their "
      + std::to_string(worst->replicas) + " replicas");
  if (is_recovered)
    out.push_back(
      std::string{"a partition without a majority continues from its best "
                  "copy, and can lose acknowledged writes"}
      + (ks.layout.has_transactions ? " or a part of a transaction" : ""));
}

void warn_of_settings_change(const epoch& x, const keyspace& from,
                             const keyspace& to, warning_list& out) {
  if (to.is_cache())
    warn_of_cache(from, to, out);
  else
    warn_of_replication(x, from, to, out);
  if (is_leaderless_policy(to))
    warn_of_levels(from, to, out);
  warn_of_stale_reads(from, to, out);
  warn_of_expiry(from, to, out);
  warn_of_quota(from, to, out);
  warn_of_feed(from, to, out);
  warn_of_layout(from, to, out);
}

} // namespace

std::string describe_slot_rules(bool has_transactions) {
  return std::string{
           "commands, scripts and MULTI blocks whose keys are in several "
           "partitions are slower and have lower limits; keys with the same "
           "{hash tag} stay together. SCAN, KEYS, DBSIZE and FLUSHDB are "
           "refused "
           "in MULTI and scripts. On the Redis cluster port, with a fixed "
           "number "
           "of partitions, in an ordered keyspace, or before 'covey upgrade "
           "finish', keys of several slots "
           "fail with CROSSSLOT"}
         + (has_transactions ? " except in MULTI, WATCH, MGET, MSET and DEL"
                             : "");
}

std::vector<std::string> warnings_of(const epoch& from, const epoch& to) {
  warning_list result;
  auto losses = new_slot_losses(from, to);
  for (const auto& ks : to.keyspaces) {
    const auto* old = from.find_keyspace(ks.name);
    if (old == nullptr || old->removed)
      continue;
    warning_list lines;
    if (old->emptied_us != ks.emptied_us
        || (ks.is_closing() && !old->is_closing()))
      warn_of_emptying(*old, ks, lines);
    else
      warn_of_settings_change(to, with_final_replication(from, *old),
                              with_final_replication(to, ks), lines);
    warn_of_losses(losses, ks, ks.recovery_era == to.id.number, lines);
    for (const auto& line : lines)
      result.push_back("keyspace " + ks.name + ": " + line);
  }
  return result;
}

} // namespace covey::core
