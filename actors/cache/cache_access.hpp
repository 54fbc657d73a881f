// One actor's access to the cache slots that this node owns.

#pragma once

#include "covey/actors/cache/node_cache.hpp"
#include "covey/core/base/hash.hpp"
#include "covey/core/cache/cache_request.hpp"
#include "covey/core/cache/cached_item.hpp"
#include "covey/core/cache/key_page.hpp"
#include "covey/messages/replica_operations.hpp"

#include <memory>
#include <string_view>
#include <utility>

namespace covey {

/// Decides by the view and the time of the last `refresh`. A request may be
/// served only if it has arrived before that call.
class cache_access {
public:
  enum class slot_state : uint8_t {
    ready,
    /// Another node owns the slot.
    remote,
    /// The lease has just ended.
    renewing,
    /// It has ended longer ago.
    unconfirmed,
    /// The previous owner may still serve the slot.
    taking_over,
  };

  cache_access(node_context_ptr node, std::shared_ptr<node_cache> cache);

  void refresh();
  const cache_view& view() const {
    return *view_;
  }
  uint64_t now_us() const {
    return now_us_;
  }
  bool has_lease() const {
    return now_us_ < lease_end_us_;
  }
  /// The member that stores the slot's items for the clients of this node.
  core::member_index owner_of(const cache_keyspace& ks, uint16_t slot) const {
    return ks.settings->is_client_sharded() ? node_->self
                                            : ks.slots.at(slot).owner;
  }
  slot_state state_of(const cache_keyspace& ks, uint16_t slot) const;
  /// Whether no former owner can still serve one of this node's slots.
  bool has_taken_over(const cache_keyspace& ks) const;
  /// The worker was paused until a moment ago, for so long that clients may
  /// have moved to other nodes. Their earlier commands can still be in the
  /// sockets.
  bool has_just_resumed() const {
    return now_us_ < resuming_until_us_;
  }
  const cache_settings& settings() const {
    return cache_->settings();
  }

  /// What all workers share.
  node_cache& shared() const {
    return *cache_;
  }

  /// Calls `use(core::item_access&)` under the lock of the key's stripe. The
  /// key's slot must be ready, unless the request `has_failed`.
  template <class Use>
  void visit(const cache_keyspace& ks, uint16_t slot, std::string_view key,
             core::item_request request, Use&& use) {
    auto hash = core::hash64(key);
    auto log
      = (*ks.stripes)[(hash & UINT32_MAX) * ks.stripes->size() >> 32].lock();
    core::cached_item item{*log,
                           {key, hash},
                           {ks.slots.at(slot).first_era, ks.slots.era()},
                           context_for(*ks.settings),
                           request};
    std::forward<Use>(use)(item);
    auto& counters = node_->worker.counters;
    if (auto was_hit = item.was_hit())
      ++(*was_hit ? counters.cache_hits : counters.cache_misses);
  }
  /// Runs any request but a confirmation.
  core::cache_result execute(const cache_keyspace& ks, const replica_op& op,
                             const core::cache_request& x, uint64_t random);
  /// Frees some expired items in this worker's share of the stripes, and
  /// publishes their statistics. Call it on every tick.
  void sweep();

private:
  /// Drops this node's items at `at_ms`, or now if that is 0.
  void flush(const cache_keyspace& ks, uint64_t at_ms) const;
  core::cache_key_page scan(const cache_keyspace& ks,
                            const core::cache_request& x) const;
  core::item_context context_for(const core::keyspace& ks) const {
    return {now_ms_, latest_ms_, ks.default_ttl_s * 1000,
            settings().max_value_bytes, ks.read_only};
  }

  node_context_ptr node_;
  std::shared_ptr<node_cache> cache_;
  std::shared_ptr<const cache_view> view_;
  uint64_t now_us_ = 0;
  uint64_t lease_end_us_ = 0;
  uint64_t resuming_until_us_ = 0;
  // As in core::item_context.
  uint64_t now_ms_ = 0;
  uint64_t latest_ms_ = 0;
};

} // namespace covey
