// Finds the manifests that together give one point.

#pragma once

#include "covey/client/archive/point_series.hpp"

namespace covey::client {

/// A short chain that ends with the point. If `after` is one of its bases, the
/// chain has only the changes since that point. Throws `tool_error`.
backup_chain chain_of(const point_series& series, uint64_t number,
                      uint64_t after = 0);

/// The same for a restore: a reader of this chain replaces a damaged file of a
/// merged or full form with the points that it was made of. If `damage` is not
/// null, a lost manifest is named there and left out. The location must outlive
/// the chain.
backup_chain restorable_chain(const point_series& series, uint64_t number,
                              uint64_t after = 0,
                              std::string* damage = nullptr);

} // namespace covey::client
