// The ordered byte store of a node, behind one interface.

#pragma once

#include "covey/core/base/hash.hpp"
#include "covey/core/base/shared_bytes.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace covey::storage {

/// Why a call did not do what it was asked. DO NOT REORDER.
enum class status : uint8_t {
  ok = 0,
  /// No such key. Not a failure.
  not_found = 1,
  /// The disk is too full to accept writes; reads go on. Nothing was changed.
  disk_full = 2,
  /// The disk failed this call, or a page is damaged. The transaction must be
  /// rolled back; the caller refuses the request and does not retry.
  failed = 3,
  /// The read needs rows of a damaged block, which `engine::damaged_rows` now
  /// lists. Other rows can still be read and written.
  damaged = 4,
  /// The same, and no replica has been able to supply those rows.
  lost = 5,
};

const char* to_string(status x);

inline bool is_damage(status x) {
  return x == status::damaged || x == status::lost;
}

enum class damage_state : uint8_t {
  /// Reads return `status::damaged`.
  found,
  /// Reads return `status::lost`.
  lost,
  /// The table is correct without the damaged blocks, so reads skip them.
  repaired,
};

/// The keys that damaged blocks of sorted runs may have held. The engine keeps
/// this only in memory, and finds the damage again after a restart.
struct damaged_range {
  std::string from;
  /// Not included.
  std::string to;
  damage_state state = damage_state::found;
  /// Damage that was found later has a higher number.
  uint64_t number = 0;
};

/// Tables of an engine: 0 to shards-1 hold records, `system_table` the rest.
using table_id = uint32_t;
inline constexpr table_id system_table = 0xffffffff;
/// The Raft logs and the rows of linearizable keyspaces. Use them only after
/// `engine::add_partition_tables`.
inline constexpr table_id partition_log_table = 0xfffffffe;
inline constexpr table_id partition_rows_table = 0xfffffffd;

inline bool holds_records(table_id table) {
  return table < partition_rows_table;
}

/// Named numbers for people and dashboards, in a stable order.
using statistics = std::vector<std::pair<std::string, uint64_t>>;

/// How fast a table should be written, so that compaction keeps up.
struct write_pace {
  /// Zero: no limit.
  uint64_t bytes_per_second = 0;
  /// The memtables are full. Write nothing, and ask again soon. A writer that
  /// ignores this is eventually blocked in `put`.
  bool stopped = false;
};

/// A key and its core::hash64, which is computed once for all layers.
struct hashed_key {
  std::string_view bytes;
  uint64_t hash = 0;
};

inline hashed_key with_hash(std::string_view key) {
  return {key, core::hash64(key)};
}

/// One user of the engine: used by one actor at a time, never shared.
/// A session outlives no engine. Keys are not empty. A transaction in which a
/// call failed must be rolled back: its commit does so, and returns the
/// failure. Only one transaction at a time may write to a record table.
class session {
public:
  virtual ~session() = default;

  virtual status begin() = 0;
  /// Makes the transaction visible to all; on disk only after a later
  /// `engine::flush`. On failure nothing of it is visible and it is over.
  virtual status commit() = 0;
  virtual void rollback() = 0;
  /// Says of the transaction that is open that less is stored after it: it is
  /// taken on a disk that is nearly full, too.
  virtual void make_room() {}
  /// Lets the engine delete a commit log that this session has written last. A
  /// session that writes records calls this regularly, between transactions.
  virtual void release_files() {}

  /// Reads the value of `key`. `value` is valid until the next call of any
  /// function of this session. Inside a transaction it sees its own writes.
  virtual status get(table_id table, std::string_view key,
                     std::string_view& value)
    = 0;
  virtual status get_hashed(table_id table, const hashed_key& key,
                            std::string_view& value) {
    return get(table, key.bytes, value);
  }
  /// Like `get`, but returns nothing if the read `needs_disk`.
  virtual std::optional<status> get_in_memory(table_id table,
                                              const hashed_key& key,
                                              std::string_view& value) {
    if (needs_disk(table, key.bytes))
      return std::nullopt;
    return get(table, key.bytes, value);
  }
  /// Like `get`, for a row in a cache in front of the table. False does not
  /// mean that the key is absent.
  virtual bool recall(table_id, const hashed_key&,
                      std::string_view& /*value*/) {
    return false;
  }
  /// Makes the `value` of the last read outlive the next call. A large row that
  /// a cache has is not copied.
  virtual core::shared_bytes share(std::string_view value) {
    return core::shared_bytes::copy_of(value);
  }
  /// A hint that rows are about to be read, by the core::hash64 of their keys.
  virtual void prefetch(table_id, const std::vector<uint64_t>& /*hashes*/) {}

  /// Whether `get` would read a file. If so, an event loop has another thread
  /// `get` the key first: for a short time afterwards, the `get` of any session
  /// is served from memory. The answer may still be true then.
  virtual bool needs_disk(table_id, std::string_view /*key*/) {
    return false;
  }
  /// Cheap enough to call for every transaction.
  virtual write_pace pace(table_id) {
    return {};
  }
  /// Writes `value`, over an old one if there is one. Only in a transaction.
  /// Rows of the system table are taken also when the disk is nearly full.
  virtual status put(table_id table, std::string_view key,
                     std::string_view value)
    = 0;
  virtual status put_hashed(table_id table, const hashed_key& key,
                            std::string_view value) {
    return put(table, key.bytes, value);
  }
  /// Removes `key`; ok if it was not there. Only in a transaction.
  virtual status remove(table_id table, std::string_view key) = 0;

  /// Visits rows with `from <= key < to` in order (empty `to`: to the end)
  /// until `visit` returns false. The views die when `visit` returns. Not in a
  /// transaction; the session must not be used from within `visit`. Visit at
  /// most some thousand rows in one call: a scan pins what it has read.
  virtual status
  scan(table_id table, std::string_view from, std::string_view to,
       const std::function<bool(std::string_view key, std::string_view value)>&
         visit)
    = 0;
  /// As `scan`, the greatest key first. Not for record tables, and `to` is not
  /// empty.
  virtual status scan_backwards(
    table_id table, std::string_view from, std::string_view to,
    const std::function<bool(std::string_view, std::string_view)>& visit)
    = 0;

  /// Says that the caller can repeat the open transaction's writes to
  /// `partition_rows_table`. A crash may then lose them even after a flush.
  virtual void skip_log() {}
  /// Waits until such writes are as safe as any other commit.
  virtual status save_unlogged_rows() {
    return status::ok;
  }

  /// Whether `drop_rows` should be used for a further range.
  virtual bool may_drop_rows() {
    return false;
  }
  /// Durably deletes a range of `partition_rows_table`, at a cost that does not
  /// depend on its rows. Not in a transaction. `save_unlogged_rows` must have
  /// succeeded since the last write in the range.
  virtual status drop_rows(std::string_view /*from*/, std::string_view /*to*/) {
    return status::failed;
  }

  /// While set, `scan` skips damaged blocks. It may then miss rows, and visit
  /// rows that were replaced or deleted.
  virtual void skip_damage(bool) {}
  /// Gives `x.state` to the unrepaired damage within the range, unless that was
  /// found after `x.number`.
  virtual void mark_damage(table_id, const damaged_range& /*x*/) {}
};

class erasure_control;

/// The store of one node. Sessions may be used from different threads, each
/// from one at a time; `flush` may run beside them.
class engine {
public:
  virtual ~engine() = default;

  virtual std::unique_ptr<session> open_session() = 0;

  /// Returns after everything committed before the call, by any session, is in
  /// the log; true if it is on disk too, which is always so unless fsync is
  /// switched off. A failure ends the process: what is on disk is unknown then.
  virtual bool flush() = 0;

  /// As `flush`, and on disk also where fsync is switched off.
  virtual void sync() = 0;

  /// Creates the tables of linearizable keyspaces unless they exist.
  virtual status add_partition_tables() {
    return status::ok;
  }

  /// The only kind of session that may use `partition_rows_table`. It cannot
  /// use record tables, or read rows in a transaction that has written some.
  virtual std::unique_ptr<session> open_partition_session() {
    return open_session();
  }

  /// Whether its rows can be read without waiting for the disk, as of about a
  /// second ago. Cheap enough to call for every transaction.
  virtual bool partition_tables_are_cached() const {
    return true;
  }

  /// Number of record tables, fixed at creation.
  virtual uint32_t shards() const = 0;

  /// True when free space is below the configured floor: writes are to be
  /// refused. Cheap enough for once a second, not for every request.
  virtual bool disk_is_full() = 0;
  /// Whether sessions now refuse transactions that do not make room, because
  /// some thread has found the disk full. Cheap enough for every batch.
  virtual bool is_known_full() const {
    return false;
  }

  /// Whether so little of the reserve was left at the last `disk_is_full` that
  /// only writes that free space should use it.
  virtual bool reserve_is_low() const {
    return false;
  }

  /// How many more bytes fitted at the last `disk_is_full` before the disk
  /// would count as full. UINT64_MAX if that is unknown.
  virtual uint64_t disk_room() const {
    return UINT64_MAX;
  }

  /// The unrepaired ranges, ordered by their first keys. They may overlap.
  /// Cheap while the store has had no damage.
  virtual std::vector<damaged_range> damaged_rows(table_id) const {
    return {};
  }

  /// Null if the engine leaves no deleted data in files.
  virtual erasure_control* erasure() {
    return nullptr;
  }

  /// Writes a checkpoint, so that a restart has little to recover.
  virtual void checkpoint() = 0;

  virtual statistics read_statistics() = 0;
};

} // namespace covey::storage
