// The operations of a shard that store and read hints.

#pragma once

#include "covey/actors/storage/durability_queue.hpp"
#include "covey/actors/storage/record_store.hpp"
#include "covey/actors/storage/shard_request.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace covey {

/// Maps operations to rows of the hint_table, and publishes the age and the
/// slots of the hints. Functions that return a status require an open
/// transaction.
class hint_keeper {
public:
  hint_keeper(const shard_context& context, shard_transaction& transaction,
              shard_metadata& metadata, record_store& records)
    : context_(context), transaction_(transaction), hints_(metadata.hints),
      peers_(metadata.peers), records_(records) {}

  storage::status store(const located_op& at, const replica_hint& body,
                        write_outcome& out);
  storage::status mark(const located_op& at, const replica_mark& body);
  /// Stores a hint for each absent replica that refers to the local record.
  storage::status store_for_absent(const located_op& at,
                                   const local_write& body);

  /// Loads a record that this node holds only in hints, as a fallback.
  storage::status load_parked(const located_op& at, const local_write& body,
                              loaded_record& out);
  /// Stores such a record. Rejects the write if none of its hints fits.
  storage::status park(const located_op& at, const local_write& body,
                       std::string_view record, write_outcome& out);

  /// The next hints to replay, with their records.
  hint_page read(const hint_query& query);
  /// Called at each tick. Other nodes purge based on what is published, so a
  /// removed hint counts until its removal is on disk.
  void publish_oldest(durability_queue& durability);

private:
  std::optional<std::string> merge_with_stored(const hint_row& row);
  replica_answer limit_error(uint64_t id) const;

  const shard_context& context_;
  shard_transaction& transaction_;
  hint_table& hints_;
  peer_counters& peers_;
  record_store& records_;
  /// What to publish once `pending_sequence_` is on disk.
  uint64_t pending_oldest_ms_ = 0;
  std::shared_ptr<const core::hint_report> pending_report_;
  uint64_t pending_sequence_ = 0;
  /// hint_table::removals when a flush was last requested for them.
  uint64_t covered_removals_ = 0;
};

} // namespace covey
