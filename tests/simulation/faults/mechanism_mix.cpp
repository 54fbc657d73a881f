#include "covey/tests/simulation/faults/mechanism_mix.hpp"

#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/tests/simulation/checks/leftovers.hpp"

namespace covey::simulation {

namespace {

constexpr uint32_t bank_quota_mb = 1;
constexpr size_t filler_bytes = 12'000;
constexpr size_t max_added_partitions = 4;

} // namespace

core::keyspace draw_bank_keyspace(sim_net& net, const core::keyspace& model,
                                  const feature_set& drawn) {
  auto evicts = drawn.count(feature::eviction) > 0;
  core::keyspace result;
  result.name = bank_keyspace;
  result.replication = model.replication;
  result.policy = core::conflict_policy::linearizable;
  result.hash_tags = true;
  result.layout.may_split = result.layout.has_transactions = true;
  result.layout.is_ordered = !evicts && net.chance(50);
  result.partitions = result.layout.is_ordered || net.chance(30) ? 1 : 2;
  if (evicts) {
    // Accounts and receipts never expire, so they must never be evicted.
    result.eviction = core::eviction_policy::volatile_lru;
    result.quota.max_mb = bank_quota_mb;
  }
  if (drawn.count(feature::feed) > 0) {
    result.feed.content = core::feed_content::both;
    // A partition merges only after its feed was silent for the retention.
    result.feed.retention_s
      = drawn.count(feature::partition_merge) > 0 && net.chance(70)
          ? 1
          : core::max_feed_retention_s;
  }
  return result;
}

mechanism_mix::mechanism_mix(sim_net& net, sim_cluster& cluster,
                             sim_caller& caller, const feature_set& drawn)
  : net_(net), cluster_(cluster), caller_(caller), drawn_(drawn),
    transfers_(net, cluster, caller, has(feature::transaction)),
    damage_(net, cluster, drawn), watch_(net, cluster) {
  if (has(feature::feed))
    feed_.emplace(net, caller, bank());
}

core::keyspace mechanism_mix::bank() const {
  return *cluster_.newest_ever()->epoch().find_keyspace(bank_keyspace);
}

wire::PutRequest mechanism_mix::next_filler() {
  // With one hash tag, they exceed the quota even while the leaders know
  // nothing of the other partitions, as after a split.
  auto result
    = make_put(bank_keyspace, "filler{0}" + std::to_string(++fillers_),
               std::string(filler_bytes, '.'));
  result.set_ttl_ms(uint64_t{24} * 3'600'000);
  return result;
}

void mechanism_mix::propose_split(const core::keyspace& ks) {
  auto key = transfer_workload::account_key(net_.random()()
                                            % transfer_workload::account_count);
  core::begin_split split{ks.name};
  // Some new partitions have no account, and so can merge despite a feed.
  if (ks.layout.is_ordered)
    split.after_key = std::move(key);
  else
    split.slot = core::slot_of(key, true) + net_.random()() % 2;
  if (auto node = cluster_.pick_serving())
    cluster_.propose(*node, split);
}

std::string mechanism_mix::prepare() {
  size_t wanted = has(feature::partition_merge)   ? 3
                  : has(feature::partition_split) ? 1
                                                  : 0;
  for (auto limit = net_.now() + std::chrono::minutes{2};
       bank().instance == 0 || bank().layout.added.size() < wanted;) {
    if (net_.now() >= limit)
      return "the bank is not founded, or does not split, without any fault";
    if (bank().instance != 0 && !bank().layout.pending)
      propose_split(bank());
    net_.run_for(std::chrono::milliseconds{200});
  }
  while (has(feature::eviction)
         && fillers_ * filler_bytes < (uint64_t{bank_quota_mb} << 20))
    caller_.call_all(std::vector{next_filler(), next_filler(), next_filler()});
  return !feed_ || feed_->begin() ? "" : "the feed's partitions are not found";
}

void mechanism_mix::begin_period(std::chrono::milliseconds duration) {
  damage_.begin_period();
  cut_lines_.clear();
  cut_from_ = net_.now() + duration * (net_.random()() % 40) / 100;
  auto size = cluster_.size();
  auto first = static_cast<host>(net_.random()() % size);
  for (host i = 1; has(feature::relay) && i <= size / 2; ++i)
    cut_lines_.emplace_back(first, (first + i) % size);
}

void mechanism_mix::change_ranges(const core::keyspace& ks) {
  const auto& layout = ks.layout;
  auto node = cluster_.pick_serving();
  if (!node)
    return;
  if (layout.pending || layout.merge) {
    auto era = layout.merge ? layout.merge->era : layout.pending->target.era;
    if (has(feature::cancel) && net_.chance(10))
      cluster_.propose(*node, core::end_split{ks.name, era});
  } else if (has(feature::partition_merge) && !layout.added.empty()
             && net_.chance(50)) {
    const auto& source = layout.added[net_.random()() % layout.added.size()];
    cluster_.propose(*node, core::begin_merge{ks.name, source.id});
  } else if (has(feature::partition_split)
             && layout.added.size() < max_added_partitions) {
    propose_split(ks);
  }
}

void mechanism_mix::act() {
  transfers_.act();
  damage_.act();
  if (feed_)
    feed_->act();
  if (has(feature::eviction) && net_.chance(30))
    caller_.send(next_filler(), [](const wire::PutReply&) {});
  // A keyspace has one split or merge at a time, so it takes two keyspaces to
  // make them overlap.
  auto view = cluster_.newest_ever();
  for (const auto& ks : view->keyspaces())
    if (ks.layout.may_split && net_.chance(ks.name == bank_keyspace ? 15 : 5))
      change_ranges(ks);
  // The other faults mend all lines when they end.
  if (net_.now() >= cut_from_)
    for (auto [x, y] : cut_lines_) {
      net_.cut(x, y);
      net_.cut(y, x);
    }
}

feature_set mechanism_mix::take_active(std::optional<host> restored) {
  auto result = watch_.take();
  if (damage_.is_in_effect())
    result.insert(feature::damage);
  if (transfers_.take_spanning())
    result.insert(feature::transaction);
  if (feed_ && feed_->take_progress())
    result.insert(feature::feed);
  if (restored && cluster_.is_up(*restored)
      && !find_damage(cluster_.context(*restored)).empty())
    result.insert(feature::restore);
  return result;
}

std::string mechanism_mix::find_unfinished(host n) {
  // The other nodes need not wait for their turn to find their damage.
  for (host other = 0; other < cluster_.size(); ++other)
    if (cluster_.is_up(other)) {
      cluster_.engine(other).scrub();
      cluster_.engine(other).flush();
    }
  if (!cluster_.disk(n).damage.empty())
    return "has not repaired" + cluster_.disk(n).damage.describe();
  auto view = cluster_.newest_ever();
  for (const auto& ks : view->keyspaces())
    if (ks.layout.pending || ks.layout.merge)
      return "or another node does not finish a split or merge of " + ks.name;
  for (const auto& x : cluster_.context(n).cluster.partition_hosts.replicas())
    if (x.locks.parts != 0)
      return "keeps a part of a transaction in partition "
             + std::to_string(x.partition);
  return {};
}

std::string mechanism_mix::check() {
  auto found = transfers_.check();
  return found.empty() && feed_ ? feed_->check(transfers_.final_values())
                                : found;
}

} // namespace covey::simulation
