// The part of the anti-entropy actor that gives shards their purge watermarks.

#pragma once

#include "covey/actors/node/node_context.hpp"
#include "covey/actors/node/planted_bug.hpp"
#include "covey/core/leaderless/repair/watermark_prover.hpp"
#include "covey/messages/handles.hpp"

#include <caf/typed_event_based_actor.hpp>

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

namespace covey {

struct purge_driver_config {
  /// As anti_entropy_config::purge_margin_ms. With 0, only `raise` has an
  /// effect.
  uint64_t margin_ms = 0;
  uint32_t slots_per_tick = 0;
  planted_bug planted = planted_bug::none;
};

/// Feeds a core::watermark_prover, converts between its monotonic times and
/// dates, and stores its former carriers so that they outlast a restart.
class purge_driver {
public:
  purge_driver(anti_entropy_actor::pointer self,
               const purge_driver_config& config, const node_context_ptr& node,
               std::vector<storage_shard_actor> shards, view_ptr view);

  void adopt(view_ptr next);
  void tick(const core::liveness_view& liveness,
            const core::comparisons& compared,
            const core::comparisons& checked);
  /// `report.as_of_ms` is a date.
  void take(core::member_index from, core::hint_report report);
  /// Adopts watermarks from a replica that has the same records as this node.
  void raise(uint32_t group,
             const std::vector<std::pair<uint16_t, uint64_t>>& watermarks);

private:
  enum class row_state : uint8_t { unread, reading, stale, saved };

  /// How far dates are ahead of the monotonic clock.
  int64_t ahead_ms() const;
  /// `believes_absent`: a planted bug takes absent members to hold nothing.
  core::carrier_statuses statuses(const core::liveness_view& liveness,
                                  planted_bug believes_absent) const;
  void begin_pass(const core::liveness_view& liveness, uint64_t now_ms);
  void send(const std::vector<core::proven_watermark>& watermarks,
            const std::vector<core::proven_watermark>& checked = {});
  void load();
  void save();
  void log_delays(const core::purge_delays& delays) const;

  anti_entropy_actor::pointer self_;
  purge_driver_config config_;
  node_context_ptr node_;
  std::vector<storage_shard_actor> shards_;
  view_ptr view_;
  core::watermark_prover prover_;
  uint32_t next_slot_ = 0;
  /// The disk or a clock is not trusted, and the proofs have been restarted.
  bool paused_ = false;
  row_state row_ = row_state::unread;
  uint64_t saved_ms_ = 0;
  uint64_t logged_ms_ = 0;
};

} // namespace covey
