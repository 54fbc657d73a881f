// Keeps the streams of tables within their size limit and retention.

#pragma once

#include "covey/core/dynamodb/gateway/catalog.hpp"
#include "covey/core/dynamodb/gateway/table_quotas.hpp"
#include "covey/core/dynamodb/gateway/work_queue.hpp"

namespace covey::core::dynamodb {

/// Deletes only the oldest records of a shard, so a reader meets no gap, and
/// several nodes may trim at once.
class stream_trimmer {
public:
  /// It may throw an `api_error`.
  using limits_reader = stream_limits (*)(const table_record&);

  /// `quotas` may be null.
  stream_trimmer(store& data, catalog& tables, limits_reader limits_of,
                 table_quotas* quotas)
    : data_(data), tables_(tables), limits_of_(limits_of), quotas_(quotas) {}

  /// Trims all streams now, and again after each pause.
  void run();
  /// Trims the table's streams in the background, unless that is in progress.
  void trim(uint32_t table);
  /// While it is set, closed streams lose all their records, and open streams
  /// share half of the size quota, if there is one.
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

  struct table_pass {
    uint64_t started_ms = 0;
    stream_limits limits{};
    /// The counters of the remaining shards, and whether each is closed. The
    /// last one is being trimmed.
    std::vector<std::pair<std::string, bool>> shards{};
    std::string cursor{};
    /// Records that end before it are deleted.
    uint64_t min_offset = 0;
    /// The next `run` or `trim` starts the pass again.
    bool has_failed = false;
    /// The table is at its own quota, which acts like `set_lacks_room`.
    bool is_full = false;
  };

  using step = void (stream_trimmer::*)(uint32_t table, const turn_end&);

  void list_tables(std::string key, uint64_t shards);
  void run_later(uint64_t shards);
  void queue(uint32_t table, step next);
  // The steps of a pass.
  void load_table(uint32_t table, const turn_end& end_turn);
  void measure_shard(uint32_t table, const turn_end& end_turn);
  uint64_t shard_limit(const table_pass& pass, bool is_closed) const;
  void trim_slice(uint32_t table, const turn_end& end_turn);
  /// Continues at `cursor`, or if that is empty with the next shard.
  void advance(uint32_t table, std::string cursor, const turn_end& end_turn);
  failure_handler end_pass_on_failure(uint32_t table, const turn_end& end_turn);

  store& data_;
  catalog& tables_;
  limits_reader limits_of_;
  table_quotas* quotas_;
  bool lacks_room_ = false;
  /// Of all streams, at the last listing.
  uint64_t shards_ = 0;
  std::map<uint32_t, table_pass> passes_;
  work_queue steps_;
  uint64_t trimmed_records_ = 0;
  uint64_t failures_ = 0;
};

} // namespace covey::core::dynamodb
