// What makes an epoch unusable.

#include "covey/core/base/name.hpp"
#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/cluster/ring/keyspace_options.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/cluster/ring/port_keyspaces.hpp"
#include "covey/core/cluster/ring/slot.hpp"

#include <algorithm>
#include <set>

namespace covey::core {

namespace {

constexpr uint32_t max_weight = 64;
// Keeps a member_index in range, and a ring within 16 million virtual nodes.
constexpr uint64_t max_total_weight = 65535;
/// Collects the problems of one epoch.
class validator {
public:
  explicit validator(const epoch& x) : epoch_(x) {
    for (auto& m : x.members)
      if (holds_slots(m)) {
        ++members_in_[m.data_centre];
        ++holders_;
      }
    for (auto& c : x.changes)
      if (c.kind == change_kind::replace)
        replaced_.insert(c.other);
  }

  std::vector<std::string> run() {
    check_members();
    for (auto& m : epoch_.members)
      check_member(m);
    check_keyspaces();
    for (auto& k : epoch_.keyspaces)
      check_keyspace(k);
    check_changes();
    check_lost();
    check_scaling();
    if (auto line = problem_of(epoch_.access); !line.empty())
      problem(std::move(line));
    return std::move(problems_);
  }

private:
  void problem(std::string line) {
    problems_.push_back(std::move(line));
  }

  void check_name(const std::string& what, const std::string& name) {
    if (!is_name(name))
      problem(
        what + " \"" + name
        + "\": invalid name; use 1 to 64 characters from A-Z a-z 0-9 . _ -");
  }

  void check_members() {
    auto& xs = epoch_.members;
    if (holders_ == 0)
      problem("no members: configure at least one");
    if (xs.size() > max_members)
      problem(std::to_string(xs.size())
              + " members, including removed members: "
              + std::to_string(max_members) + " is the limit");
    uint64_t weight = 0;
    for (auto& m : xs)
      weight += std::max(m.weight, 1u);
    if (weight > max_total_weight)
      problem("the total member weight is " + std::to_string(weight)
              + ", which exceeds 65535; lower the weights");
    auto sorted = std::is_sorted(xs.begin(), xs.end(), [](auto& x, auto& y) {
      return x.name < y.name;
    });
    // Later epochs append.
    if (epoch_.id.number <= 1 && !sorted)
      problem("the members are not sorted by name: sort them");
  }

  void check_member(const member& x) {
    auto label = "member " + x.name;
    check_name("member", x.name);
    if (x.state > member_state::removed)
      problem(label + ": invalid state; the epoch is damaged");
    if (x.state != member_state::removed && replaced_.count(x.id) == 0)
      check_place(label, x);
    if (!x.id)
      problem(label + ": missing id; assign a unique id");
    else if (auto [i, fresh] = ids_.emplace(x.id, x.name); !fresh)
      problem(label + ": id " + to_string(x.id) + " is also used by member "
              + i->second + "; ids must be unique");
    if (x.weight < 1 || x.weight > max_weight)
      problem(label + ": weight " + std::to_string(x.weight)
              + " is out of range; use 1 to 64");
    if (std::min(x.ring_share, x.next_ring_share) < min_ring_share
        || std::max(x.ring_share, x.next_ring_share) > full_ring_share
        || (epoch_.changes.empty() && x.ring_share != x.next_ring_share))
      problem(label + ": invalid ring share; the epoch is damaged");
    if (!x.rack.empty())
      check_name(label + ": rack", x.rack);
    if (!x.data_centre.empty())
      check_name(label + ": data centre", x.data_centre);
  }

  void check_place(const std::string& label, const member& x) {
    if (!names_.insert(x.name).second)
      problem(label + ": two members have this name; rename one");
    auto address = x.host + ":" + std::to_string(x.port);
    if (auto [i, fresh] = addresses_.emplace(address, x.name); !fresh)
      problem(label + ": address " + address + " is also used by member "
              + i->second + "; addresses must be unique");
  }

  void check_scaling() {
    const auto& order = epoch_.scales.order;
    for (const auto* name : {&order.data_centre, &order.rack})
      if (!name->empty())
        check_name("location of the new node:", *name);
  }

  void check_changes() {
    if (count_changes(epoch_) > max_changes)
      problem("more than " + std::to_string(max_changes)
              + " membership changes are pending; wait for some to finish");
    std::map<uuid, member_state> expected;
    auto concerns = [&](const uuid& id, member_state state) {
      if (!expected.emplace(id, state).second)
        problem("two changes affect member " + to_string(id)
                + "; let the first finish");
    };
    for (auto& c : epoch_.changes) {
      auto joins
        = c.kind == change_kind::join || c.kind == change_kind::replace;
      if (c.kind < change_kind::join || c.kind > change_kind::replication)
        problem("a change has an unknown type; the epoch is damaged");
      else if (c.kind == change_kind::replication)
        check_new_replication(c);
      else if (c.kind == change_kind::recover)
        concerns(c.member, member_state::removed);
      else if (c.kind == change_kind::weight)
        concerns(c.member, member_state::up);
      else
        concerns(c.member,
                 joins ? member_state::joining : member_state::leaving);
      if (c.kind == change_kind::replace)
        concerns(c.other, member_state::leaving);
      if (c.kind == change_kind::weight ? c.weight < 1 || c.weight > max_weight
                                        : c.weight != 0)
        problem("new weight " + std::to_string(c.weight)
                + " is out of range; use 1 to 64");
      if (epoch_.id < c.since)
        problem("a change refers to a future epoch; the epoch is damaged");
    }
    for (auto& m : epoch_.members) {
      auto i = expected.find(m.id);
      auto state = i != expected.end() ? i->second : m.state;
      // Only a later epoch can have members that are waiting to join.
      auto idle = m.state == member_state::up
                  || m.state == member_state::removed
                  || (m.state == member_state::joining && epoch_.id.number > 1);
      if (state != m.state || (i == expected.end() && !idle))
        problem("member " + m.name
                + ": its state does not match the pending changes; the epoch "
                  "is damaged");
      if (i != expected.end())
        expected.erase(i);
    }
    for (auto& [id, state] : expected)
      problem("a change refers to member " + to_string(id)
              + ", which does not exist; the epoch is damaged");
  }

  /// Whether there are members for it is checked with the epoch in which it
  /// begins to hold.
  void check_new_replication(const member_change& c) {
    if (!changed_groups_.insert(c.member).second)
      problem("two changes affect the replication of the same keyspaces; let "
              "the first finish");
    if (std::none_of(epoch_.keyspaces.begin(), epoch_.keyspaces.end(),
                     [&](const keyspace& k) {
                       return id_of_group(group_of(k)) == c.member;
                     }))
      problem("a replication change matches no keyspace; the epoch is damaged");
    if (!parse_replication(to_string(c.replication)))
      problem("new replication " + to_string(c.replication)
              + " is invalid; use 1 to 16 replicas");
  }

  void check_lost() {
    auto& xs = epoch_.lost;
    if (!xs.empty() && epoch_.changes.empty())
      problem("members are marked as lost, but no change is in progress; the "
              "epoch is damaged");
    if (std::adjacent_find(xs.begin(), xs.end(),
                           [](auto& x, auto& y) {
                             return !(x < y);
                           })
        != xs.end())
      problem("the lost members are not sorted; the epoch is damaged");
    for (auto& id : xs)
      if (!epoch_.find_member(id))
        problem("a lost member " + to_string(id)
                + " does not exist; the epoch is damaged");
  }

  /// Those who are left after a disaster hold what they can.
  bool may_lack_members() const {
    return epoch_.id.generation > 1;
  }

  void check_keyspaces() {
    auto& xs = epoch_.keyspaces;
    if (xs.empty())
      problem("no keyspaces: configure at least one");
    if (!std::is_sorted(xs.begin(), xs.end(), [](auto& x, auto& y) {
          return x.name < y.name;
        }))
      problem("the keyspaces are not sorted by name: sort them");
  }

  void check_keyspace(const keyspace& x) {
    auto label = "keyspace " + x.name;
    check_name("keyspace", x.name);
    auto id = keyspace_id(x.name);
    if (auto [i, fresh] = keyspaces_.emplace(id, x.name); !fresh)
      problem(label + ": its id " + std::to_string(id)
              + " is also used by keyspace " + i->second
              + "; rename one of them");
    auto text = to_string(x.replication);
    auto group = group_of(x);
    if (x.own_group == group_id(x.replication))
      problem(label
              + ": its dedicated group id equals the shared group id; the "
                "epoch is damaged");
    if (auto [i, fresh] = groups_.emplace(group, text);
        !fresh && i->second != text)
      problem(label + ": the group id of replication " + text
              + " collides with that of replication " + i->second
              + "; change one of them");
    check_replication(label, x.replication);
    check_partitions(label, x);
    check_cache(label, x);
    check_feed(label, x);
    check_port(label, x);
    for (const auto& option : keyspace_options())
      if (option.tag != 0)
        check_option(label, option, x);
    if (x.default_ttl_s > max_default_ttl_s)
      problem(label + ": the default TTL of " + std::to_string(x.default_ttl_s)
              + " s exceeds 100 years; lower it");
    check_default(label + ": default read", x.default_read, x.replication);
    check_default(label + ": default write", x.default_write, x.replication);
  }

  void check_option(const std::string& label, const keyspace_option& option,
                    const keyspace& x) {
    auto text = option.value_in(x);
    const auto& values = option.values;
    if (text != option.initial && !option.applies_to(x.policy))
      problem(label + ": the policy " + to_string(x.policy) + " has no "
              + option.key + "; omit it");
    else if (values.is == option_values::kind::number
             && (std::stoull(text) < values.min
                 || std::stoull(text) > values.max))
      problem(label + ": " + option.requirement());
  }

  void check_port(const std::string& label, const keyspace& x) {
    if (!x.layout.is_ordered
        && !(x.table_max_mb.empty() && x.table_max_rate.empty()))
      problem(label
              + ": only an ordered keyspace has tables; omit their quotas");
    if (x.serves.empty())
      return;
    if (auto why = why_unsuitable(x, x.serves); !why.empty())
      problem(why);
    for (const auto& other : epoch_.keyspaces)
      if (other.serves == x.serves && other.name < x.name)
        problem(label + ": keyspace " + other.name + " also serves " + x.serves
                + "; choose one of them");
  }

  void check_cache(const std::string& label, const keyspace& x) {
    if (!x.is_cache() && x.cache_mb != default_cache_mb)
      problem(label
              + ": only a cache keyspace has a cache size; set the policy to "
                "cache, or omit the size");
    else if (x.cache_mb == 0 || x.cache_mb > max_cache_mb)
      problem(label + ": a cache of " + std::to_string(x.cache_mb)
              + " MB is not possible; use 1 to "
              + std::to_string(max_cache_mb));
    if (x.layout.is_ordered && x.eviction != eviction_policy::noeviction)
      problem(
        label
        + ": an ordered keyspace cannot evict keys, because DynamoDB tables "
          "would lose their definitions; omit the eviction policy");
    if (x.is_cache() && x.quota.max_mb != 0)
      problem(label
              + ": a cache evicts items instead of refusing writes; limit it "
                "with cache-mb, not max-mb");
    if (x.is_cache() && x.replication.replicas() != 1)
      problem(label
              + ": a cache keeps one copy of each item; omit the replication, "
                "or name one data centre as in dc1:1");
    else if (x.is_client_sharded() && x.replication.total == 0)
      problem(
        label
        + ": with the sharding client, every node stores items; set the "
          "replication to 1, and give clients the nodes of their data centre");
  }

  void check_feed(const std::string& label, const keyspace& x) {
    const auto& feed = x.feed;
    if (feed.is_on() && !x.is_linearizable())
      problem(label
              + ": only a linearizable keyspace has a change feed; set the "
                "policy to linearizable, or omit the feed");
    else if (!feed.is_on() && feed != feed_settings{})
      problem(label
              + ": the change feed is off and has no retention; set the feed "
                "to keys, new or both, or omit its retention and size");
    else if (feed.retention_s == 0 || feed.retention_s > max_feed_retention_s
             || feed.max_mb == 0 || feed.max_mb > max_feed_mb)
      problem(label + ": the change feed's retention must be 1 to "
              + std::to_string(max_feed_retention_s) + " s and 1 to "
              + std::to_string(max_feed_mb) + " MB");
  }

  void check_partitions(const std::string& label, const keyspace& x) {
    auto n = x.partitions;
    if (n != 1 && !x.is_linearizable())
      problem(label
              + ": only a linearizable keyspace has partitions; set the "
                "policy to linearizable, or omit the partitions");
    else if (n == 0 || n > std::min(max_partitions, slot_count)
             || (n & (n - 1)) != 0)
      problem(label + ": " + std::to_string(n)
              + " partitions are not possible; use a power of two up to 1024");
    else if (n > 1 && !x.hash_tags)
      problem(label + ": several partitions need hash tags; turn them on");
    else if ((x.layout.is_ordered || x.layout.has_transactions)
             && !x.is_linearizable())
      problem(label
              + ": only a linearizable keyspace can be ordered or have "
                "transactions; set the policy to linearizable");
    else if (x.layout.is_ordered && (n > 1 || !x.layout.has_transactions))
      problem(label
              + ": an ordered keyspace begins with one partition and has "
                "transactions; omit both settings, and split it afterwards");
    else if (x.layout.has_transactions && !x.layout.may_split)
      problem(
        label
        + ": an ordered keyspace, or one with transactions across partitions, "
          "must allow splits; set the splits to manual or auto");
    else if (x.layout.may_split && !x.is_linearizable())
      problem(label
              + ": only a linearizable keyspace has partitions to split; set "
                "the policy to linearizable, or omit the splits");
    else if (x.layout.may_split && !x.hash_tags)
      problem(label
              + ": splits and transactions across partitions need hash tags; "
                "copy the data into a new keyspace "
                "with 'covey keyspace convert "
              + (x.layout.has_transactions ? "--transactions on'"
                                           : "--splits manual'"));
    else if (const auto& limits = x.layout.limits;
             !limits.is_automatic && limits != split_limits{})
      problem(label
              + ": only automatic splits have limits; set the splits to auto, "
                "or omit the limits");
    else if (limits.max_mb == 0 || limits.max_mb > max_split_mb
             || limits.max_ops == 0 || limits.max_ops > max_split_ops)
      problem(label + ": the limits for splits must be 1 to "
              + std::to_string(max_split_mb) + " MB and 1 to "
              + std::to_string(max_split_ops) + " commands per second");
    else if (!has_valid_layout(x))
      problem(label + ": invalid partition ranges; the epoch is damaged");
    if (x.founders.size() > max_replicas || x.instance > epoch_.id.number)
      problem(label + ": invalid Raft founders; the epoch is damaged");
    if (!x.places.is_valid(epoch_.id)
        || (x.places.is_on() && !x.is_linearizable()))
      problem(label + ": invalid places of partitions; the epoch is damaged");
    if (x.is_closing() ? x.instance == 0 || epoch_.id < x.closing_since
                       : x.closes_for_good)
      problem(label + ": invalid closing state; the epoch is damaged");
  }

  void check_replication(const std::string& label, const replication_spec& x) {
    if (x.total > 0 && !x.per_data_centre.empty()) {
      problem(label + ": replication is both " + std::to_string(x.total)
              + " and " + to_string(x) + "; keep one");
      return;
    }
    // Summed wider than replicas() does: the numbers are not checked yet.
    uint64_t replicas = x.total;
    for (auto& [name, n] : x.per_data_centre) {
      replicas += n;
      check_data_centre(label, name, n);
    }
    if (replicas < 1 || replicas > max_replicas)
      problem(label + ": replication " + to_string(x) + " specifies "
              + std::to_string(replicas) + " replicas; use 1 to 16");
    else if (x.total > holders_ && !may_lack_members())
      problem(label + ": replication " + to_string(x) + " exceeds the "
              + std::to_string(holders_) + " members; lower it or add members");
  }

  void check_data_centre(const std::string& label, const std::string& name,
                         uint32_t replicas) {
    auto i = members_in_.find(name);
    auto where = label + ": replication in data centre " + name;
    check_name(where, name);
    if (replicas == 0)
      problem(where + " is 0; omit the data centre instead");
    else if (may_lack_members())
      return;
    else if (i == members_in_.end())
      problem(where
              + ": the data centre has no members; add members or omit it");
    else if (replicas > i->second)
      problem(where + ": " + std::to_string(replicas) + " exceeds its "
              + std::to_string(i->second)
              + " members; lower it or add members");
  }

  void check_default(const std::string& label, const consistency& x,
                     const replication_spec& replication) {
    auto counts = x.level == consistency_level::number;
    uint32_t needed = counts ? x.count : 0;
    if (x.level >= consistency_level::one
        && x.level <= consistency_level::three)
      needed = static_cast<uint32_t>(x.level);
    if (x.level == consistency_level::keyspace_default
        || x.level > consistency_level::number || (counts && x.count == 0))
      problem(label + " " + to_string(x)
              + ": not a valid default consistency level; use a level such as "
                "QUORUM");
    else if (needed > replication.replicas())
      problem(label + " " + to_string(x)
              + " needs more replicas than replication "
              + to_string(replication) + "; lower it");
  }

  const epoch& epoch_;
  std::map<std::string, size_t> members_in_;
  size_t holders_ = 0;
  std::set<uuid> replaced_;
  std::set<std::string> names_;
  std::map<std::string, std::string> addresses_;
  std::map<uuid, std::string> ids_;
  std::map<uint32_t, std::string> keyspaces_;
  std::map<uint32_t, std::string> groups_;
  std::set<uuid> changed_groups_;
  std::vector<std::string> problems_;
};

} // namespace

std::vector<std::string> validate(const epoch& x) {
  return validator{x}.run();
}

} // namespace covey::core
