#include "covey/actors/storage/record_store.hpp"

#include "covey/core/leaderless/caspaxos/promise.hpp"
#include "covey/messages/message_clock.hpp"
#include "covey/storage/layout.hpp"

#include <algorithm>

namespace covey {

using storage::status;

status record_store::find(const storage::hashed_key& key,
                          std::string_view& bytes) {
  auto& session = transaction_.session();
  if (session.recall(context_.config.shard, key, bytes))
    return status::ok;
  auto found = session.get_hashed(context_.config.shard, key, bytes);
  // The read may have waited for the disk while a start deadline passed.
  message_clock::expire();
  if (found == status::failed
      && is_planted(context_.config.planted, planted_bug::error_is_absence))
    return status::not_found;
  return found;
}

status record_store::load(const located_op& at, loaded_record& out) {
  std::string_view bytes;
  auto found = find(at, bytes);
  if (found == status::ok)
    out.bytes.assign(bytes);
  else if (found == status::not_found)
    out.bytes.clear();
  else
    return found;
  out.decode();
  return status::ok;
}

stored_version record_store::describe(std::string_view key,
                                      std::string_view bytes,
                                      const core::record& record) const {
  return {context_.config.trees ? core::version_hash(record) : 0,
          metadata_.usage.measure(key, bytes.size(), record)};
}

std::optional<stored_version>
record_store::version_of(std::string_view key, std::string_view bytes,
                         const core::record& record) const {
  if (bytes.empty())
    return std::nullopt;
  return describe(key, bytes, record);
}

status record_store::store(const storage::hashed_key& key,
                           const std::optional<stored_version>& old_version,
                           const core::record& record) {
  return store(key, old_version, record, encode(record));
}

[[gnu::flatten]] status
record_store::store(const storage::hashed_key& key,
                    const std::optional<stored_version>& old_version,
                    const core::record& record, std::string_view bytes) {
  // The record's values may point into the session, which the put invalidates.
  schedule_sweep(key.bytes, record);
  auto usage = metadata_.usage.measure(key.bytes, bytes.size(), record);
  auto& session = transaction_.session();
  auto result = session.put_hashed(context_.config.shard, key, bytes);
  if (result != status::ok)
    return result;
  transaction_.advance();
  metadata_.usage.changed(
    key.bytes, old_version ? old_version->usage : core::record_usage{}, usage);
  result = metadata_.trees.changed(
    session, key.bytes,
    old_version ? std::optional{old_version->hash} : std::nullopt, record);
  if (result != status::ok || metadata_.promises.empty())
    return result;
  return metadata_.promises.fulfil(session, std::string{key.bytes},
                                   core::accepted_ballot(record));
}

status record_store::rewrite(const std::string& key,
                             const stored_version& old_version,
                             const core::record& record,
                             std::string_view bytes) {
  metadata_.usage.changed(key, old_version.usage,
                          metadata_.usage.measure(key, bytes.size(), record));
  ++cleanup_rows_;
  cleanup_bytes_ += key.size() + bytes.size();
  return transaction_.session().put(context_.config.shard, key, bytes);
}

status record_store::remove(const std::string& key,
                            const stored_version& version) {
  auto& session = transaction_.session();
  ++cleanup_rows_;
  cleanup_bytes_ += key.size();
  auto result = session.remove(context_.config.shard, key);
  if (result != status::ok)
    return result;
  metadata_.usage.changed(key, version.usage, {});
  return metadata_.trees.removed(session, key, version.hash);
}

const std::string& record_store::encode(const core::record& record) {
  buffer_.clear();
  core::encode(record, buffer_);
  return buffer_;
}

replica_answer record_store::corruption_error(uint64_t id) const {
  return refusal(id, errc::storage_failed,
                 "the stored record of this key on " + context_.node->me().name
                   + " cannot be decoded; check that node's disk");
}

replica_answer record_store::damage_error(uint64_t id, errc code) const {
  context_.node->disk.has_had_damage = true;
  return refusal(id, code,
                 "the key is in a damaged block on " + context_.node->me().name
                   + "; retry, and check `covey status` if this continues");
}

void record_store::schedule_sweep(std::string_view key,
                                  const core::record& record) {
  for (const auto& sibling : record.siblings) {
    if (!sibling.tombstone && sibling.expires_at_ms == 0
        && sibling.entry != core::entry_kind::expiry)
      continue;
    if (storage::record_position at; storage::parse_record_key(key, at))
      metadata_.watermarks.stored({at.group, at.slot}, record);
    return;
  }
}

} // namespace covey
