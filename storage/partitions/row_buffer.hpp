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
  /// The two steps of `get`. The first returns nothing if only the table can
  /// tell, and an absent row as a deleted one.
  std::optional<packed_row> find_in_memory(const hashed_key& key,
                                           std::string& buffer) const;
  status get_from_table(session& table, const hashed_key& key,
                        std::string_view& value) const;
  /// As `session::scan`, but `to` is not empty.
  status scan(session& table, std::string_view from, std::string_view to,
              const visitor& visit) const;
  /// The same rows, the greatest key first.
  status scan_backwards(session& table, std::string_view from,
                        std::string_view to, const visitor& visit) const;
  /// Whether no later row can have shown through so far.
  bool is_exact() const {
    return cache_->era() == era_;
  }

private:
  friend class row_buffer;

  /// Scans the parts of the range that lie between the dropped ones.
  template <bool IsBackwards>
  status scan_kept(session& table, std::string_view from, std::string_view to,
                   const visitor& visit) const;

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
  /// The memtable may always have `memtable_bytes`, and more while the other
  /// hosts of the `node` leave room.
  row_buffer(uint64_t memtable_bytes, std::shared_ptr<row_memory> node);
  /// For a host that shares nothing.
  row_buffer(uint64_t memtable_bytes, size_t cache_bytes)
    : row_buffer(memtable_bytes,
                 std::make_shared<row_memory>(0, cache_bytes, 1)) {}
  ~row_buffer();
  row_buffer(const row_buffer&) = delete;
  row_buffer& operator=(const row_buffer&) = delete;

  void write(const packed_row& row) {
    active_->write(row);
  }
  /// Deletes all rows of the range from later scans. The caller must never
  /// again write a row in it, or get one.
  void drop(std::string from, std::string to) {
    active_->drops.add(
      {std::move(from), std::move(to), active_->commits() + 1});
  }
  void commit() {
    active_->commit();
  }
  row_view view() const;

  /// Tells the other hosts what the memtables use, and adapts the limit to
  /// their use. The memtable can be full afterwards.
  void share_memory();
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
  std::shared_ptr<row_memory> node_;
  uint64_t min_limit_;
  uint64_t limit_;
  /// What `share_memory` has last told the node.
  uint64_t reported_bytes_ = 0;
  std::shared_ptr<memtable> active_;
  std::shared_ptr<const memtable> frozen_;
  std::shared_ptr<shared_row_cache> cache_;
  uint64_t era_ = 0;
};

} // namespace covey::storage
