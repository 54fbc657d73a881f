// Writes that this node coordinates: puts, edits and restores.

#pragma once

#include "covey/actors/storage/hint_keeper.hpp"
#include "covey/actors/storage/record_store.hpp"
#include "covey/actors/storage/shard_request.hpp"
#include "covey/core/leaderless/mergeable/record_editor.hpp"
#include "covey/core/leaderless/records/hybrid_clock.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace covey {

/// Assigns dots and timestamps to new values, recognizes retries, and enforces
/// the sibling limits. Requires an open transaction.
class local_writer {
public:
  local_writer(const shard_context& context, shard_metadata& metadata,
               record_store& records, hint_keeper& hints)
    : context_(context), metadata_(metadata), records_(records), hints_(hints),
      clock_(context.config.max_drift_us) {}

  storage::status put(const located_op& at, const replica_put& body,
                      write_outcome& out);
  storage::status restore(const located_op& at, const replica_restore& body,
                          write_outcome& out);
  storage::status edit(const located_op& at, const replica_edit& body,
                       write_outcome& out);

private:
  struct put_attempt;

  /// Whether an earlier execution of the put would still be known.
  bool would_remember(const put_attempt& attempt,
                      const core::record& record) const;
  std::optional<core::executed_request>
  find_execution(const put_attempt& attempt, const core::record& record) const;
  /// Adds the value of a put that was not executed before.
  storage::status apply(const put_attempt& attempt, loaded_record& base,
                        write_outcome& out);
  uint64_t next_timestamp(const put_attempt& attempt,
                          const core::record& record);
  /// New timestamps must exceed this, whatever the local clock says.
  /// The caller's timestamp is at least `earliest_us` in any case.
  uint64_t lowest_timestamp(const located_op& at,
                            uint64_t earliest_us = 0) const;
  core::edit_author author_of(const located_op& at, const replica_edit& body,
                              const core::record& record);
  /// Returns an error text if the record has grown too large, else nothing.
  std::string check_size(const located_op& at, const core::record& record,
                         size_t old_bytes);
  /// Whether the node may keep `record` in memory until it is replicated.
  bool has_memory_for(const located_op& at, const core::record& record) const;
  /// The record that results from restoring `incoming` over `base`.
  core::record combine(const located_op& at, const replica_restore& body,
                       const core::record& base, core::record&& incoming);
  /// Whether `saved` is a follower's record that replaces `stored`.
  static bool replaces(const located_op& at, const core::record& saved,
                       const core::record& stored);
  storage::status replace(const located_op& at, const local_write& body,
                          const std::optional<stored_version>& old_version,
                          const core::record& stored, core::record saved,
                          write_outcome& out);
  /// The lowest timestamp of a restored value.
  uint64_t restore_timestamp(const located_op& at) const;
  /// Stores the record and the hints for absent replicas.
  storage::status store(const located_op& at, const local_write& body,
                        const std::optional<stored_version>& old_version,
                        const core::record& record);
  replica_answer late_start_error(uint64_t id) const;
  replica_answer memory_error(uint64_t id) const;

  const shard_context& context_;
  shard_metadata& metadata_;
  record_store& records_;
  hint_keeper& hints_;
  core::hybrid_clock clock_;
  /// When a large record was last logged.
  uint64_t warned_us_ = 0;
  /// Only a put uses these. They are members so that their memory is reused.
  struct {
    loaded_record base;
    core::write change;
    std::vector<core::executed_request> dropped;
  } scratch_;
};

} // namespace covey
