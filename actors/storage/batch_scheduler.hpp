// Decides when each of a shard's operations runs.

#pragma once

#include "covey/actors/storage/batch_writer.hpp"
#include "covey/actors/storage/held_writes.hpp"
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
    std::vector<shard_request> writes;
    size_t bytes = 0;
    answer_groups ready;
  };

  void run_batch_when_idle();
  /// Runs `writes`, the operations whose wait is over and those that have just
  /// arrived, and sends the responses.
  void run_batch(std::vector<shard_request> writes = {});
  void add_released(open_batch& batch);
  void prefetch(const std::vector<replica_op>& ops);
  /// Adds an operation to `batch` unless it has to wait.
  void admit(const replica_asker_actor& from, replica_op& op,
             open_batch& batch);
  void add(shard_request&& request, open_batch& batch);
  /// Runs `writes` behind those in the backlog, and leaves the vector empty.
  void write(std::vector<shard_request>& writes, answer_groups& ready);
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
  round_scheduler rounds_{context_};
  held_writes held_{context_};
  write_backlog backlog_{context_};
  parked_requests parked_{context_, transaction_.session(),
                          readers_.keys.size()};
  scan_queue scans_{context_, reads_, parked_};
  std::vector<replica_ops> queue_;
  size_t queued_ops_ = 0;
  /// A `go` message to this actor is in flight.
  bool armed_ = false;
  /// When the next `go` message for held writes is due.
  uint64_t pace_check_us_ = 0;
  bool closed_ = false;
  std::string key_buffer_;
};

} // namespace covey
