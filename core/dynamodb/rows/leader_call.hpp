// One call at a partition's leader, and what the leader keeps between calls.

#pragma once

#include "covey/core/dynamodb/rows/call_format.hpp"
#include "covey/core/dynamodb/rows/key_layout.hpp"
#include "covey/core/linearizable/rows/database.hpp"

#include <set>

namespace covey::core::dynamodb {

/// Keeps several gateways from doing the same work at once. Nothing depends on
/// it for correctness.
class work_lease {
public:
  /// Takes or extends the lease.
  bool take(uint64_t holder, uint64_t now_ms);
  void release() {
    until_ms_ = 0;
  }

private:
  uint64_t holder_ = 0;
  uint64_t until_ms_ = 0;
};

struct table_notes {
  table_schema schema;
  work_lease courier{};
  /// Of the oldest pending delivery when a courier last looked; 0: none.
  uint64_t oldest_delivery_ms = 0;
  /// Since a courier last found none.
  uint64_t added_deliveries = 0;
};

/// It is only in memory, so a new leader and both halves of a split begin
/// without schemas, and gateways install them again.
struct partition_notes {
  /// Of the partition's rows. Emptying the keyspace changes it.
  uint32_t generation = 0;
  /// A gateway must have seen it before it reads a schema to install.
  uint64_t nonce = 0;
  std::map<uint32_t, table_notes> tables{};
  std::map<uint32_t, work_lease> jobs{};
  /// The tables whose streams have grown much since the last poll.
  std::set<uint32_t> grown_streams{};
  /// Of the items that the current operation has used.
  size_t transaction_bytes = 0;
};

struct leader_call {
  database& db;
  partition_notes& notes;
  /// The partition serves it.
  std::string_view key;
  /// The arguments after the key.
  byte_reader in;
  std::string& reply;
  /// Only if the call `needs_schema`.
  table_notes* table = nullptr;

  byte_writer out() const {
    return byte_writer{reply};
  }
  uint64_t now_ms() const {
    return db.context().now_ms;
  }
  bool serves(std::string_view x) const {
    return db.context().split.keys.has(x);
  }
  bool is_locked(std::string_view x) const;
  void refuse(std::string_view text) const {
    db.fail(operation_status::refused, std::string{text});
  }
};

/// Empty if the key is absent. No stored value is empty.
std::string value_of_key(database& db, std::string_view key);
/// Unlike `database::store_string`, it also writes to a full disk.
void store_key(database& db, std::string_view key, std::string value,
               uint64_t expires_at_ms = 0);
void remove_key(database& db, std::string_view key);

/// Returns false if the scan must end after this key. It must not use the
/// database.
using key_visitor
  = std::function<bool(std::string_view key, std::string_view value)>;

/// For the calls that walk a table. It grows with the round trip that each call
/// may wait for, so that distance does not multiply the time of a page.
slice_size size_of_bulk_slice(const execution_context& context);

/// Visits the partition's keys in the range up to the limit, and stops before a
/// lock. Returns the rest of the range, which may be empty. A reverse range
/// must be in one partition.
key_span scan_slice(database& db, key_span keys, bool is_reverse,
                    const key_visitor& visit, slice_size limit = longest_slice);
/// Visits the keys that are stored, whatever transactions are preparing.
void scan_stored(database& db, const key_span& keys, bool is_reverse,
                 const key_visitor& visit);

/// Visits the marks of the keys that the partition serves, from `from` on and
/// up to `last`, until `visit` returns false. Returns false if it has
/// given up among the marks of keys that a split has moved.
bool scan_work(database& db, uint64_t from, uint64_t last,
               const std::function<bool(work_mark, std::string_view)>& visit);

/// Where a walk over `keys` continues after this partition; empty at the end.
std::string next_partition(const database& db, const key_span& keys);

} // namespace covey::core::dynamodb
