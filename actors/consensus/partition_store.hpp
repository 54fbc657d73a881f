// The logs and rows of a host's Raft replicas, in the storage engine
// (docs/internals/format/partitions.md).

#pragma once

#include "covey/core/consensus/batch.hpp"
#include "covey/core/raft/node.hpp"
#include "covey/core/types/row_layer.hpp"
#include "covey/storage/engine.hpp"

#include <deque>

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

  /// The rows of one replica. `scan` must not be called between a write and
  /// `commit`.
  class rows final : public core::row_reader {
  public:
    rows(partition_store& store, uint32_t space)
      : store_(store), space_(space) {}

    std::optional<std::string_view> get(std::string_view key) override;
    void scan(std::string_view from, std::string_view to,
              const core::row_visitor& visit) override;
    bool failed() const override {
      return store_.failed();
    }

  private:
    partition_store& store_;
    uint32_t space_;
  };

  /// `engine` outlives the store.
  explicit partition_store(storage::engine& engine,
                           core::host_share share = {});

  /// Returns the replicas of the share. Syncs the engine first, because Raft
  /// takes what it loads to be durable.
  std::vector<stored_replica> load();
  /// Returns a space that is not in use, and that no other host can choose.
  uint32_t new_space();

  /// Adds a replica's output to the open transaction. May change `space`.
  void write(const core::partition_id& id, uint32_t& space,
             const core::raft::output& out);
  void remove(const core::partition_id& id, uint32_t space);
  /// Ends the transaction, if one is open. If anything in it must be flushed,
  /// `sequence` rises.
  void commit();
  uint64_t sequence() const {
    return sequence_;
  }

  /// Must not be called between a write and `commit`.
  void fill_page(uint32_t space, core::raft::snapshot_step& step);
  /// Deletes a bounded number of discarded rows, in a transaction of its own.
  void collect_garbage();

  bool failed() const {
    return failure_ != storage::status::ok;
  }
  storage::status failure() const {
    return failure_;
  }

  size_t page_bytes = 256 << 10;

private:
  void check(storage::status result);
  /// Fails the store unless `is_valid`, which it returns.
  bool require(bool is_valid);
  void load_sequence();
  std::vector<stored_replica> load_states();
  void load_garbage();
  void load_entries(stored_replica& x);
  void put_sequence(uint64_t value);
  void scan(storage::table_id table, std::string_view from, std::string_view to,
            const core::row_visitor& visit);
  void put(storage::table_id table, std::string_view key,
           std::optional<std::string_view> value);
  /// Skips the rows from `end` on, unless `end` is empty.
  void apply(uint32_t space, std::string_view effects, std::string_view end);
  void discard(const core::partition_id& id, uint32_t space);
  /// Valid until the next call.
  std::string_view key_in(uint32_t space, std::string_view key);

  storage::engine& engine_;
  core::host_share share_;
  std::unique_ptr<storage::session> session_;
  storage::status failure_ = storage::status::ok;
  bool in_transaction_ = false;
  bool needs_flush_ = false;
  uint64_t sequence_ = 0;
  uint32_t last_space_ = 0;
  std::deque<uint32_t> garbage_;
  /// The first row of `garbage_.front()` that is left, in each table.
  std::string garbage_cursors_[2];
  std::string key_;
  std::string row_buffer_;
};

} // namespace covey
