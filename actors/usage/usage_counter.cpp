#include "covey/actors/usage/usage_counter.hpp"

#include "covey/actors/cache/node_cache.hpp"
#include "covey/actors/linearizable/table_rows.hpp"
#include "covey/actors/node/keyspace_meters.hpp"
#include "covey/core/cluster/ring/partition_ranges.hpp"
#include "covey/core/linearizable/splits/owned_range.hpp"
#include "covey/core/usage/partition_ledger.hpp"

#include <algorithm>
#include <utility>

namespace covey {

namespace {

constexpr uint64_t usage_run_period_ms = 250;

/// False for the target of a pending split, and until the table shows a split
/// or merge that the epoch has published. Keys would otherwise count twice.
bool has_published_range(const core::keyspace& ks, uint32_t partition,
                         const std::optional<core::partition_bounds>& stored) {
  auto published = core::range_of_partition(ks, partition);
  if (stored)
    return !published.empty() && *stored == published;
  return partition < ks.partitions
         && published.end == core::first_slot_of_partition(ks, partition + 1);
}

bool has_garbage_rows(core::row_reader& table) {
  const std::string list{core::row_key::garbage};
  auto result = false;
  table.scan(list, core::prefix_end(list),
             [&result](std::string_view, std::string_view) {
               result = true;
               return false;
             });
  return result;
}

} // namespace

void usage_counter_state::start(const usage_counter_config& config,
                                const node_context_ptr& node) {
  config_ = config;
  node_ = node;
  session_ = config.engine->open_partition_session();
}

void usage_counter_state::read(const replica_report& replica,
                               replica_usage& out) {
  table_rows table{*session_, replica.space};
  core::partition_ledger ledger{table};
  // A write-out may have come between the ledger's two reads.
  if (!ledger.has_count())
    ledger = core::partition_ledger{table};
  auto earlier = std::exchange(out.size, std::nullopt);
  auto range
    = core::decode_range_state(table.get(core::row_key::range).value_or(""));
  if (!range || !range->must_trim)
    out.bytes_before_split.reset();
  else if (earlier && earlier->keys != 0 && out.bounds != range->slots)
    out.bytes_before_split = earlier->bytes;
  if (range)
    out.bounds = range->slots;
  out.has_foreign_rows
    = range
      && (range->must_trim || range->what == core::range_state::phase::imported
          || (out.has_foreign_rows && has_garbage_rows(table)));
  if (ledger.has_count() && !table.failed())
    out.size = ledger.size(replica.partition, out.has_foreign_rows);
}

core::partition_size
usage_counter_state::size_of(const replica_usage& x) const {
  auto result = x.size.value_or(core::partition_size{});
  if (!x.bytes_before_split || !x.bounds)
    return result;
  auto before = *x.bytes_before_split;
  for (const auto& [space, next] : replicas_)
    if (next.keyspace == x.keyspace && next.size && next.bounds
        && !next.bounds->empty() && next.bounds->first == x.bounds->end)
      result.bytes
        = std::min(result.bytes, before - std::min(before, next.size->bytes));
  return result;
}

void usage_counter_state::count_stored(uint64_t now_ms) {
  // Rows reach the table up to 5 s after they are applied.
  constexpr uint64_t settle_ms = 10'000;
  constexpr uint64_t idle_period_ms = 30'000;
  auto view = node_->newest_view();
  std::map<uint32_t, core::data_count> counts;
  std::vector<const replica_usage*> published;
  auto previous = std::exchange(replicas_, {});
  for (const auto& replica : node_->cluster.partition_hosts.replicas()) {
    const auto* ks = view->find_keyspace(replica.keyspace);
    if (ks == nullptr || !replica.has_copy || !config_.reads_ledgers)
      continue;
    auto& x = replicas_[replica.space] = previous[replica.space];
    x.keyspace = ks->id;
    if (std::exchange(x.applied, replica.applied) != replica.applied)
      x.changed_ms = now_ms;
    if (!x.size || now_ms < x.changed_ms + settle_ms
        || now_ms >= x.read_ms + idle_period_ms) {
      read(replica, x);
      x.read_ms = now_ms;
    }
    if (!x.size || !has_published_range(*ks, replica.partition, x.bounds))
      continue;
    published.push_back(&x);
    if (replica.room)
      counts[ks->id].claims[replica.partition] = *replica.room;
  }
  for (const auto* x : published)
    counts[x->keyspace].partitions.push_back(size_of(*x));
  for (const auto& ks : view->keyspaces()) {
    if (ks.removed)
      continue;
    auto& meter = node_->cluster.meters.of(ks.id);
    auto& count = counts[ks.id];
    if (ks.is_linearizable()) {
      count.layout = core::layout_version(ks);
    } else {
      auto shards = meter.shards.lock();
      for (const auto& [shard, x] : *shards)
        count.add(x);
    }
    *meter.local.lock() = std::move(count);
  }
}

void usage_counter_state::count_caches() {
  auto view = config_.cache->newest_view(*node_);
  for (const auto& ks : view->keyspaces) {
    core::data_count sum;
    for (auto& stripe : *ks.stripes) {
      auto totals = stripe.lock()->totals();
      sum.keys += totals.items;
      sum.bytes += totals.bytes;
    }
    *node_->cluster.meters.of(ks.settings->id).local.lock() = sum;
  }
}

void usage_counter_state::tick() {
  auto now_ms = node_->wall_us() / 1000;
  if (now_ms < next_run_ms_)
    return;
  next_run_ms_ = now_ms + usage_run_period_ms;
  count_stored(now_ms);
  if (config_.cache)
    count_caches();
}

ticked_actor::behavior_type
usage_counter(ticked_actor::stateful_pointer<usage_counter_state> self,
              const usage_counter_config& config,
              const node_context_ptr& node) {
  self->state.start(config, node);
  return {
    [self](tick_atom) {
      self->state.tick();
    },
  };
}

} // namespace covey
