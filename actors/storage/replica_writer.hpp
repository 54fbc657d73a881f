// Writes whose versions were assigned elsewhere.

#pragma once

#include "covey/actors/storage/record_store.hpp"
#include "covey/actors/storage/shard_request.hpp"

namespace covey {

/// Merges replicated records into stored ones, and acts as the acceptor in
/// read-modify-write rounds. Functions that return a status require an open
/// transaction.
class replica_writer {
public:
  replica_writer(const shard_context& context, shard_transaction& transaction,
                 shard_metadata& metadata, record_store& records)
    : context_(context), transaction_(transaction), metadata_(metadata),
      records_(records) {}

  /// Executes a write or an accept. `step` is empty for a write.
  storage::status merge(const located_op& at, const record_transfer& body,
                        const round_step& step, write_outcome& out);
  storage::status prepare(const located_op& at, const replica_prepare& body,
                          write_outcome& out);
  storage::status release(const located_op& at, const replica_release& body,
                          write_outcome& out);
  /// Deletes a few promises that no round needs any more.
  void remove_obsolete_promises();

private:
  /// Merges the records in `scratch_` and stores the result. `incoming_bytes`
  /// is empty if the incoming record has been changed since it was decoded.
  storage::status replace(const located_op& at, std::string_view stored_bytes,
                          std::string_view incoming_bytes, write_outcome& out);

  const shard_context& context_;
  shard_transaction& transaction_;
  shard_metadata& metadata_;
  record_store& records_;
  /// Only for a merge. They are members so that their memory is reused.
  struct {
    core::record incoming;
    core::record stored;
    core::record merged;
    std::vector<core::executed_request> dropped;
  } scratch_;
};

} // namespace covey
