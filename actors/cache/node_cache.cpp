#include "covey/actors/cache/node_cache.hpp"

#include "covey/core/cache/epoch_lease.hpp"

#include <algorithm>
#include <cmath>

namespace covey {

namespace {

/// More stripes mean fewer waits for a lock, and larger stripes admit larger
/// items, so both grow with the size.
std::shared_ptr<cache_stripes> make_stripes(uint32_t cache_mb,
                                            std::mt19937_64& random,
                                            const core::port_watch& ports) {
  auto count
    = std::max<uint64_t>(static_cast<uint64_t>(std::sqrt(cache_mb)) / 2, 1);
  auto result = std::make_shared<cache_stripes>();
  // Versions stay below 2^53, which clients can hold in a floating-point
  // number.
  for (uint64_t i = 0; i < count; ++i)
    result->emplace_back(
      core::item_log{(uint64_t{cache_mb} << 20) / count, (random() >> 12) + 1});
  for (auto& stripe : *result)
    for (core::item_source port = 1; port <= ports.size(); ++port)
      stripe.lock()->update_port(port, ports.status_of(port));
  return result;
}

core::port_watch::share_counter shares_in(const cache_view& view) {
  return [&view](core::item_source port) {
    core::port_share result;
    for (const auto& ks : view.keyspaces)
      for (auto& stripe : *ks.stripes)
        stripe.lock()->sources().add_share(port, result);
    return result;
  };
}

uint64_t total_cache_mb(const cache_view& view) {
  uint64_t result = 0;
  for (const auto& x : view.keyspaces)
    result += x.settings->cache_mb;
  return result;
}

} // namespace

const cache_keyspace* cache_view::find(uint32_t id) const {
  for (const auto& x : keyspaces)
    if (x.settings->id == id)
      return &x;
  return nullptr;
}

node_cache::node_cache(uint64_t seed, const cache_settings& settings)
  : settings_(settings),
    state_(
      state{std::make_shared<const cache_view>(), std::mt19937_64{seed}, {}}),
    // It stays odd, and so is never 0.
    own_run_(static_cast<uint32_t>(seed ^ seed >> 32) | 1U) {}

void node_cache::publish_ports(state& x) {
  for (auto port : x.ports.take_changed())
    for (const auto& ks : x.view->keyspaces)
      for (auto& stripe : *ks.stripes)
        stripe.lock()->update_port(port, x.ports.status_of(port));
}

void node_cache::set_port_closed(const node_context& node, bool is_closed) {
  if (is_closed) {
    ++closed_workers_;
    return;
  }
  own_run_ += 2;
  --closed_workers_;
  hear(own_port(node), node.wall_us());
}

void node_cache::watch_ports(const node_context& node) {
  auto now_us = node.wall_us();
  {
    auto current = state_.lock();
    auto is_linked = [&node](core::member_index m) {
      return m == node.self || node.cluster.peers[m].up;
    };
    current->ports.advance(current->view->cluster->epoch(), now_us, is_linked,
                           shares_in(*current->view));
    publish_ports(*current);
  }
  hear(own_port(node), now_us);
}

void node_cache::hear(const core::port_report& x, uint64_t now_us) {
  auto current = state_.lock();
  if (!current->ports.hear(x, now_us, shares_in(*current->view)))
    return;
  publish_ports(*current);
  heard_runs_[x.source] = x.run;
}

std::shared_ptr<const cache_view>
node_cache::newest_view(const node_context& node) {
  auto current = state_.lock();
  auto cluster = node.newest_view();
  if (current->view->cluster == cluster)
    return current->view;
  auto next = std::make_shared<cache_view>();
  next->cluster = cluster;
  auto leases_end_us = node.exact_us() + core::lease_wait_us(cluster->epoch());
  for (const auto& ks : cluster->caches()) {
    if (ks.removed)
      continue;
    const auto* old = current->view->find(ks.id);
    auto has_same_size
      = old != nullptr && old->settings->cache_mb == ks.cache_mb;
    next->keyspaces.push_back(
      {&ks,
       {ks,
        old != nullptr ? &old->slots : nullptr,
        {cluster->id().number, leases_end_us}},
       has_same_size
         ? old->stripes
         : make_stripes(ks.cache_mb, current->random, current->ports)});
    if (!ks.is_client_sharded()) {
      next->has_owners = true;
      next->ready_us
        = std::max(next->ready_us, next->keyspaces.back().slots.ready_us());
    }
    // The new era has invalidated the items; this frees their memory at once.
    if (has_same_size
        && (old->settings->emptied_us != ks.emptied_us
            || old->settings->sharding != ks.sharding))
      for (auto& stripe : *old->stripes)
        stripe.lock()->flush(0, node.expired_us() / 1000);
  }
  // The caches of the first view were part of the plan at the start.
  if (auto mb = total_cache_mb(*next);
      node.memory_limit_bytes != 0 && current->view->cluster != nullptr
      && mb > std::max(settings_.room_mb, total_cache_mb(*current->view)))
    node.log->warn(
      "node: the cache keyspaces now take {} MB, but the memory limit leaves "
      "room for {} MB, so this node could be killed under full load: lower "
      "their cache-mb with 'covey keyspace alter', raise the limit, or restart "
      "the node so that it shrinks its other budgets",
      mb, settings_.room_mb);
  return current->view = std::move(next);
}

} // namespace covey
