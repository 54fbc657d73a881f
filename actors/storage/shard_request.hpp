// Requests and results that pass between the parts of a storage shard.

#pragma once

#include "covey/actors/node/grouped.hpp"
#include "covey/core/base/check.hpp"
#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/cluster/ring/group_slot.hpp"
#include "covey/messages/handles.hpp"
#include "covey/storage/engine.hpp"
#include "covey/storage/layout.hpp"

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <optional>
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

/// A request with its keyspace and the storage key of its record. Owns nothing.
struct located_op {
  const replica_asker_actor& from;
  replica_op& op;
  const core::placed_keyspace& keyspace;
  storage::hashed_key key;
  /// The key is known to have no record, so it need not be looked up again.
  bool is_absent = false;

  core::group_slot slot() const {
    return {keyspace.group, op.slot};
  }
  /// Moves the operation out, for a queue in which it outlives its batch.
  shard_request take() const {
    return {from, std::move(op)};
  }
};

inline size_t storage_key_size(const replica_op& op) {
  return storage::record_prefix_bytes + op.key.size();
}

/// The keyspace must exist. Builds the storage key in `buffer`, which needs
/// `storage_key_size` bytes. The result refers to all arguments.
inline located_op locate(const core::cluster_view& view,
                         const replica_asker_actor& from, replica_op& op,
                         char* buffer) {
  const auto* keyspace = view.find_keyspace(op.keyspace);
  COVEY_CHECK(keyspace != nullptr);
  return {from, op, *keyspace,
          storage::with_hash(storage::write_record_key(
            buffer, keyspace->group, op.slot, op.keyspace, op.key))};
}

inline located_op locate(const core::cluster_view& view, shard_request& request,
                         std::string& buffer) {
  buffer.resize(storage_key_size(request.op));
  return locate(view, request.from, request.op, buffer.data());
}

inline std::string storage_key_of(const core::cluster_view& view,
                                  const replica_op& op) {
  const auto* keyspace = view.find_keyspace(op.keyspace);
  COVEY_CHECK(keyspace != nullptr);
  return storage::record_key(keyspace->group, op.slot, op.keyspace, op.key);
}

/// A new record for the coordinator to replicate. The fields are those of a
/// replica_answer of the kind `committed`.
struct committed_write {
  /// False if the coordinator expects no such response.
  bool is_set = false;
  core::shared_bytes bytes;
  core::dot dot;
  uint64_t stamp = 0;
  bool contested = false;
  bool executed = false;
  std::string text;
};

/// A set of key hashes that may also report keys that were never added.
class key_sketch {
public:
  void add(uint64_t hash) {
    bits_[hash % size] = true;
  }
  bool may_contain(uint64_t hash) const {
    return bits_[hash % size];
  }
  void clear() {
    bits_.reset();
  }

private:
  static constexpr size_t size = 2048;

  std::bitset<size> bits_;
};

/// The responses to one write. A function that fills this in returns a
/// storage::status, and any status other than `ok` rolls back the whole batch.
struct write_outcome {
  /// Sent right after the commit, so that replication overlaps with the flush.
  committed_write committed;
  /// Replaces the plain acknowledgement. Sent after the flush, or immediately
  /// if it is an error.
  std::optional<replica_answer> response;
  /// For the plain acknowledgement.
  bool contested = false;
  /// The size of the record that the write has stored or returned. It can be
  /// far larger than the request.
  size_t record_bytes = 0;
  /// The write refers to dots of this shard's incarnation that the shard does
  /// not remember assigning. The shard must start a new incarnation.
  bool lost_dots = false;

  /// Starts a `response`.
  replica_answer& respond(uint64_t id, answer_kind kind) {
    auto& result = response.emplace();
    result.id = id;
    result.kind = kind;
    return result;
  }
  /// Rejects this write only; the batch continues.
  [[gnu::cold]] storage::status reject(replica_answer error) {
    response = std::move(error);
    return storage::status::ok;
  }
  /// Sets `lost_dots` and fails the batch.
  [[gnu::cold]] storage::status abort_for_lost_dots() {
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
