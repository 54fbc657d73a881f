// The ranges of partitions in the order of their rows.

#pragma once

#include "covey/core/cluster/ring/partition_layout.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"

namespace covey::core {

// Each returns a span of `row_key::place`s, which always has an end.

inline key_span places_in_slot(uint32_t slot, const key_span& keys) {
  return {row_key::place(slot, keys.first),
          row_key::place(keys.end.empty() ? slot + 1 : slot, keys.end)};
}

/// `slots` are those of a partition with these settings.
inline key_span places_of(const partition_bounds& slots,
                          const split_settings& settings) {
  if (settings.is_ordered)
    return places_in_slot(0, settings.keys);
  return {row_key::place(slots.first, {}), row_key::place(slots.end, {})};
}

/// What the pending split gives away.
inline key_span places_after_split(const split_settings& settings) {
  auto result = places_of(settings.range, settings);
  result.first = settings.is_ordered ? row_key::place(0, settings.split_key)
                                     : row_key::place(settings.split_slot, {});
  return result;
}

} // namespace covey::core
