// Requests and results that pass between the parts of a storage shard.

#pragma once

#include "covey/actors/node/grouped.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/cluster/ring/group_slot.hpp"
#include "covey/messages/handles.hpp"
#include "covey/storage/engine.hpp"
#include "covey/storage/layout.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

namespace covey {

struct shard_request {
  replica_asker_actor from;
  replica_op op;
};

/// Everything but reads and scans runs in a transaction.
inline bool is_write(const replica_op& op) {
  return !op.is<replica_read>() && !op.is<replica_scan>();
}

/// The size of the key and of the value or record.
inline size_t data_bytes(const replica_op& op) {
  return op.key.size() + op.payload().size();
}

/// Responses that are ready to send, grouped by receiver.
using answer_groups = grouped<replica_asker_actor, replica_answer>;

/// An operation with its keyspace and the storage key of its record.
struct located_op {
  const replica_op& op;
  const core::placed_keyspace& keyspace;
  const std::string& key;

  core::group_slot slot() const {
    return {keyspace.group, op.slot};
  }
};

/// The keyspace must exist. Builds the storage key in `buffer`. The result
/// refers to all arguments.
inline located_op locate(const core::cluster_view& view, const replica_op& op,
                         std::string& buffer) {
  const auto* keyspace = view.find_keyspace(op.keyspace);
  COVEY_CHECK(keyspace != nullptr);
  storage::assign_record_key(buffer, keyspace->group, op.slot, op.keyspace,
                             op.key);
  return {op, *keyspace, buffer};
}

inline std::string storage_key_of(const core::cluster_view& view,
                                  const replica_op& op) {
  std::string result;
  locate(view, op, result);
  return result;
}

/// The responses to one write. A function that fills this in returns a
/// storage::status, and any status other than `ok` rolls back the whole batch.
struct write_outcome {
  /// For puts and restores: sent right after the commit, so that replication
  /// overlaps with the flush.
  replica_answer committed;
  /// Sent after the flush, or immediately if it is an error.
  replica_answer durable;
  uint64_t key_hash = 0;
  /// The size of the record that the write has stored or returned. It can be
  /// far larger than the request.
  size_t record_bytes = 0;
  /// The write refers to dots of this shard's incarnation that the shard does
  /// not remember assigning. The shard must start a new incarnation.
  bool lost_dots = false;

  /// Rejects this write only; the batch continues.
  storage::status reject(replica_answer error) {
    durable = std::move(error);
    return storage::status::ok;
  }
  /// Sets `lost_dots` and fails the batch.
  storage::status abort_for_lost_dots() {
    lost_dots = true;
    return storage::status::failed;
  }
};

/// The error for a request that carries an invalid record.
inline replica_answer malformed_record(uint64_t id) {
  return refusal(id, errc::bad_message,
                 "the record in the request cannot be decoded");
}

} // namespace covey
