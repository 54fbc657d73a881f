#include "covey/actors/storage/record_store.hpp"

#include "covey/core/leaderless/caspaxos/promise.hpp"
#include "covey/storage/layout.hpp"

#include <algorithm>

namespace covey {

using storage::status;

status record_store::find(const std::string& key, std::string_view& bytes) {
  auto& session = transaction_.session();
  if (session.recall(context_.config.shard, key, bytes))
    return status::ok;
  if (metadata_.filter.excludes(key)) {
    ++context_.node->worker.counters.filter_skips;
    return status::not_found;
  }
  auto found = session.get(context_.config.shard, key, bytes);
  if (found == status::failed
      && is_planted(context_.config.planted, planted_bug::error_is_absence))
    return status::not_found;
  return found;
}

status record_store::load(const std::string& key, loaded_record& out) {
  std::string_view bytes;
  auto found = find(key, bytes);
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

status record_store::store(const std::string& key,
                           const std::optional<stored_version>& old_version,
                           const core::record& record) {
  return store(key, old_version, record, encode(record));
}

status record_store::store(const std::string& key,
                           const std::optional<stored_version>& old_version,
                           const core::record& record, std::string_view bytes) {
  // The record's values may point into the session, which the put invalidates.
  schedule_sweep(key, record);
  auto ballot = core::accepted_ballot(record);
  auto usage = metadata_.usage.measure(key, bytes.size(), record);
  auto& session = transaction_.session();
  auto result = session.put(context_.config.shard, key, bytes);
  if (result != status::ok)
    return result;
  metadata_.filter.add(key);
  transaction_.advance();
  metadata_.usage.changed(key, old_version.value_or(stored_version{}).usage,
                          usage);
  result = metadata_.trees.changed(
    session, key, old_version ? std::optional{old_version->hash} : std::nullopt,
    record);
  if (result != status::ok)
    return result;
  return metadata_.promises.fulfil(session, key, ballot);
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

void record_store::schedule_sweep(const std::string& key,
                                  const core::record& record) {
  auto needs_sweep = [](const core::sibling& sibling) {
    return sibling.tombstone || sibling.expires_at_ms != 0
           || sibling.entry == core::entry_kind::expiry;
  };
  storage::record_position at;
  if (std::any_of(record.siblings.begin(), record.siblings.end(), needs_sweep)
      && storage::parse_record_key(key, at))
    metadata_.watermarks.stored({at.group, at.slot}, record);
}

} // namespace covey
