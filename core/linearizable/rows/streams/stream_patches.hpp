// The functions of patch_rows.hpp for streams.

#pragma once

#include "covey/core/linearizable/rows/collection_part.hpp"
#include "covey/core/values/collection_patch.hpp"

namespace covey::core::streams {

std::optional<element_changes> changed_elements(const changed_rows& rows,
                                                std::string_view old_value,
                                                std::string_view value);
/// Returns the next cursor.
uint64_t read_patch(database& db, const key_head& head,
                    const std::vector<element_span>& wanted, uint64_t cursor,
                    collection_patch& out);
/// Removes the entries and groups in the piece's spans, and sets the state.
void clear_spans(database& db, key_head& head, const collection_patch& x);

} // namespace covey::core::streams
