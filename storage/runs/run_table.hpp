// The state of one table of sorted runs that its threads share.

#pragma once

#include "covey/storage/runs/table_view.hpp"

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

namespace covey::storage {

/// Publishes views, admits one writing transaction at a time, and freezes the
/// memtable between transactions. Does no I/O.
class run_table {
public:
  /// Where a transaction writes. It cannot change during the transaction.
  struct write_target {
    memtable* rows = nullptr;
    const std::string* log_uri = nullptr;
  };

  /// `active` holds the rows of the commit logs up to number `log`. `on_freeze`
  /// is called, under this table's lock, when a memtable is ready for a flush.
  run_table(table_id id, table_view initial, uint64_t log,
            uint64_t memtable_limit, std::function<void()> on_freeze);

  table_id id() const {
    return id_;
  }
  uint64_t memtable_limit() const {
    return memtable_limit_;
  }
  std::shared_ptr<const table_view> view() const;
  /// Rises whenever the view is replaced. Takes no lock.
  uint64_t view_number() const {
    return view_number_;
  }
  write_pace pace() const;

  /// Fails if another transaction is writing. With the memtable at twice its
  /// limit, waits for a flush, or fails if flushes do.
  status begin_write(write_target& out);
  void end_write();

  /// The number of the commit log that takes writes.
  uint64_t active_log() const;
  /// Says that the log after `active_log` exists, which a freeze requires.
  void next_log_created();
  bool has_next_log() const;
  /// Freezes the memtable as soon as possible, even if it is not full.
  void request_freeze();
  /// Freezes the memtable soon if it has any commits. The runs have all commits
  /// so far once their `first_log` has reached the result.
  uint64_t request_flush();
  /// Waits until the runs have all commits so far. Fails if flushes do.
  status await_flush();
  /// Reports the outcome of the last attempt to flush.
  void set_flush_status(status x);

  /// The size of the memtables that were flushed so far.
  uint64_t flushed_bytes() const {
    return flushed_bytes_;
  }
  /// `flushed`: the runs now contain the frozen memtable.
  void publish(std::shared_ptr<const run_set> runs, bool flushed);

private:
  /// Requires `mutex_`.
  void freeze_if_due();

  table_id id_;
  uint64_t memtable_limit_;
  std::function<void()> on_freeze_;
  mutable std::mutex mutex_;
  std::condition_variable room_;
  std::shared_ptr<const table_view> view_;
  std::atomic<uint64_t> view_number_{0};
  std::atomic<uint64_t> flushed_bytes_{0};
  uint64_t log_;
  std::string log_uri_;
  bool has_next_log_ = false;
  bool writing_ = false;
  bool freeze_requested_ = false;
  status flush_status_ = status::ok;
};

} // namespace covey::storage
