// Decides when each of a shard's operations runs.

#pragma once

#include "covey/actors/storage/batch_writer.hpp"
#include "covey/actors/storage/held_writes.hpp"
#include "covey/actors/storage/intake/arrivals.hpp"
#include "covey/actors/storage/intake/replica_gate.hpp"
#include "covey/actors/storage/parked_requests.hpp"
#include "covey/actors/storage/read_queue.hpp"
#include "covey/actors/storage/round_scheduler.hpp"
#include "covey/actors/storage/scan_queue.hpp"
#include "covey/actors/storage/shard_readers.hpp"
#include "covey/actors/storage/write_backlog.hpp"

#include <vector>

namespace covey {

/// Collects operations into batches. An operation may first wait for the
/// running flush, for compaction, or for its record to be read from disk.
class batch_scheduler {
public:
  /// The references must outlive the scheduler.
  struct parts {
    const shard_context& context;
    const shard_readers& readers;
    shard_transaction& transaction;
    durability_queue& durability;
    read_queue& reads;
    batch_writer& writer;
  };

  batch_scheduler(storage_shard_actor::pointer self, const parts& x)
    : self_(self), context_(x.context), readers_(x.readers),
      transaction_(x.transaction), durability_(x.durability), reads_(x.reads),
      writer_(x.writer) {}

  void enqueue(replica_ops&& ops);
  /// Runs the operations that have arrived. Call before the view changes,
  /// because they were checked against the current one.
  void run_arrivals();
  /// Enqueues the operations that were waiting for a new epoch.
  void view_changed();
  /// Handles a `go` message, which the scheduler sends to its own actor.
  void resume();
  void flushed(uint64_t sequence);
  void tick();
  /// Counts what background work has written since the last call, and returns
  /// whether it may write more now.
  bool admits_background(uint64_t rows, uint64_t bytes);
  /// Runs what can run, and rejects all other and all later operations.
  void close();
  bool is_closed() const {
    return closed_;
  }
  void send_answers(answer_groups& ready);

private:
  /// The operations of one turn, on their way to a transaction.
  struct open_batch {
    std::vector<located_op> writes;
    size_t bytes = 0;
    answer_groups ready;
  };

  /// Whether the writes that have arrived are left for the batch that follows
  /// the running flush. Their own flush could not start earlier.
  bool writes_wait() const;
  void run_batch_when_idle();
  void run_batch();
  /// Runs `batch.writes`, the operations whose wait is over and those that have
  /// arrived. The caller sends the responses.
  void execute(open_batch& batch);
  void add_released(open_batch& batch);
  void prefetch(const std::vector<located_op>& ops);
  /// Adds a write to `batch` unless it has to wait.
  void admit_write(located_op& at, open_batch& batch);
  void add_write(const located_op& at, open_batch& batch);
  /// Serves the reads and scans that have arrived, unless they have to wait.
  void read(answer_groups& ready);
  /// Runs `writes` behind those in the backlog, and leaves the vector empty.
  void write(std::vector<located_op>& writes, answer_groups& ready);
  /// Runs one transaction of the backlog.
  void continue_backlog(answer_groups& ready);
  /// Gives parked keys and the next scan to idle readers.
  void start_disk_reads(answer_groups& ready);
  void send_fetches();
  /// Schedules another batch if reads or writes are left.
  void schedule_next_batch();
  void update_pace();

  storage_shard_actor::pointer self_;
  const shard_context& context_;
  const shard_readers& readers_;
  shard_transaction& transaction_;
  durability_queue& durability_;
  read_queue& reads_;
  batch_writer& writer_;
  replica_gate gate_{context_};
  arrivals arrivals_{context_};
  round_scheduler rounds_{context_};
  held_writes held_{context_};
  write_backlog backlog_{context_};
  parked_requests parked_{context_, transaction_.session(),
                          readers_.keys.size()};
  scan_queue scans_{context_, reads_, parked_};
  /// A `go` message to this actor is in flight.
  bool armed_ = false;
  /// When the next `go` message for waiting writes is due.
  uint64_t pace_check_us_ = 0;
  bool closed_ = false;
};

} // namespace covey
