// The slots that a partition owns, as its leader keeps them in a row.

#pragma once

#include "covey/core/linearizable/batch.hpp"
#include "covey/core/linearizable/leader_rows.hpp"
#include "covey/core/linearizable/splits/split_requests.hpp"

namespace covey::core {

struct range_state {
  /// DO NOT REORDER: the numbers are stored.
  enum class phase : uint8_t {
    serving = 0,
    /// Of a source: the slots from `frozen_slot` on are not served until an
    /// epoch has published or cancelled `split`.
    frozen = 1,
    /// Of a target, which serves nothing until an epoch has published it.
    importing = 2,
    imported = 3,
    /// Serves its range, and holds the rows of the merge `split` until an epoch
    /// has published or cancelled it.
    merging = 4,
  };

  phase what = phase::serving;
  partition_bounds slots{};
  /// Of a frozen source, or of a target that has imported a chunk.
  uint64_t split = 0;
  uint32_t frozen_slot = 0;
  /// Of the frozen slots.
  uint64_t frozen_keys = 0;
  /// There may be keys outside `slots`.
  bool must_trim = false;
  /// Not 0: the totals still count the keys from `slots.end` up to this slot.
  uint32_t counted_end = 0;
  /// While importing.
  copy_position next{};
  /// The least era of new versions, which exceeds those of all merged keys.
  uint64_t era = 0;
};

std::string encode(const range_state& x);
std::optional<range_state> decode_range_state(std::string_view bytes);

/// Only an epoch decides who serves a slot. Source and target both follow their
/// logged settings, and a target is published only after its source has frozen
/// the range, so no slot is ever served twice. The object lasts for one term.
class owned_range {
public:
  /// `rows` outlives this object.
  explicit owned_range(leader_rows& rows);

  /// Applies the context's split settings, and then calls `describe`.
  void follow(execution_context& context) {
    if (is_stored_ || context.split.may_split)
      follow_splits(context);
  }
  /// Whether `follow` has something to store although no request has come.
  bool is_behind(const split_settings& settings) const;
  /// Sets the slots and the era of the context, after `follow`.
  void describe(execution_context& context) const;

  /// Whether the item was routed to the right partition, after `describe`.
  bool admits(const batch_item& item, const execution_context& context) const {
    if (item.slot == batch_item::no_slot)
      return is_initial_ && context.frozen_slots == 0;
    if (item.end_slot == 0)
      return !context.split.is_ordered && context.serves(item.slot, {});
    return item.slot == context.first_slot && item.end_slot == context.end_slot
           && context.frozen_slots == 0;
  }
  /// False while rows must change only as a split says.
  bool may_sweep() const {
    return state_.what == range_state::phase::serving
           || state_.what == range_state::phase::merging;
  }

  /// Valid after `follow` in a keyspace that allows splits.
  const range_state& state() const {
    return state_;
  }
  /// The era never falls.
  void store(const range_state& x);

private:
  void follow_splits(execution_context& context);
  void activate(execution_context& context, const partition_bounds& wanted);
  void end_freeze(execution_context& context, const partition_bounds& wanted);
  /// Only forced recovery makes the row differ from the epoch in other ways.
  void repair(execution_context& context, const partition_bounds& wanted);

  leader_rows& rows_;

  range_state state_;
  bool is_stored_ = false;
  bool is_initial_ = true;
};

} // namespace covey::core
