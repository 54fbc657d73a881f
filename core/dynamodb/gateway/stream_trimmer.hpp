// Keeps the streams of tables within their budget, size limit and retention.

#pragma once

#include "covey/core/dynamodb/gateway/catalog.hpp"
#include "covey/core/dynamodb/gateway/table_quotas.hpp"
#include "covey/core/dynamodb/gateway/work_queue.hpp"

namespace covey::core::dynamodb {

/// Deletes only the oldest records of a shard, so a reader meets no gap, and
/// several nodes may trim at once. What a table's streams keep depends on no
/// quota and no other table, for as long as the table exists.
class stream_trimmer {
public:
  /// It may throw an `api_error`.
  using limits_reader = stream_limits (*)(const table_record&);

  /// If `quotas` is null, streams have no budget.
  stream_trimmer(store& data, catalog& tables, limits_reader limits_of,
                 table_quotas* quotas)
    : data_(data), tables_(tables), limits_of_(limits_of), quotas_(quotas) {}

  /// Trims all streams now, and again after each pause.
  void run();
  /// Trims the table's streams in the background, unless that is in progress.
  void trim(uint32_t table);
  /// While a disk is full, deleted tables have a hundredth of the budget.
  void set_lacks_room(bool x) {
    lacks_room_ = x;
  }

  /// The age of the oldest unfinished `trim`, including its failed attempts.
  uint64_t lag_ms() const;
  uint64_t trimmed_records() const {
    return trimmed_records_;
  }
  uint64_t failures() const {
    return failures_;
  }

private:
  using turn_end = work_queue::turn_end;

  struct stream_pass {
    stream_schema schema;
    /// The shards before this one are finished.
    uint32_t shard = 0;
    /// An upper bound on what those still store.
    uint64_t kept_bytes = 0;
  };

  struct table_pass {
    uint64_t started_ms = 0;
    stream_limits limits{};
    /// What the newer streams have left of the table's budget.
    uint64_t room_bytes = 0;
    /// The remaining streams, the oldest first. The last one is being trimmed.
    std::vector<stream_pass> streams{};
    std::string cursor{};
    /// Records that end before it are deleted.
    uint64_t min_offset = 0;
    /// The next `run` or `trim` starts the pass again.
    bool has_failed = false;
  };

  using step = void (stream_trimmer::*)(uint32_t table, const turn_end&);

  void list_tables(std::string key, uint64_t shards);
  void run_later(uint64_t shards);
  void queue(uint32_t table, step next);
  uint64_t budget_of(const table_record& table) const;
  /// Of the shard that is being trimmed.
  std::string current_counter(uint32_t table) const;
  // The steps of a pass.
  void load_table(uint32_t table, const turn_end& end_turn);
  void measure_shard(uint32_t table, const turn_end& end_turn);
  void trim_slice(uint32_t table, const turn_end& end_turn);
  /// Continues at `cursor`, or if that is empty with the next shard.
  void advance(uint32_t table, std::string cursor, const turn_end& end_turn);
  failure_handler end_pass_on_failure(uint32_t table, const turn_end& end_turn);

  store& data_;
  catalog& tables_;
  limits_reader limits_of_;
  table_quotas* quotas_;
  bool lacks_room_ = false;
  std::map<uint32_t, table_pass> passes_;
  work_queue steps_;
  uint64_t trimmed_records_ = 0;
  uint64_t failures_ = 0;
};

} // namespace covey::core::dynamodb
