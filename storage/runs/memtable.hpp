// The recent writes of a table, in memory.

#pragma once

#include "covey/core/base/hash.hpp"
#include "covey/core/runs/packed_rows.hpp"
#include "covey/storage/engine.hpp"
#include "covey/storage/runs/block_arena.hpp"
#include "covey/storage/runs/key_sorter.hpp"
#include "covey/storage/runs/memtable_drops.hpp"

#include <atomic>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace covey::storage {

using core::runs::packed_row;

/// One writer, and any number of readers on other threads. Every version of a
/// row is kept, so a reader sees the state after one commit however long it
/// reads, and the views that it gets are valid as long as the memtable.
/// Single keys are found in a hash table, without a lock.
class memtable {
  struct version {
    const version* older;
    uint64_t commit;
    /// The value follows this struct.
    uint32_t size;
    bool deleted;
  };

  struct entry {
    std::string_view key() const {
      return {reinterpret_cast<const char*>(this + 1), key_size};
    }

    entry* next_in_bucket;
    /// Null after a rollback of the key's first write.
    std::atomic<const version*> newest;
    /// The bits of the key's hash that do not select the bucket.
    uint32_t low_hash;
    /// The key follows this struct.
    uint32_t key_size;
  };

public:
  /// The `snapshot` of the writer, which includes its uncommitted rows.
  static constexpr uint64_t uncommitted = UINT64_MAX;

  /// Reads a snapshot in key order, deletion markers included. A reader moves
  /// in one direction only.
  class reader {
  public:
    reader(const memtable& rows, std::string_view from)
      : reader(rows, from, rows.commits()) {}
    reader(const memtable& rows, std::string_view from, uint64_t snapshot);
    bool next(packed_row& out);
    /// Reads the rows before `from` instead, the greatest key first.
    bool previous(packed_row& out);

  private:
    bool step(bool backwards, packed_row& out);

    uint64_t snapshot_;
    key_sorter::cursor keys_;
  };

  /// `expected_bytes` sizes the hash table. It is not a limit.
  explicit memtable(uint64_t expected_bytes);
  memtable(const memtable&) = delete;
  memtable& operator=(const memtable&) = delete;

  /// Copies the row. Readers see it after `commit`.
  void write(const packed_row& row, uint64_t key_hash);
  void write(const packed_row& row) {
    write(row, core::hash64(row.key));
  }
  void commit();
  void rollback();

  /// The number of commits, which is the newest snapshot.
  uint64_t commits() const {
    return commits_;
  }
  std::optional<packed_row> find(const hashed_key& key,
                                 uint64_t snapshot) const;
  std::optional<packed_row> find(std::string_view key,
                                 uint64_t snapshot) const {
    return find(hashed_key{key, core::hash64(key)}, snapshot);
  }
  /// Starts loading the key's bucket into the CPU's cache.
  void prefetch(uint64_t key_hash) const {
    __builtin_prefetch(&buckets_[bucket_of(key_hash)]);
    // GCC removes calls of a function that only prefetches.
    asm volatile("");
  }

  /// Memory in use.
  uint64_t bytes() const {
    return bytes_;
  }
  /// Encoded size of all rows that were written.
  uint64_t written_bytes() const {
    return written_bytes_;
  }
  /// The part of `written_bytes` that later writes have replaced.
  uint64_t replaced_bytes() const {
    return replaced_bytes_;
  }
  /// The deletion markers that were written, even if replaced or rolled back.
  uint64_t written_markers() const {
    return written_markers_;
  }

  /// Only a `row_buffer` has any. `find` and `reader` do not look at them.
  memtable_drops drops;

private:
  static std::optional<packed_row> row_at(const entry& x, uint64_t snapshot);
  size_t bucket_of(uint64_t key_hash) const {
    return (key_hash >> 32) * buckets_.size() >> 32;
  }
  entry* find_entry(const hashed_key& key) const;
  entry* add_entry(const hashed_key& key);

  block_arena arena_;
  std::vector<std::atomic<entry*>> buckets_;
  /// The entries of the open transaction, once per write.
  std::vector<entry*> pending_;
  std::atomic<uint64_t> commits_{0};
  std::atomic<uint64_t> bytes_{0};
  std::atomic<uint64_t> written_bytes_{0};
  std::atomic<uint64_t> replaced_bytes_{0};
  std::atomic<uint64_t> written_markers_{0};
  /// Has views of the keys that follow the entries.
  key_sorter order_;
};

} // namespace covey::storage
