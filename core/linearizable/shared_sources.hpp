// Sends the source of a script once for all operations of a batch
// (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/linearizable/batch.hpp"

namespace covey::core {

/// Replaces each long first argument that an earlier operation has with a
/// reference.
void share_sources(std::vector<batch_item>& items);

/// The operation as it was before `share_sources`: a view of the item or of
/// `buffer`. Empty if a reference is invalid.
std::string_view expand_sources(const std::vector<batch_item>& items,
                                const batch_item& item, std::string& buffer);

} // namespace covey::core
