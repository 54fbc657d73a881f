// The slots for which a node stores hints.

#pragma once

#include "covey/core/base/uuid.hpp"
#include "covey/core/leaderless/repair/slot_set.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace covey::core {

/// Outside `slots`, the sender has no hint or left-over record from before
/// `as_of_ms`. Slots of all replication groups share the set.
struct hint_report {
  uint64_t as_of_ms = 0;
  slot_set slots;
};

/// The format is in docs/internals/format/system-table.md.
std::string encode(const hint_report& x);
/// Nothing if the bytes are malformed.
std::optional<hint_report> decode_hint_report(std::string_view bytes);

/// A superset of the slots that have hints. A slot stays in it until all hints
/// for the same target are gone, so removing a hint costs nothing.
class hinted_slots {
public:
  void add(const uuid& target, const slot_set& slots);
  void add(const uuid& target, uint16_t slot);
  /// No hint for `target` is left.
  void forget(const uuid& target);

  const slot_set& all() const {
    return all_;
  }

private:
  std::map<uuid, slot_set> by_target_;
  slot_set all_;
};

} // namespace covey::core
