// The functions of patch_rows.hpp for lists.

#pragma once

#include "covey/core/linearizable/rows/collection_part.hpp"
#include "covey/core/values/collection_patch.hpp"

namespace covey::core::lists {

element_changes changed_elements(const changed_rows& rows,
                                 std::string_view old_value);
void read_patch(database& db, const key_head& head,
                const std::vector<element_span>& wanted, collection_patch& out);
/// The list has other positions than the patch's source. Its head therefore
/// keeps the source's first position, until a command changes the list.
void apply_patch(database& db, key_head& head, const collection_patch& x);

} // namespace covey::core::lists
