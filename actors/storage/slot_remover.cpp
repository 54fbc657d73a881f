#include "covey/actors/storage/slot_remover.hpp"

#include "covey/core/cluster/ring/slot.hpp"
#include "covey/storage/layout.hpp"

#include <string>
#include <utility>
#include <vector>

namespace covey {

using storage::status;

bool slot_remover::may_remove(const slot_removal& slot) const {
  return core::shard_of(slot.slot, context_.node->shards)
           == context_.config.shard
         && !context_.replicates(slot.group, slot.slot);
}

key_range slot_remover::unread(const core::group_slot& at) const {
  auto resume = resume_at_.find(at);
  return {resume != resume_at_.end() ? resume->second
                                     : storage::slot_begin(at.group, at.slot),
          storage::slot_begin(at.group, at.slot + 1u)};
}

range_query slot_remover::reads_of(const slot_removal& slot) const {
  core::group_slot at{slot.group, slot.slot};
  range_query query;
  query.table = context_.config.shard;
  query.max_rows = rows_per_step;
  if (may_remove(slot) && !records_.is_empty(at))
    query.ranges.push_back(unread(at));
  return query;
}

bool slot_remover::step(const slot_removal& slot) {
  if (!may_remove(slot))
    return false;
  core::group_slot at{slot.group, slot.slot};
  std::vector<std::pair<std::string, stored_version>> versions;
  auto more = false;
  auto collect = [&](std::string_view key, std::string_view bytes) {
    // A corrupt record stays, because it was not copied to the new replicas.
    auto record = core::decode_record(bytes);
    more = !record || versions.size() == rows_per_step;
    if (!more)
      versions.emplace_back(key, records_.describe(key, bytes, *record));
    return !more;
  };
  auto [from, to] = unread(at);
  auto is_empty = records_.is_empty(at);
  if (!is_empty
      && records_.session().scan(context_.config.shard, from, to, collect)
           != status::ok)
    return false;
  if (versions.empty()) {
    // Only the Merkle tree or a scan of the whole slot shows that it is empty.
    auto resumed = !more && resume_at_.erase(at) > 0;
    // Other nodes purge tombstones once the slot is reported as removed, so a
    // crash must not bring its records back.
    return !more && (is_empty || !resumed)
           && durability_.is_flushed(last_sequence_);
  }
  auto remove_all = [&] {
    transaction_.session().make_room();
    transaction_.advance();
    for (const auto& [key, version] : versions)
      if (auto result = records_.remove(key, version); result != status::ok)
        return result;
    return status::ok;
  };
  if (transaction_.run(remove_all) == status::ok) {
    resume_at_[at] = versions.back().first + '\0';
    last_sequence_ = transaction_.sequence();
    durability_.request_flush(last_sequence_);
  }
  return false;
}

} // namespace covey
