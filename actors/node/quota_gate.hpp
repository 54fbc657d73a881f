// Counts one actor's requests, and applies the quotas of their keyspaces.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/core/base/flat_table.hpp"

#include <atomic>
#include <optional>
#include <string>

namespace covey {

class quota_gate {
public:
  explicit quota_gate(node_context_ptr node) : node_(std::move(node)) {}

  /// Counts a request of a client. Empty if it exceeds the rate quota. A client
  /// that `can_pause` is slowed down instead, as long as that suffices: the
  /// result is the time until which it must pause, or 0.
  std::optional<uint64_t> admit(const core::placed_keyspace& ks,
                                bool can_pause);
  /// Null unless the keyspace has reached its size quota. Otherwise the counter
  /// of the writes that were refused for that reason.
  std::atomic<uint64_t>* size_rejections(const core::placed_keyspace& ks);
  /// As in core::is_far_over_quota.
  bool is_far_over(const core::placed_keyspace& ks);
  /// Sets the part of `out` that is not logged. `ks` evicts keys.
  void add_room(const core::placed_keyspace& ks, uint32_t partition,
                core::eviction_settings& out);
  /// Whether the member is known to have less than a tenth of its disk left.
  bool is_short_of_room(core::member_index m) const;

private:
  keyspace_meter& meter(uint32_t keyspace) {
    return last_.second != nullptr && last_.first == keyspace
             ? *last_.second
             : find_meter(keyspace);
  }
  keyspace_meter& find_meter(uint32_t keyspace);

  node_context_ptr node_;
  core::flat_table<keyspace_meter*> meters_;
  /// The entry that was used last.
  std::pair<uint32_t, keyspace_meter*> last_{};
};

/// As `quota_gate::admit`, for a `max_rate` other than 0. It counts only
/// rejections.
std::optional<uint64_t> take_rate_turn(usage_meter& x, uint32_t max_rate,
                                       uint64_t now_us, bool can_pause);

/// The error text for a request that `quota_gate::admit` has refused.
std::string over_rate_text(const core::keyspace& ks);

} // namespace covey
