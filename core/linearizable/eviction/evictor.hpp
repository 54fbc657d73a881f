// Keeps a partition within its share of the size quota by deleting keys
// (docs/internals/design/usage.md).

#pragma once

#include "covey/core/linearizable/eviction/victim_sampler.hpp"
#include "covey/core/linearizable/row_sweeper.hpp"
#include "covey/core/linearizable/rows/data_size.hpp"

#include <utility>

namespace covey::core {

/// Lasts for one term.
class evictor {
public:
  /// The references outlive this object.
  evictor(leader_rows& rows, row_sweeper& sweeper);

  /// Call it before any row is changed under `context`. It lifts the refusal at
  /// the quota while keys can be evicted.
  void follow(execution_context& context);
  bool has_work(const eviction_settings& settings) const;
  /// Does about `budget` rows of work, and returns how much. It does more to
  /// make up for what the partition has grown beyond its limit.
  size_t evict(const execution_context& context, size_t budget,
               bool has_foreign_rows);
  /// It has not made up for that yet, so writes must wait.
  bool is_behind() const {
    return is_behind_;
  }
  void close_entry();
  /// The number of keys that were evicted since the last call.
  uint64_t take_count() {
    return std::exchange(count_, 0);
  }

private:
  /// Without pinned garbage. It is an estimate while there are foreign rows.
  uint64_t charged_bytes() const;
  /// Returns the work that it has done.
  size_t evict_one(const execution_context& context);

  leader_rows& rows_;
  row_sweeper& sweeper_;
  eviction_settings settings_;
  /// These three exist while eviction is on.
  std::unique_ptr<data_size> size_;
  std::unique_ptr<use_table> uses_;
  std::unique_ptr<victim_sampler> sampler_;
  bool has_size_row_;
  std::vector<victim_sampler::victim> victims_;
  /// The version counter at which no key could be evicted.
  std::optional<uint64_t> exhausted_at_;
  /// The limit, or the lowest size so far if the limit was lowered.
  uint64_t ceiling_ = UINT64_MAX;
  bool has_foreign_rows_ = false;
  /// From the last time that all rows belonged to keys; 0 if unknown.
  uint64_t bytes_per_key_ = 0;
  bool is_behind_ = false;
  uint64_t count_ = 0;
};

} // namespace covey::core
