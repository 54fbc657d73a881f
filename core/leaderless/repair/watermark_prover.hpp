// Advances the purge watermarks of the slots that one node replicates.

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/leaderless/repair/carrier_ledger.hpp"
#include "covey/core/leaderless/repair/comparisons.hpp"
#include "covey/core/leaderless/repair/purge.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

struct proven_watermark {
  uint32_t group = 0;
  uint16_t slot = 0;
  uint64_t watermark_ms = 0;
};

/// The members that hold up purging.
struct purge_delays {
  /// Slots that this node replicates, in all groups, and those that wait.
  uint32_t slots = 0;
  uint32_t delayed = 0;
  /// By member: the slots that wait for it.
  std::map<member_index, uint32_t> members;
};

/// Runs one watermark_proof per slot, on evidence from that slot's carriers
/// only. All times are on this node's monotonic clock. The argument is in
/// docs/internals/design/purge.md.
class watermark_prover {
public:
  /// Knows no earlier epoch, so any member may be a former carrier of any slot.
  watermark_prover(member_index self, std::shared_ptr<const cluster_view> view,
                   uint64_t margin_ms);

  /// Restarts the proofs of slots whose carriers have changed.
  void adopt(std::shared_ptr<const cluster_view> next);
  /// Restarts all proofs, because a clock or the local disk is not trusted.
  void restart();
  void take(member_index from, hint_report report);

  /// Looks at every member; call it once per pass over the slots. True if
  /// `encode` has changed.
  bool review(const carrier_statuses& status_of, uint64_t now_ms);
  /// Advances the proofs of slots `first` to `end - 1` by a step, and returns
  /// the watermarks that have risen.
  std::vector<proven_watermark> advance(uint32_t first, uint32_t end,
                                        const carrier_statuses& status_of,
                                        const comparisons& compared,
                                        uint64_t now_ms);
  /// Among the same slots, those of mergeable keyspaces with a full replica,
  /// each with the time at which its oldest session in `checked` began, if that
  /// has risen (core::expiry_horizon).
  std::vector<proven_watermark>
  check_expiry(uint32_t first, uint32_t end, const comparisons& checked,
               const std::function<bool(member_index)>& is_full,
               const std::function<bool(member_index)>& is_up);
  /// The carriers that may hold records from before `before_ms`.
  purge_delays delays(const carrier_statuses& status_of,
                      uint64_t before_ms) const;

  /// The former carriers. The format is in
  /// docs/internals/format/system-table.md.
  std::string encode() const;
  /// Takes the former carriers from an earlier process. False, with no effect,
  /// if the bytes are malformed or were written in another epoch.
  bool restore(std::string_view bytes);

private:
  struct slot_proof {
    uint16_t slot = 0;
    watermark_proof proof;
    uint64_t returned_ms = 0;
    uint64_t checked_ms = 0;

    friend bool operator<(const slot_proof& x, uint32_t other_slot) {
      return x.slot < other_slot;
    }
  };
  struct group_proofs {
    std::shared_ptr<const ring> homes;
    /// Sorted by slot.
    std::vector<slot_proof> slots;
  };

  void assume_any_carrier();
  /// Keeps the proofs of slots that are not in `changed`.
  void place_proofs(const std::map<uint32_t, slot_set>& changed);
  uint64_t carriers_ms(const preference_list& list, uint16_t slot,
                       const carrier_statuses& status_of) const;

  member_index self_;
  std::shared_ptr<const cluster_view> view_;
  uint64_t margin_ms_;
  carrier_ledger ledger_;
  std::map<uint32_t, group_proofs> groups_;
  /// As purge_evidence::epoch_ms.
  uint64_t epoch_ms_ = 0;
};

} // namespace covey::core
