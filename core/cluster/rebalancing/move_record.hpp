// What a node keeps on disk of the slots that it copies.

#pragma once

#include "covey/core/cluster/rebalancing/slot_copier.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey::core {

/// Slots that are here and were compared with those whom they came from, for
/// the change that is under way since that epoch
/// (docs/internals/format/system-table.md).
struct move_record {
  epoch_id since;
  /// Sorted.
  std::vector<group_slot> done;
};

std::string encode(const move_record& x);
/// Nothing if malformed.
std::optional<move_record> decode_move_record(std::string_view bytes);

} // namespace covey::core
