// The items of a node's cache keyspaces, which all its workers share.

#pragma once

#include "covey/actors/node/guarded.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/core/base/live_value.hpp"
#include "covey/core/cache/item_log.hpp"
#include "covey/core/cache/port_watch.hpp"
#include "covey/core/cache/slot_ownership.hpp"

#include <array>
#include <atomic>
#include <deque>
#include <memory>
#include <random>
#include <vector>

namespace covey {

/// The items of one keyspace, divided by the hash of the key.
using cache_stripes = std::deque<guarded<core::item_log>>;

struct cache_keyspace {
  const core::placed_keyspace* settings = nullptr;
  core::slot_ownership slots;
  std::shared_ptr<cache_stripes> stripes;
};

/// Immutable, apart from the items.
struct cache_view {
  std::shared_ptr<const core::cluster_view> cluster;
  /// Without removed ones.
  std::vector<cache_keyspace> keyspaces;
  /// Some cache has the sharding `cluster`, and so needs leases and failovers.
  bool has_owners = false;
  /// The latest `slot_ownership::ready_us` of those caches.
  uint64_t ready_us = 0;

  /// Null if there is no such cache.
  const cache_keyspace* find(uint32_t id) const;
};

struct cache_settings {
  core::live_value<size_t> max_value_bytes = 1 << 20;
  /// Under a memory limit, caches that grow beyond this in total are logged.
  uint64_t room_mb = 0;
  /// memcached.cache-timeout-ms.
  core::live_value<uint64_t> timeout_us = 750'000;
  /// cluster.cache-failover.
  bool fails_over = true;
};

/// Thread-safe. It lasts as long as the process.
class node_cache {
public:
  /// `seed` must differ between processes, so that versions do not repeat.
  node_cache(uint64_t seed, const cache_settings& settings);

  /// Of the node's newest epoch.
  std::shared_ptr<const cache_view> newest_view(const node_context& node);
  const cache_settings& settings() const {
    return settings_;
  }

  /// About this node's Memcached port.
  core::port_report own_port(const node_context& node) const {
    return {core::source_of(node.self), own_run_, closed_workers_ > 0};
  }
  /// One worker of that port is about to close its connections, or to accept
  /// clients again. A stopping node closes the port for good.
  void set_port_closed(const node_context& node, bool is_closed);
  /// Lets the `core::port_watch` advance. Call it several times a second.
  void watch_ports(const node_context& node);
  /// As `core::port_watch::hear`. The caller must not hold a stripe's lock.
  void hear(const core::port_report& x, uint64_t now_us);
  /// Whether the items already reflect the run of this report.
  bool has_heard(const core::port_report& x) const {
    return heard_runs_[x.source] == x.run;
  }

  /// As `core::epoch_lease::end_us`, on `node_context::wall_us`.
  std::atomic<uint64_t> lease_end_us{0};
  /// By member: the number of the latest epoch that it is known to use.
  std::array<std::atomic<uint64_t>, core::max_members> adopted{};

private:
  struct state {
    std::shared_ptr<const cache_view> view;
    std::mt19937_64 random;
    core::port_watch ports;
  };

  /// Passes the changes of the ports on to all stripes.
  static void publish_ports(state& x);

  cache_settings settings_;
  guarded<state> state_;
  std::atomic<uint32_t> own_run_;
  std::atomic<uint32_t> closed_workers_{0};
  /// By source.
  std::array<std::atomic<uint32_t>, core::max_members + 1> heard_runs_{};
};

} // namespace covey
