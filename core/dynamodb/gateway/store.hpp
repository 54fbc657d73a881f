// What the DynamoDB service needs from its node.

#pragma once

#include "covey/core/base/error_code.hpp"
#include "covey/core/base/request_id.hpp"
#include "covey/core/dynamodb/gateway/keyspace_regions.hpp"
#include "covey/core/dynamodb/gateway/known_revisions.hpp"
#include "covey/core/dynamodb/gateway/table_record.hpp"
#include "covey/core/dynamodb/gateway/trigger_report.hpp"

#include <functional>
#include <string>
#include <variant>
#include <vector>

namespace covey::core::dynamodb {

struct store_call {
  /// The call runs at the partition that has this key.
  std::string key;
  std::string argument;
  // These apply only to a single call that does not write.
  /// One slice of a long read. Other calls go first.
  bool is_bulk = false;
  /// A nearby replica may run it. If the procedure refuses the call there, the
  /// leader runs it.
  bool may_be_stale = false;
};

/// The reply of each call, or why none has a known effect.
using store_result = std::variant<std::vector<std::string>, request_failure>;

/// What the archiver has last reported about the keyspace, in milliseconds
/// since 1970.
struct archive_state {
  uint64_t oldest_ms = 0;
  uint64_t newest_ms = 0;
  /// It counts as stopped from this time on. 0: the cluster has no archiver.
  uint64_t deadline_ms = 0;
  /// The times between the two of a pair cannot be restored.
  std::vector<std::pair<uint64_t, uint64_t>> gaps{};
};

/// An ordered, linearizable keyspace, and time. One thread uses it. Each
/// callback is called once, possibly at once, or never if the node stops.
class store {
public:
  virtual ~store() = default;

  /// Runs the calls as one atomic operation, across partitions if necessary. A
  /// single call that writes is applied once for each `request` that is set.
  virtual void run(const std::vector<store_call>& calls, bool writes,
                   request_id request, std::function<void(store_result)> done)
    = 0;
  /// The first key of each partition, in order, as far as this node knows. The
  /// list is empty if the keyspace is missing or unsuitable.
  virtual std::vector<std::string> partition_starts() const = 0;
  /// Counts the bytes that a request has collected for its response against the
  /// memory of the port's clients, until it is destroyed. It takes their total,
  /// and returns whether there is room for more.
  using memory_charge = std::function<bool(size_t bytes)>;
  virtual memory_charge charge_memory() = 0;
  /// Tells `covey top` that the running request uses this partition key, or the
  /// whole table if `key` is empty.
  virtual void note_access(std::string_view /*table*/,
                           std::string_view /*key*/) {}

  /// Never calls `f` at once.
  virtual void after(uint64_t delay_ms, std::function<void()> f) = 0;
  /// Since 1970.
  virtual uint64_t date_ms() const = 0;
  virtual uint64_t monotonic_ms() const = 0;
  /// Monotonic, as of the latest request or timer. It reads no clock.
  virtual uint64_t request_ms() const = 0;
  virtual uint64_t random() = 0;

  virtual bool allows_stale_reads() const = 0;
  // The `known_revisions` that all workers of this node share.
  virtual table_revision known_revision(const std::string& name) const = 0;
  virtual void note_revision(const std::string& name, table_revision found,
                             table_revision before)
    = 0;
  /// Counts their changes. It takes no lock.
  virtual uint32_t catalog_changes() const = 0;

  /// Rises whenever an operator accepts that the keyspace has lost data.
  virtual uint64_t recovery_era() const = 0;
  virtual keyspace_regions regions() const = 0;
  /// Whether a member of the cluster is in this data centre.
  virtual bool has_data_centre(const std::string& name) const = 0;
  /// The totals of the table's items and indexes, which are some seconds old.
  /// A part that is missing is empty.
  virtual std::vector<part_statistics> usage(uint32_t table) const = 0;
  /// Whether the operator has declared the volumes encrypted.
  virtual bool has_encrypted_disks() const = 0;
  virtual archive_state archive() const = 0;
  /// Passes the report to all members. False if they list too many triggers.
  virtual bool report_trigger(const trigger_report&) {
    return false;
  }
};

} // namespace covey::core::dynamodb
