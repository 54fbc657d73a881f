// The keys of one partition, as one atomic operation sees them.

#pragma once

#include "covey/core/cluster/ring/eviction_policy.hpp"
#include "covey/core/cluster/ring/feature.hpp"
#include "covey/core/cluster/ring/feed_settings.hpp"
#include "covey/core/cluster/ring/partition_layout.hpp"
#include "covey/core/cluster/ring/slot.hpp"
#include "covey/core/linearizable/rows/absent_watches.hpp"
#include "covey/core/linearizable/rows/awaited_keys.hpp"
#include "covey/core/linearizable/rows/key_change.hpp"
#include "covey/core/linearizable/rows/key_locks.hpp"
#include "covey/core/linearizable/rows/operation_events.hpp"
#include "covey/core/linearizable/rows/row_format.hpp"
#include "covey/core/linearizable/rows/row_layer.hpp"
#include "covey/core/linearizable/rows/waiter_order.hpp"
#include "covey/core/linearizable/rows/work_meter.hpp"
#include "covey/core/values/value_state.hpp"

#include <any>
#include <atomic>

namespace covey::core {

class data_size;
class remote_calls;
class use_table;

/// DO NOT REORDER: the numbers travel and are stored. Any status but `ok` means
/// that the operation had no effect.
enum class operation_status : uint8_t {
  ok = 0,
  /// The operation would fail again.
  invalid = 1,
  key_too_large = 2,
  too_large = 3,
  disk_full = 4,
  storage_failed = 5,
  read_only = 6,
  /// The operation must run again where it may take long. Never sent or stored.
  postponed = 7,
  /// It would overtake a blocked client, or its batch is the wrong kind for it.
  /// It must be sent again.
  deferred = 8,
  /// The change feed does not have the requested position.
  cursor_lost = 9,
  /// The partition does not serve the slots, because of a split. The operation
  /// must be routed again.
  wrong_range = 10,
  /// A transaction across partitions holds a key. The operation must be sent
  /// again.
  locked = 11,
  /// A procedure cannot run yet, and its bytes tell its protocol why. A retry
  /// with the same request ID runs again.
  refused = 12,
  /// The keyspace has reached its size quota.
  over_quota = 13,
  /// A call names a source that neither the leader nor the request has. A
  /// pipeline ends before that call, and an atomic operation fails as a whole.
  lacks_source = 14,
  /// The operation needs a key of another partition, and can run as a
  /// transaction across partitions. Needs `feature::spanning_commands`.
  leaves_partition = 15,
};

/// Such a refusal is not remembered, so that a retry can succeed once there is
/// room.
inline bool lacks_room(operation_status x) {
  return x == operation_status::disk_full || x == operation_status::over_quota;
}

/// The text of `over_quota`.
inline constexpr std::string_view over_quota_text
  = "the keyspace has reached its size quota; delete data, or ask an "
    "administrator to raise --max-mb";

/// The text of `storage_failed`.
inline constexpr std::string_view damaged_rows_text
  = "the partition's leader cannot read its data; check its log and disk";

/// The same for `row_damage::lost`. Older gateways recognise the opening words.
inline constexpr std::string_view lost_rows_text
  = "the partition's leader cannot read its data: a block is damaged, and no "
    "reachable replica has a good copy; see 'covey status'";

/// These bound the memory of one operation. A `work_meter` bounds its time.
struct operation_limits {
  /// Of a new key. A longer one can be looked up, and is then usually absent.
  size_t key_bytes = 1024;
  size_t value_bytes = 1 << 20;
  /// Reads count for each command of a script or transaction separately.
  size_t rows_read = 1'000'000;
  size_t rows_written = 1'000'000;
  size_t bytes_read = 256 << 20;
  /// Of the elements that a command keeps in memory (`hold_element`). It
  /// follows from the node's memory limit.
  size_t bytes_held = SIZE_MAX;
  size_t bytes_written = 128 << 20;
  size_t bytes_published = 4 << 20;
  /// Of the encoded result. The executor checks it.
  size_t bytes_returned = 32 << 20;
};

/// Names, and the texts that they stand for.
using source_list = std::vector<std::pair<std::string_view, std::string_view>>;

/// What a host knows about a partition without reading its rows. It does not
/// say which slots the partition serves, because splits and merges store that
/// in a row.
struct host_context {
  uint64_t era = 0;
  /// Milliseconds since 1970. Keys expire by this time.
  uint64_t now_ms = 0;
  /// The true time may be this much later.
  uint64_t clock_doubt_ms = 0;
  /// From this node to the most distant member that it is connected to.
  uint32_t round_trip_ms = 0;
  /// False for reads of a snapshot, in which nothing expires.
  bool may_expire = true;
  /// False for reads of a snapshot, and for chores.
  bool obeys_locks = true;
  /// A replica runs a stale read, and discards any change. Of its notes, only
  /// `protocol` outlasts the batch.
  bool is_stale = false;
  /// The stored rows stay as they are during the run, and have the logged
  /// settings. Plain reads can then run on them.
  bool may_read_applied_rows = false;
  /// False for stale reads: an expired key is hidden, not deleted.
  bool logs_expiry = true;
  /// Values cannot be stored, but they can be deleted.
  bool disk_full = false;
  /// Not null: the same because of the size quota. It counts the refusals.
  std::atomic<uint64_t>* over_quota = nullptr;
  /// Even an operation that drains the keyspace may store nothing.
  bool is_far_over_quota = false;
  /// Only expiry changes rows.
  bool read_only = false;
  /// The keyspace's option.
  uint32_t standby = 0;
  uint64_t random = 0;
  uint64_t default_ttl_ms = 0;
  /// Before any split or merge. It is empty if a split has added the partition.
  partition_bounds initial_range{0, slot_count};
  bool hash_tags = false;
  /// The next rows for the copy of a split are still being read from the disk.
  bool reads_ahead = false;
  /// The first slot of the initial partition that this one descends from.
  uint32_t root_slot = 0;
  split_settings split;
  /// Only for the sweeper: `find` deletes this many expired fields of a hash.
  size_t fields_to_sweep = 0;
  /// Changes of keys are added to `leader_notes::changes`.
  bool records_changes = false;
  /// The member that has sent the operation, and its boot generation.
  uint32_t sender = 0;
  uint64_t sender_boot = 0;
  feed_settings feed;
  eviction_settings eviction;
  operation_limits limits;
  feature_set features;
  /// The keyspace's ID, and who receives its messages; null if unknown.
  uint32_t keyspace = 0;
  message_audience* audience = nullptr;
  /// Null: the time is not limited.
  work_meter* meter = nullptr;
  /// Set for the leading part of a transaction across partitions.
  remote_calls* remote = nullptr;
  /// The changes will be discarded in any case.
  bool is_trial = false;
  /// The operation is a part of an attempt of a blocked client.
  bool is_for_waiter = false;

  bool refuses_values() const {
    return disk_full || over_quota != nullptr;
  }
  uint32_t slot_for(std::string_view key) const {
    return split.is_ordered ? 0 : slot_of(key, hash_tags);
  }
  /// What counts from this time does not end early.
  uint64_t latest_ms() const {
    return now_ms + clock_doubt_ms;
  }
};

/// Everything outside the rows that an operation depends on. An executor takes
/// only a `host_context`, and adds the range that its partition has stored.
struct execution_context : host_context {
  execution_context(const host_context& host, const partition_bounds& served)
    : host_context(host), first_slot(served.first), end_slot(served.end) {}

  /// The slots that are served.
  uint32_t first_slot;
  uint32_t end_slot;
  /// This many slots from `end_slot` on are being handed over in a split.
  uint32_t frozen_slots = 0;
  /// The partition holds the rows of a merge that is not published yet.
  bool awaits_merge = false;

  /// `slot` is that of the key.
  bool serves(uint32_t slot, std::string_view key) const {
    return split.is_ordered ? split.keys.has(key)
                            : first_slot <= slot && slot < end_slot;
  }
  /// The range may change with the next epoch.
  bool is_changing_range() const {
    return frozen_slots != 0 || awaits_merge;
  }
};

/// An operation has taken elements for which blocked clients wait.
struct contested_take {
  waiter_order::line_id line = 0;
  uint64_t remaining = 0;
  std::string key;
};

/// What a leader keeps in memory between operations. A discarded operation may
/// leave it too cautious, but never wrong.
struct leader_notes {
  /// No key expires before this time.
  uint64_t next_expiry_ms = 0;
  bool has_garbage = true;
  absent_watches watches;
  awaited_keys awaited;
  waiter_order waiters;
  key_locks locks;
  /// Both are null unless the keyspace evicts keys.
  data_size* size = nullptr;
  use_table* uses = nullptr;
  /// Beside the leader, this gets the `hash64` of each key for its `uses`.
  std::vector<uint64_t>* used_keys = nullptr;
  /// These belong to the current operation.
  std::vector<contested_take> takes;
  change_list changes;
  /// The name of the current command, a literal.
  std::string_view command;
  /// With a change feed, it includes the records, but not their values.
  size_t written_bytes = 0;
  /// While a command sets this, its values may exceed the size quota within a
  /// margin, because a queue's consumer must store something to finish a job.
  bool is_draining = false;
  /// Set when an operation fails on a key that the partition does not serve.
  bool has_left_range = false;
  /// An operation sets this if it serves no client's request, as a backup does.
  /// Its time then does not count as the partition's load.
  bool is_background = false;
  /// Those that the current pipeline has brought; null outside a pipeline.
  const source_list* sources = nullptr;
  /// The current operation does not see some writes, which are not applied yet.
  bool hides_pending_writes = false;
  /// The head row of the last key that was used; empty if it was invalid.
  std::string key_buffer;
  /// The current operation may use that key again without any checks.
  bool is_key_checked = false;
  /// What the procedures of the keyspace's protocol keep about the partition's
  /// keys. It is dropped before a merge adds keys.
  std::any protocol;
  /// What a protocol has decoded from the `private_key`. A change drops it.
  std::any private_value;
};

struct row_count {
  size_t rows = 0;
  size_t bytes = 0;
};

struct read_count : row_count {
  /// The elements that the command keeps in memory.
  row_count held;
  /// Set if all held elements go into a reply, which may have this size.
  size_t max_reply_bytes = SIZE_MAX;
};

/// Collects changes in a layer of its own, which the caller keeps only if
/// `status` is `ok`. After a failure, reads find nothing and writes do nothing,
/// so commands need not check each step.
class database {
public:
  /// All references outlive the database.
  database(row_reader& rows, const partition_totals& totals,
           const execution_context& context, leader_notes& notes);

  /// Deletes the key first if it, or its last field, has expired. The head of a
  /// string in pieces has no value (`find_with_value`).
  std::optional<key_head> find(std::string_view key);
  /// Returns the value as a view, valid until the next call, and not in the
  /// head.
  std::optional<key_head> find(std::string_view key, std::string_view& value);
  /// Replaces whatever the key has. An `expires_at_ms` of 0 means never.
  void store_string(std::string_view key, std::string_view value,
                    uint64_t expires_at_ms);
  /// `old` is what `find` has returned; its `value` is not used. The elements
  /// or pieces of a replaced value are deleted.
  void store(std::string_view key, key_head head,
             const std::optional<key_head>& old);
  /// With `keeps_elements`, the caller has deleted them or takes them over.
  void remove(std::string_view key, const key_head& old,
              bool keeps_elements = false);
  /// Deletes every key.
  void clear();
  /// A head without elements for a new collection.
  key_head new_collection(value_kind kind);
  /// Fails the operation unless a new value of this size may be stored.
  void admit_value(size_t bytes);
  /// The expiry of a new value for which the client has set none.
  uint64_t default_expiry_ms() const;
  bool has_expired(const key_head& head) const;

  /// The prefix of the rows that a collection's type names with `tag`, which is
  /// from 0x80 to 0xfe.
  std::string rows_of(const key_head& head, uint8_t tag) const;

  /// The message is delivered once the operation has been committed.
  void publish(published_message x);
  /// A blocking command calls this when it has found nothing, and then replies
  /// as it does inside MULTI. Elsewhere its client waits instead.
  void block(block_request x) {
    events_.blocks = {std::move(x)};
  }
  /// Its wake notices name no member yet.
  operation_events& events() {
    return events_;
  }

  // Raw rows, counted against the limits.
  std::optional<std::string_view> get_row(std::string_view key);
  void scan_rows(std::string_view from, std::string_view to,
                 const row_visitor& visit);
  /// Counts work that reads no row as one read. False after a failure.
  bool count_read(size_t bytes);
  void put_row(std::string_view key, std::optional<std::string> value);
  /// The rows that begin with `prefix` are deleted in the background, so the
  /// prefix must never be used again.
  void add_garbage(const std::string& prefix);

  /// Only the first failure is kept.
  void fail(operation_status status, std::string text);
  void fail_damaged();
  operation_status status();
  const std::string& error() const {
    return error_;
  }

  const execution_context& context() const {
    return context_;
  }
  /// Has a new random number each time.
  command_context next_command_context();
  const partition_totals& totals() const {
    return totals_;
  }
  /// A command resets it when it starts.
  read_count& reads() {
    return read_;
  }
  leader_notes& notes() {
    return notes_;
  }
  row_layer& changes() {
    return layer_;
  }

  /// While this is set, the `private_key` stands for its substitute.
  bool hides_private_key = false;
  /// For the `reply_items` of the running command. May be null.
  reply_sink* sink = nullptr;

private:
  /// Empty, with a failure, if the key is of another partition.
  /// Valid until the next call.
  const std::string& head_key(std::string_view key);
  /// `write(row_layer::change&)` overwrites the row's value.
  template <class Write>
  void change_row(std::string_view key, Write write);
  /// Ignores `head.value`, and sets `head.version`.
  void store(std::string_view key, key_head& head, std::string_view value,
             const std::optional<key_head>& old);
  write_version next_version();
  void unlink(std::string_view key, const key_head& old, const key_head& next);
  void note_change(std::string_view key, key_change::action what,
                   value_kind kind);

  row_layer layer_;
  partition_totals totals_;
  const execution_context& context_;
  leader_notes& notes_;
  uint64_t first_counter_;
  uint64_t commands_ = 0;
  bool is_expiring_ = false;
  read_count read_;
  row_count written_;
  operation_events events_;
  size_t bytes_published_ = 0;
  operation_status status_ = operation_status::ok;
  std::string error_;
};

/// A command calls this when it takes elements from `key` for which clients in
/// `queue` compete. `remaining` elements are left.
void note_take(database& db, std::string_view key, std::string_view queue,
               uint64_t remaining);

/// Call it for each element or value that a command keeps in memory, if their
/// number depends on the data. False if the operation has failed, at a limit or
/// because it must wait for memory.
bool hold_element(database& db, size_t bytes);

/// The text of the failure at `bytes_returned`.
std::string reply_too_large_text(const operation_limits& limits);

/// For a read that must see every write that the leader has executed, and must
/// not end before those are applied. False if the operation has failed, and
/// will be sent again.
bool require_pending_writes(database& db);

/// The number of keys, once the transactions that may have changed it are done.
uint64_t count_keys(database& db);

/// Fails the operation unless the verdict of its meter is `proceed`.
void obey(work_meter::verdict x, database& db);

} // namespace covey::core
