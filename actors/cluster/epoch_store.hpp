// The epoch keeper's rows on disk, and the settings that its parts share.

#pragma once

#include "covey/actors/node/clock_ms.hpp"
#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/core/cluster/changes/generation_claim.hpp"
#include "covey/messages/handles.hpp"

#include <caf/typed_event_based_actor.hpp>

namespace covey {

struct epoch_keeper_config {
  core::proposer_config rounds;
  /// The interval at which one peer is asked for a newer epoch.
  uint64_t word_ms = 1000;
  /// This node completes a round whose value it accepted this long ago.
  uint64_t complete_ms = 5000;
  /// The delay before a failed read or write of rows is retried.
  uint64_t retry_ms = 1000;
  /// The limit of queued proposals.
  size_t max_waiting = 256;
  uint64_t default_timeout_us = 5'000'000;
  /// Distinguishes this actor from earlier keepers of the same process.
  uint64_t seed = 0;
  planted_bug planted = planted_bug::none;
};

struct keeper_context {
  uint64_t now_ms() const {
    return clock_ms(self->clock());
  }

  epoch_keeper_actor::pointer self;
  epoch_keeper_config config;
  node_context_ptr node;
  row_keeper_actor rows;
  /// As in `core::ballot`.
  uint64_t life = 0;
};

/// A decided epoch is neither used nor announced until it is on disk.
class epoch_store {
public:
  static constexpr const char* epoch_name = "epoch";
  static constexpr const char* history_name = "epoch-history";
  static constexpr const char* vote_name = "vote";
  static constexpr const char* claim_name = "claim";

  /// Is called with the previous epoch when `newest` has changed.
  using listener = std::function<void(const core::epoch&)>;

  epoch_store(const keeper_context& cx, listener on_adopted)
    : cx_(cx), on_adopted_(std::move(on_adopted)),
      newest_(cx.node->newest_view()->epoch_handle()) {}

  /// Returns the stored vote, or nothing if a row is damaged.
  std::optional<core::acceptor_state> restore(const kept_rows& found);
  /// Decodes an epoch that may follow the newest. `source` is for the log.
  std::optional<core::epoch> successor(std::string_view bytes,
                                       const std::string& source) const;
  /// Saves and then adopts `next`, unless it is outdated or barred by a claim.
  void commit(core::epoch next, const core::epoch_history& peer_history = {});
  /// Calls `on_saved` only once the row is on disk. There is no retry.
  void save(const char* row, const core::acceptor_state& state,
            const std::function<void()>& on_saved = {}) const;
  void tick();

  const epoch_ptr& newest() const {
    return newest_;
  }
  core::epoch_id next_id() const {
    return {newest_->id.generation, newest_->id.number + 1};
  }
  /// The decided epoch that is being written, or null.
  const epoch_ptr& saving() const {
    return saving_;
  }

  /// Invariant: this promise never bars the epoch that is being saved.
  core::generation_claim claim;

private:
  void write_epoch();
  void adopt();
  void set_gauges() const;

  const keeper_context& cx_;
  listener on_adopted_;
  /// Invariant: once restored, its ID only rises.
  epoch_ptr newest_;
  epoch_ptr saving_;
  core::epoch_history saving_history_;
  bool is_writing_ = false;
  uint64_t retry_at_ms_ = 0;
};

} // namespace covey
