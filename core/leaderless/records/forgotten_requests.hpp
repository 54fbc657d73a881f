// Requests that records do not remember any more.

#pragma once

#include "covey/core/leaderless/records/record.hpp"
#include "covey/core/leaderless/records/request_index.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace covey::core {

/// A record remembers its last requests (`remembered_requests`), which a busy
/// key forgets within milliseconds: a copy of an earlier one would then be
/// executed as if it were new, and bring back what has been replaced since. So
/// a shard keeps what its records drop, the newest of them, in memory, and what
/// a restart must not lose in rows of its store as well.
class forgotten_requests {
public:
  /// One commit's share (docs/internals/format/system-table.md).
  struct row {
    uint32_t place = 0;
    std::string bytes;
  };

  static constexpr size_t default_capacity = 32'768;

  /// Nothing was forgotten here before `now_us`. Between `capacity` and twice
  /// as many are kept.
  explicit forgotten_requests(uint64_t now_us,
                              size_t capacity = default_capacity)
    : capacity_(capacity), newer_since_us_(now_us), older_since_us_(now_us) {}

  /// Takes in what an earlier run has saved. Rows that are damaged, or older
  /// than what is kept, tell nothing.
  void restore(const std::vector<std::string>& rows);

  /// A record that is `now` has no room for `requests` any more, in the
  /// transaction that is open. `outlives`: it keeps siblings, and a restart
  /// must know what it has dropped.
  void dropped(const std::vector<executed_request>& requests, const record& now,
               bool outlives);
  /// Remembers a request that no record lists, in the open transaction.
  void remember(const executed_request& request);
  /// What is to be stored with the transaction that is open, if anything, over
  /// the row that was in this place before.
  std::optional<row> to_save() const;
  void committed(uint64_t now_us);
  void rolled_back() {
    fresh_.clear();
    unsaved_.clear();
  }

  /// All that records have forgotten since then is here.
  uint64_t since_us() const {
    return older_since_us_;
  }
  /// How `id` was executed, if some record has forgotten it.
  std::optional<executed_request> find(const request_id& id) const;
  /// Takes out of `incoming` what `stored` has replaced and it brings back
  /// under other dots. False if there is nothing of that kind. `stored` stays
  /// as it is: the end of its list tells what else it may have forgotten.
  bool drop_replaced(const record& stored, record& incoming) const;
  /// Reminds `stored` of other dots of its values that a writer may have seen
  /// instead of those it has: `seen` replaces the values then.
  void remind(record& stored, const context& seen) const;

private:
  void end_generation();

  size_t capacity_;
  /// Of the open transaction, and those of them that are to be stored.
  std::vector<executed_request> fresh_;
  std::string unsaved_;
  /// How often `newer_` has become `older_`, and its rows so far.
  uint64_t generation_ = 1;
  uint32_t rows_ = 0;
  request_index newer_;
  request_index older_;
  uint64_t newer_since_us_;
  uint64_t older_since_us_;
};

/// True unless `r` may have forgotten a request that was stamped at `asked_us`
/// or later.
bool remembers_since(const record& r, uint64_t asked_us,
                     conflict_policy policy = conflict_policy::siblings);

} // namespace covey::core
