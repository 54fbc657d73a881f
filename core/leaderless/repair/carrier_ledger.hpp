// Which old records other members may still hold.

#pragma once

#include "covey/core/cluster/ring/epoch.hpp"
#include "covey/core/leaderless/repair/hint_report.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <vector>

namespace covey::core {

/// What a member last gossiped. Zeros if it was never heard from.
struct carrier_status {
  /// The number of the epoch that all its replicas use.
  uint64_t adopted = 0;
  /// It has no hint or left-over record from before this time.
  uint64_t carriers_ms = 0;
};

using carrier_statuses = std::function<carrier_status(member_index)>;

/// Tracks *former carriers*: members that could store records of a slot in an
/// earlier epoch, and have not shown since that they hold none. It also keeps
/// each member's latest hint report. All times are on this node's monotonic
/// clock. See docs/internals/design/purge.md.
class carrier_ledger {
public:
  /// From epoch number `epoch` on, `m` is a former carrier of these slots.
  void add_former(member_index m, const slot_set& slots, uint64_t epoch);
  /// `m` was removed, or its index has a new owner. Takes effect in `blocked`
  /// at the next `review`.
  void forget(member_index m);
  void take(member_index m, hint_report report);
  /// Discards all times, because a clock was wrong.
  void forget_times();

  /// Releases the slots that former carriers no longer hold. True if there
  /// were any.
  bool review(const carrier_statuses& status_of, uint64_t now_ms,
              uint64_t margin_ms);

  /// The slots that have a former carrier.
  const slot_set& blocked() const {
    return blocked_;
  }
  std::vector<member_index> former_carriers(uint16_t slot) const;
  /// `m` has no hint or left-over record of `slot` from before this time.
  uint64_t clear_since_ms(member_index m, const carrier_status& status,
                          uint16_t slot) const;
  /// The time of the latest statement of `m` about any slot.
  uint64_t heard_ms(member_index m, const carrier_status& status) const;

  /// Writes the former carriers only.
  void write(byte_writer& out) const;
  /// Reads what was written in `current`. Nothing if the bytes are malformed.
  static std::optional<carrier_ledger> read(byte_reader& in,
                                            const epoch& current);

private:
  struct dropped_slots {
    slot_set slots;
    /// The latest epoch that added one of them.
    uint64_t epoch = 0;
  };
  struct former_carrier {
    dropped_slots timed;
    /// When the member was first seen in `timed.epoch`; 0: not yet.
    uint64_t adopted_ms = 0;
    /// Added after `adopted_ms`. Kept apart so that frequent epochs cannot
    /// delay the release of `timed` for ever.
    dropped_slots queued;
  };

  /// `after_ms`: the member cannot have stored anything for them since.
  bool release(member_index m, former_carrier& x, uint64_t carriers_ms,
               uint64_t after_ms);

  std::map<member_index, former_carrier> former_;
  std::map<member_index, hint_report> reports_;
  slot_set blocked_;
  /// `blocked_` may have slots that were released.
  bool has_released_ = false;
};

} // namespace covey::core
