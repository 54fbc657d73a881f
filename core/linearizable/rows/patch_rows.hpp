// Finds, reads and applies the changes inside a collection, so that a backup of
// a large one costs what changed (docs/internals/design/backups.md).

#pragma once

#include "covey/core/linearizable/rows/database.hpp"
#include "covey/core/values/collection_patch.hpp"

namespace covey::core {

/// What the operation in `db` has changed in the collection of `head`. The
/// values are those of its head before and after. Nothing if the collection is
/// small or was rebuilt, and should be read whole.
std::optional<element_changes> changed_elements(database& db,
                                                const key_head& head,
                                                std::string_view old_value,
                                                std::string_view value);

/// Reads the first of the `wanted` spans, up to the size of one piece. `cursor`
/// is 1, or continues the groups of a stream. It is then set to where those
/// continue, or to 0.
collection_patch read_patch(database& db, const key_head& head,
                            const std::vector<element_span>& wanted,
                            uint64_t& cursor);

/// Applies one piece to the collection of `head`, which the caller then stores.
/// Applying a patch again changes nothing, and a patch also fits on any state
/// between its base and its result. Fails `db` with `invalid` if it does not
/// fit.
void apply_patch(database& db, key_head& head, const collection_patch& x);

} // namespace covey::core
