#include "covey/actors/storage/damage/record_patcher.hpp"

#include "covey/core/leaderless/repair/damaged_records.hpp"
#include "covey/storage/layout.hpp"

namespace covey {

using storage::status;

namespace {

/// The shard reads these rows on its own thread.
constexpr size_t max_patched_rows = 1024;
constexpr size_t max_patched_bytes = 1 << 20;

} // namespace

status record_patcher::merge_own_rows(record_patch& patch) {
  size_t rows = 0;
  size_t bytes = 0;
  auto end = patch.to;
  auto visit = [&](std::string_view key, std::string_view value) {
    if (rows++ == max_patched_rows || bytes >= max_patched_bytes) {
      end = key;
      return false;
    }
    bytes += value.size();
    storage::record_position at;
    storage::parse_record_key(key, at);
    const auto* keyspace = context_.view->find_keyspace(at.keyspace);
    auto& record = patch.records[std::string{key}];
    if (keyspace != nullptr)
      record = core::repaired_record(
        value, record,
        std::max(patch.watermark_ms,
                 metadata_.watermarks.of({at.group, at.slot})),
        keyspace->policy);
    return true;
  };
  auto& session = transaction_.session();
  session.skip_damage(true);
  auto result
    = session.scan(context_.config.shard, patch.from, patch.to, visit);
  session.skip_damage(false);
  patch.records.erase(patch.records.lower_bound(end), patch.records.end());
  patch.to = std::move(end);
  return result;
}

status record_patcher::write(const record_patch& patch) {
  auto& session = transaction_.session();
  auto table = context_.config.shard;
  session.make_room();
  transaction_.advance();
  for (const auto& [key, fetched] : patch.records) {
    std::string_view own;
    auto result = session.get(table, key, own);
    // The row may have come from a cache, and be unreadable in the file.
    if (result == status::ok)
      result = session.put(table, key, std::string{own});
    else if (storage::is_damage(result))
      result = fetched.empty() ? session.remove(table, key)
                               : session.put(table, key, fetched);
    if (result != status::ok && result != status::not_found)
      return result;
  }
  return metadata_.trees.invalidate(
    session, {patch.from, patch.to},
    patch.records.empty() ? "" : patch.records.begin()->first);
}

std::string record_patcher::apply(record_patch patch) {
  if (patch.deadline_us < context_.node->wall_us()
      || (patch.is_complete && merge_own_rows(patch) != status::ok))
    return {};
  auto& session = transaction_.session();
  auto table = context_.config.shard;
  // A lost range is tried again and again, mostly without news.
  for (auto i = patch.records.begin();
       !patch.is_complete && i != patch.records.end();) {
    std::string_view own;
    i = storage::is_damage(session.get(table, i->first, own))
          ? std::next(i)
          : patch.records.erase(i);
  }
  if (patch.is_complete || !patch.records.empty()) {
    // The new records may lack dots that this shard has assigned.
    if (renewed_for_ < patch.damage_number)
      metadata_.renew_incarnation("it replaces records of a damaged block");
    renewed_for_ = std::max(renewed_for_, patch.damage_number);
    auto write_all = [&] {
      return write(patch);
    };
    if (transaction_.run(write_all) != status::ok)
      return {};
    metadata_.usage.invalidate();
  }
  // The rewrite of the damaged segment syncs the log before it takes effect.
  session.mark_damage(table,
                      {patch.from, patch.to,
                       patch.is_complete ? storage::damage_state::repaired
                                         : storage::damage_state::lost,
                       patch.damage_number});
  return patch.to;
}

} // namespace covey
