// An engine in memory, for tests and simulation.

#pragma once

#include "covey/storage/engine.hpp"
#include "covey/tests/storage/bad_blocks.hpp"

#include <functional>
#include <map>
#include <memory>

namespace covey::storage {

/// What survives a crash of a memory_engine: shared by the engines that are
/// opened on it one after the other.
struct memory_disk {
  using table = std::map<std::string, std::string>;

  uint32_t shards = 1;
  /// What `flush` has made durable.
  std::map<table_id, table> durable;
  /// The disk counts as full while its keys and values have more bytes than
  /// this. It then accepts only system rows and transactions that make room.
  uint64_t capacity = UINT64_MAX;
  /// Those transactions fail too once this many more bytes are used.
  uint64_t reserve = 0;
  /// As of the last `flush`.
  bad_blocks damage;
};

/// Answers for a memory_engine that poses as one with sorted runs. The
/// functions concern the record tables, and must not call the engine.
struct simulated_runs {
  std::function<bool(std::string_view key)> needs_disk;
  std::function<write_pace()> pace;
};

/// Keeps committed rows in maps. Committed rows become durable in commit order
/// at `flush`; destruction forgets the rest, as a power loss does.
class memory_engine : public engine {
public:
  explicit memory_engine(std::shared_ptr<memory_disk> disk);
  ~memory_engine() override;

  std::unique_ptr<session> open_session() override;
  bool flush() override;
  void sync() override;
  bool partition_tables_are_cached() const override;
  uint32_t shards() const override;
  bool disk_is_full() override;
  bool is_known_full() const override;
  bool reserve_is_low() const override;
  std::vector<damaged_range> damaged_rows(table_id table) const override;
  void checkpoint() override;
  statistics read_statistics() override;

  /// Call before the first session is opened.
  void simulate(simulated_runs runs);
  /// Makes the next `n` commits fail, as an I/O error would.
  void fail_commits(uint32_t n);
  /// Makes the next `n` reads of records fail, as a damaged page would.
  void fail_reads(uint32_t n);
  /// Flushes, and then destroys a block of up to `count` rows. It begins at the
  /// row with the index `first`, modulo the size of the table.
  void damage_rows(table_id table, uint64_t first, size_t count);
  /// Lists all damaged blocks, also those that no read has met.
  void scrub();
  /// A disk that is full in this way has no reserve.
  void set_disk_full(bool full);
  /// Of the committed keys and values.
  uint64_t used_bytes() const;
  /// Commits not flushed yet.
  size_t unflushed() const;

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace covey::storage
