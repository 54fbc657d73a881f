// Keeps a partition within its part of the size quota by deleting keys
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
  /// The references outlive this object. `now_us` is a monotonic clock.
  evictor(leader_rows& rows, row_sweeper& sweeper,
          const std::function<uint64_t()>& now_us);

  /// Call it before any row is changed under `context`. It decides whether the
  /// quota refuses writes.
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
  /// Empty while the size of the partition is unknown.
  std::optional<room_claim> claim() const;

private:
  /// A size below which the partition could not shrink at some recent time.
  struct held_size {
    uint64_t bytes = 0;
    uint64_t until_ms = 0;
  };

  void stop();
  /// Begins to track the uses of keys.
  void start(const eviction_settings& settings);
  /// Ends the periods, pauses and held sizes whose time is over.
  void pass_time();
  /// Those of `settings`, or higher ones while they cannot be trusted.
  eviction_limits limits_of(const eviction_settings& settings) const;
  /// The size to shrink to.
  uint64_t target_of(const eviction_limits& limits) const;
  /// The whole partition has been searched, and no key has aged since.
  bool is_search_futile() const {
    return exhausted_at_ == rows_.fresh.mark();
  }
  /// Without pinned garbage. It is an estimate while there are foreign rows.
  uint64_t charged_bytes() const;
  /// Updates what is known about the rows that a split has left behind.
  void follow_foreign_rows(bool has_foreign_rows);
  /// These two return the work that they have done.
  size_t find_victims(const execution_context& context, bool spares_used_keys);
  size_t evict_one(const execution_context& context, bool spares_used_keys);
  /// Lowers the held sizes to `bytes`, and renews those that still apply.
  void update_held_sizes(uint64_t bytes);

  leader_rows& rows_;
  row_sweeper& sweeper_;
  const std::function<uint64_t()>& now_us_;
  eviction_settings settings_;
  /// These three exist while eviction is on.
  std::unique_ptr<data_size> size_;
  std::unique_ptr<use_table> uses_;
  std::unique_ptr<victim_sampler> sampler_;
  bool has_size_row_;
  std::vector<victim_sampler::victim> victims_;
  /// As of the last `follow`.
  uint64_t now_ms_ = 0;
  uint64_t period_start_ms_ = 0;
  partition_bounds range_{};
  uint32_t generation_ = 0;
  /// After FLUSHDB, the sizes of the other partitions are too high until then.
  uint64_t doubts_limits_until_ms_ = 0;
  /// The `recent_writes::mark` at which no key could be evicted. It stays set
  /// until a key is found, or none is needed.
  std::optional<uint64_t> exhausted_at_;
  /// Not 0: no idle key was found, and the next search is due at this time.
  uint64_t lacks_idle_until_ms_ = 0;
  /// As in `room_claim`.
  held_size used_;
  held_size fixed_;
  /// No uses have been tracked yet, so any key may be in use.
  bool is_new_ = true;
  /// The limit, or the lowest size so far if the limit was lowered.
  uint64_t ceiling_ = UINT64_MAX;
  /// Set while there are foreign rows: the first estimate of the size. Only
  /// growth beyond it evicts keys, because it may be far too high.
  std::optional<uint64_t> bytes_after_split_;
  /// From the last time that all rows belonged to keys; 0 if unknown.
  uint64_t bytes_per_key_ = 0;
  bool is_behind_ = false;
  uint64_t count_ = 0;
  /// Stands in for `eviction_settings::refusals`.
  std::atomic<uint64_t> refusals_{0};
};

} // namespace covey::core
