// Which writes may use the reserve of a full disk
// (docs/internals/design/storage.md).

#pragma once

#include "covey/core/leaderless/mergeable/merge_form.hpp"
#include "covey/core/leaderless/records/record.hpp"

#include <cstdint>

namespace covey::core {

enum class space_use : uint8_t {
  /// Less is stored afterwards, or about as much.
  none,
  /// Reads or deletes depend on the write, but it takes some space.
  reserve,
  /// New data.
  data,
};

/// Whether a full disk accepts a write. The last part of the reserve is kept
/// for the writes that end the condition.
inline bool fits_full_disk(space_use x, bool reserve_is_low) {
  return x == space_use::none || (x == space_use::reserve && !reserve_is_low);
}

/// `none` if the write only reads and removes; `space_use_of_delete` then
/// tells what that frees.
space_use space_use_of_edit(const procedure_table& procedures, merge_form form,
                            std::string_view payload);

/// Of deleting from `stored`, which is empty for an absent key.
space_use space_use_of_delete(const record& stored);

/// Of merging `incoming` into `stored`. `is_needed`: the sender says that a
/// read or delete depends on it.
space_use space_use_of_merge(const record& stored, const record& incoming,
                             conflict_policy policy, bool is_needed,
                             uint64_t now_ms);

/// Of storing a hint for `hinted`, which is empty if the hint refers to the
/// local record.
space_use space_use_of_hint(const record& hinted);

} // namespace covey::core
