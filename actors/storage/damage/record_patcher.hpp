// Replaces the records of a damaged range (docs/internals/design/damage.md).

#pragma once

#include "covey/actors/storage/shard_metadata.hpp"

namespace covey {

/// Writes a new row for every key that a damaged block may hide, and then lets
/// reads skip the block.
class record_patcher {
public:
  /// The arguments must outlive this object.
  record_patcher(const shard_context& context, shard_transaction& transaction,
                 shard_metadata& metadata)
    : context_(context), transaction_(transaction), metadata_(metadata) {}

  /// Returns the key up to which the patch was applied, or an empty string.
  std::string apply(record_patch patch);

private:
  /// Adds the rows of the undamaged blocks. An empty record then stands for a
  /// delete. Shortens the patch if there are many.
  storage::status merge_own_rows(record_patch& patch);
  storage::status write(const record_patch& patch);

  const shard_context& context_;
  shard_transaction& transaction_;
  shard_metadata& metadata_;
  /// The newest damage for which the shard has begun a new incarnation.
  uint64_t renewed_for_ = 0;
};

} // namespace covey
