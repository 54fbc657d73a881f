// The record table of a shard.

#pragma once

#include "covey/actors/storage/shard_context.hpp"
#include "covey/actors/storage/shard_metadata.hpp"
#include "covey/actors/storage/shard_request.hpp"
#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/core/leaderless/records/record.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace covey {

/// A record together with the bytes that its values point into.
struct loaded_record {
  loaded_record() = default;
  loaded_record(const loaded_record&) = delete;
  loaded_record& operator=(const loaded_record&) = delete;

  /// Sets `record` from `bytes`, reusing its memory.
  void decode() {
    if (!record)
      record.emplace();
    if (bytes.empty())
      record->clear();
    else if (!core::decode_into(*record, bytes))
      record.reset();
  }

  /// Empty if the key is absent.
  std::string bytes;
  /// An empty record if the key is absent; no value if `bytes` is corrupt.
  std::optional<core::record> record;
};

/// What the shard's indexes know about a record that is replaced or removed.
struct stored_version {
  /// Its core::version_hash, if the shard keeps Merkle trees.
  uint64_t hash = 0;
  core::record_usage usage{};
};

/// Reads and writes records by storage key, and keeps the Merkle
/// trees, usage, sweep schedule and promises consistent with them. Writes
/// require an open transaction.
class record_store {
public:
  record_store(const shard_context& context, shard_transaction& transaction,
               shard_metadata& metadata)
    : context_(context), transaction_(transaction), metadata_(metadata) {}

  /// `bytes` is valid until the next use of the session.
  storage::status find(const storage::hashed_key& key, std::string_view& bytes);
  storage::status find(const located_op& at, std::string_view& bytes) {
    return at.is_absent ? storage::status::not_found : find(at.key, bytes);
  }
  /// Copies and decodes a record. An absent key is not an error.
  storage::status load(const located_op& at, loaded_record& out);
  /// False if the slot may have records. Does not read the disk.
  bool is_empty(const core::group_slot& at) const {
    return metadata_.trees.is_empty(at.group, at.slot);
  }
  /// For scans.
  storage::session& session() {
    return transaction_.session();
  }

  /// Of the stored `record`, which was decoded from `bytes`.
  stored_version describe(std::string_view key, std::string_view bytes,
                          const core::record& record) const;
  /// The same, but empty if the key is absent.
  std::optional<stored_version> version_of(std::string_view key,
                                           std::string_view bytes,
                                           const core::record& record) const;
  /// Writes a new version of a record and advances the sequence number.
  storage::status store(const storage::hashed_key& key,
                        const std::optional<stored_version>& old_version,
                        const core::record& record);
  /// The same, for a record that `bytes` encode.
  storage::status store(const storage::hashed_key& key,
                        const std::optional<stored_version>& old_version,
                        const core::record& record, std::string_view bytes);
  /// Replaces a record with one of the same version, which `bytes` encode.
  storage::status rewrite(const std::string& key,
                          const stored_version& old_version,
                          const core::record& record, std::string_view bytes);
  storage::status remove(const std::string& key, const stored_version& version);

  /// The rows and bytes that `rewrite` and `remove` have written since the last
  /// call.
  std::pair<size_t, size_t> take_cleanup_size() {
    return {std::exchange(cleanup_rows_, 0), std::exchange(cleanup_bytes_, 0)};
  }

  /// Encodes a record into a reused buffer, without storing it.
  const std::string& encode(const core::record& record);
  /// The bytes of the last `encode`, or `store` without bytes. Call it once.
  core::shared_bytes take_encoded() {
    return core::shared_bytes::take(buffer_);
  }
  /// The error for an operation whose stored record is corrupt.
  replica_answer corruption_error(uint64_t id) const;
  /// The error for an operation whose record may be in a damaged block.
  replica_answer damage_error(uint64_t id, errc code) const;

private:
  void schedule_sweep(std::string_view key, const core::record& record);

  const shard_context& context_;
  shard_transaction& transaction_;
  shard_metadata& metadata_;
  std::string buffer_;
  size_t cleanup_rows_ = 0;
  size_t cleanup_bytes_ = 0;
};

} // namespace covey
