// The Bloom filter of a shard's keys.

#pragma once

#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/actors/storage/table_reader.hpp"
#include "covey/core/base/bloom_filter.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace covey {

/// Lets reads of absent keys skip the disk. The filter is saved at a clean
/// shutdown, and rebuilt from a table scan otherwise. Sorted runs have filters
/// of their own, so with them this one stays empty and excludes nothing.
class key_filter {
public:
  explicit key_filter(const shard_context& context) : context_(context) {}

  /// Loads the saved filter and deletes it from the store, where it would go
  /// stale. Starts a rebuild if there is none, or if the shutdown was not
  /// clean.
  void load(shard_transaction& transaction, bool clean_shutdown);
  /// Saves a complete filter, in transactions of its own.
  storage::status save(shard_transaction& transaction) const;

  /// True only if the key is certainly absent.
  bool excludes(std::string_view key) const {
    return complete_ && !filter_.maybe_contains(key);
  }
  void add(std::string_view key);

  /// Starts a rebuild if the filter has far more keys than the table has
  /// `records`. The old filter stays in use until the rebuild ends.
  void rebuild_if_stale(uint64_t records);
  /// The next scan of the rebuild, if one is in progress.
  std::optional<rows_query> next_query();
  /// Takes the result of a successful scan.
  void take(const rows_page& page);
  /// Stops a rebuild because the table cannot be read.
  void abort_rebuild();

private:
  const shard_context& context_;
  core::bloom_filter filter_;
  bool complete_ = false;
  /// During a rebuild: the first key of the next scan.
  std::optional<std::string> rebuild_from_;
  /// During a rebuild: hashes of the keys written since the last query.
  std::vector<uint64_t> written_;
};

} // namespace covey
