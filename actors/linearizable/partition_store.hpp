// The logs and rows of a host's Raft replicas, in the storage engine
// (docs/internals/format/partitions.md).

#pragma once

#include "covey/actors/linearizable/applied_rows.hpp"
#include "covey/actors/linearizable/applied_settings.hpp"
#include "covey/actors/linearizable/job_queue.hpp"
#include "covey/core/base/flat_set.hpp"
#include "covey/core/linearizable/batch.hpp"
#include "covey/core/raft/node.hpp"

namespace covey {

/// Each replica keeps its log and rows under a prefix of its own, its `space`.
/// Discarding a replica's data takes a new space, and deletes the old one in
/// the background.
///
/// The stores of a node's hosts use the same tables at the same time, and never
/// write the same row. Which store a row belongs to follows from its partition,
/// so the number of hosts may change at a restart.
///
/// A failure is permanent: the owner must drop all replicas and this store, and
/// load them again.
class partition_store {
public:
  struct stored_replica {
    core::partition_id id;
    uint32_t space = 0;
    core::raft::stored_state state;
    std::vector<core::raft::entry> entries;
  };

  /// A replica, and the state that was written last.
  struct copy {
    core::partition_id id;
    core::raft::stored_state state;
  };

  /// `engine` outlives the store.
  explicit partition_store(storage::engine& engine, core::host_share share = {},
                           const applied_rows_options& options = {});
  ~partition_store();
  partition_store(const partition_store&) = delete;
  partition_store& operator=(const partition_store&) = delete;

  /// Returns the replicas of the share, and applies again what was not written
  /// out. Syncs the engine first, because Raft takes what it loads to be
  /// durable.
  std::vector<stored_replica> load();
  /// Follows `load`, and must be repeated after a repair. Uses a job if reading
  /// may wait for the disk.
  void load_settings(job_queue& jobs);
  /// Returns a space that is not in use, and that no other host can choose.
  uint32_t new_space(const core::partition_id& id);

  /// Null unless one of this store's replicas has the space.
  const copy* copy_in(uint32_t space) const;
  /// Whether no replica of the node has the space, and only this store could
  /// have chosen it. It will not be chosen then.
  bool claim_unused(uint32_t space);

  /// Adds a replica's output to the open transaction. May change `space`. A
  /// state in which only the applied index or the base has moved is stored
  /// later: after a tick, before a step of upkeep, or by the destructor.
  void write(uint32_t& space, const core::raft::output& out);
  void remove(uint32_t space);
  /// Ends the transaction, if one is open. If anything in it must be flushed,
  /// `sequence` rises.
  void commit();
  uint64_t sequence() const {
    return sequence_;
  }

  // These must not be used between a write and `commit`.
  applied_rows& rows() {
    return rows_;
  }
  storage::session& session() {
    return *session_;
  }
  const applied_settings& settings() const {
    return settings_;
  }
  /// Adds the next step of the write-out and of deletions, if one is due. The
  /// queue must forget it if the store is destroyed first.
  void schedule_upkeep(job_queue& jobs);

  /// Fails the store unless `result` is `ok`. The caller must handle damage.
  void check(storage::status result);
  bool failed() const {
    return failure_ != storage::status::ok;
  }
  storage::status failure() const {
    return failure_;
  }

private:
  /// Fails the store unless `is_valid`, which it returns.
  bool require(bool is_valid);
  void load_sequence();
  std::vector<stored_replica> load_states();
  void load_entries(stored_replica& x);
  void put_sequence(uint64_t value);
  void put_state(uint32_t space);
  /// Commits the states in `unstored_`. False after a failure or on a full
  /// disk.
  bool store_progress();
  void put_entry(uint32_t space, const core::raft::entry& x);
  void put_snapshot_step(uint32_t space, const core::raft::snapshot_step& step);
  void scan_log(std::string_view from, std::string_view to,
                const core::row_visitor& visit);
  void put(storage::table_id table, std::string_view key,
           std::optional<std::string_view> value);
  /// Skips the rows from `end` on, unless `end` is empty.
  void apply(uint32_t space, const core::raft::entry& x, std::string_view end);
  void discard(uint32_t space);

  storage::engine& engine_;
  core::host_share share_;
  std::unique_ptr<storage::session> session_;
  storage::status failure_ = storage::status::ok;
  bool in_transaction_ = false;
  bool needs_flush_ = false;
  uint64_t sequence_ = 0;
  uint32_t last_space_ = 0;
  std::map<uint32_t, copy> copies_;
  /// The spaces whose state is newer than the stored one.
  core::flat_set<uint32_t> unstored_;
  applied_rows rows_;
  applied_settings settings_;
  std::shared_ptr<storage::upkeep_fence> fence_
    = std::make_shared<storage::upkeep_fence>();
  std::string key_;
  std::string value_;
};

/// Writes all applied entries to the rows table, which shortens the next start.
/// No other store may be open. Returns false after a failure, or once
/// `has_time` is false.
bool write_out_partitions(storage::engine& engine,
                          const std::function<bool()>& has_time);

} // namespace covey
