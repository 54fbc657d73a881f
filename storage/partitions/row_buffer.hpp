// The memtables in front of the table of the partitions' rows
// (docs/internals/design/linearizable.md).

#pragma once

#include "covey/storage/engine.hpp"
#include "covey/storage/partitions/shared_row_cache.hpp"

#include <memory>

namespace covey::storage {

/// The rows as of one commit, for any thread. Rows that are written later may
/// show through once the next write-out has begun.
class row_view {
public:
  using visitor
    = std::function<bool(std::string_view key, std::string_view value)>;

  /// `value` is valid until `buffer`, the session or this view is used again.
  status get(session& table, std::string_view key, std::string& buffer,
             std::string_view& value) const;
  /// As `session::scan`, but `to` is not empty.
  status scan(session& table, std::string_view from, std::string_view to,
              const visitor& visit) const;
  /// The same rows, the greatest key first.
  status scan_backwards(session& table, std::string_view from,
                        std::string_view to, const visitor& visit) const;

private:
  friend class row_buffer;

  std::shared_ptr<const memtable> active_;
  uint64_t snapshot_ = 0;
  /// May be null.
  std::shared_ptr<const memtable> frozen_;
  std::shared_ptr<shared_row_cache> cache_;
  uint64_t era_ = 0;
};

/// For one thread. It keeps no log: its owner must be able to repeat the
/// writes.
class row_buffer {
public:
  row_buffer(uint64_t memtable_bytes, size_t cache_bytes);

  void write(const packed_row& row) {
    active_->write(row);
  }
  void commit() {
    active_->commit();
  }
  row_view view() const;

  bool is_full() const {
    return active_->bytes() >= limit_;
  }
  /// A bulk write that waits for this leaves other writes their full pace.
  bool has_spare_room() const {
    return active_->bytes() < limit_ / (frozen_ ? 4 : 2);
  }
  /// Slows down while the memtable fills and the frozen one is still there.
  write_pace pace() const;

  /// Starts a new memtable. There must be no frozen one, and no open writes.
  void freeze();
  /// Null if there is none.
  const std::shared_ptr<const memtable>& frozen() const {
    return frozen_;
  }
  /// The table and the cache now have the rows of the frozen memtable.
  void release_frozen() {
    frozen_.reset();
  }
  const std::shared_ptr<shared_row_cache>& cache() const {
    return cache_;
  }

private:
  uint64_t limit_;
  std::shared_ptr<memtable> active_;
  std::shared_ptr<const memtable> frozen_;
  std::shared_ptr<shared_row_cache> cache_;
  uint64_t era_ = 0;
};

} // namespace covey::storage
