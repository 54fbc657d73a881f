// Stored results that make retries exactly-once.

#pragma once

#include "covey/core/linearizable/batch.hpp"
#include "covey/core/linearizable/leader_rows.hpp"

namespace covey::core {

/// Results are rows, written in the same entry as the effects, so they survive
/// a change of leader. A gateway's retry is recognized by its lane and batch
/// number. A client's retry through another gateway is recognized by its
/// request id, which is kept for `retention_ms` on the partition's clock. That
/// clock is the sum of the monotonic time of all leaders, so it is never fast.
class retry_memory {
public:
  /// `rows` outlives this object. Its log ends at `last_index`.
  retry_memory(leader_rows& rows, uint64_t retention_ms, uint64_t now_ms,
               uint64_t last_index);

  struct stored_batch {
    batch_number number;
    std::string results;
  };

  /// The last batch that ran on the lane of `x`, unless it cannot be ordered
  /// with `x`.
  stored_batch last_batch(const uuid& sender, const batch& x);
  /// `x` is later than `last_batch`.
  void remember_batch(const uuid& sender, const batch& x,
                      std::string_view results);
  /// An encoded `operation_result`, valid until the rows are used again.
  std::optional<std::string_view> find_request(const request_id& id);
  void remember_request(const request_id& id, std::string result);
  /// Remembers a request's row that another partition has stored.
  void import_request_row(std::string_view key, std::string result);
  /// The same for a split's target, which has no requests of its own yet.
  void inherit_request_row(std::string_view key, std::string result);
  /// The keys of the request rows, except for those that were inherited. It
  /// stops soon after `limit`. A row may have been deleted.
  std::vector<std::string> own_request_rows(size_t limit);

  /// Must be called before the rows are sealed as entry `index`.
  void close_entry(uint64_t index, uint64_t now_ms);
  bool has_chores(uint64_t now_ms) const;
  /// Deletes about `budget` expired request ids; returns how many it deleted.
  size_t do_chores(uint64_t now_ms, size_t budget);

private:
  /// The request ids up to entry `index` may be deleted at `due_ms`.
  struct deadline {
    uint64_t due_ms;
    uint64_t index;
  };

  /// The partition's clock at the monotonic time `now_ms`.
  uint64_t clock_ms(uint64_t now_ms) const {
    return now_ms + clock_offset_ms_;
  }
  bool has_expired_requests(uint64_t now_ms) const;
  bool must_store_clock(uint64_t now_ms) const;
  void store_clock(uint64_t now_ms);
  /// Starts the retention time of the request ids up to entry `index`.
  void set_deadline(uint64_t index, uint64_t now_ms);

  leader_rows& rows_;
  uint64_t retention_ms_;
  /// Modulo 2^64.
  uint64_t clock_offset_ms_ = 0;
  uint64_t stored_clock_ms_ = 0;
  /// The request ids of the open entry.
  std::string open_ids_;
  bool are_open_ids_inherited_ = false;
  /// Each one is also a row.
  std::deque<deadline> deadlines_;
  /// Skips the deleted rows, which are slow to seek over.
  std::string cursor_{row_key::request_lists};
};

} // namespace covey::core
