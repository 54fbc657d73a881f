#include "covey/actors/storage/slot_remover.hpp"

#include "covey/core/ring/slot.hpp"
#include "covey/storage/layout.hpp"

#include <string>
#include <utility>
#include <vector>

namespace covey {

using storage::status;

bool slot_remover::step(const slot_removal& slot) {
  if (core::shard_of(slot.slot, context_.node->shards) != context_.config.shard
      || context_.replicates(slot.group, slot.slot))
    return false;
  std::vector<std::pair<std::string, uint64_t>> versions;
  auto more = false;
  auto collect = [&](std::string_view key, std::string_view bytes) {
    // A corrupt record stays, because it was not copied to the new replicas.
    auto record = core::decode_record(bytes);
    more = !record || versions.size() == rows_per_step;
    if (!more)
      versions.emplace_back(key, core::version_hash(*record));
    return !more;
  };
  if (records_.scan(storage::slot_begin(slot.group, slot.slot),
                    storage::slot_begin(slot.group, slot.slot + 1u), collect)
      != status::ok)
    return false;
  // Other nodes purge tombstones once the slot is reported as removed, so a
  // crash must not bring its records back.
  if (versions.empty())
    return !more && durability_.is_flushed(last_sequence_);
  auto remove_all = [&] {
    transaction_.advance();
    for (const auto& [key, version] : versions)
      if (auto result = records_.remove(key, version); result != status::ok)
        return result;
    return status::ok;
  };
  if (transaction_.run(remove_all) == status::ok) {
    last_sequence_ = transaction_.sequence();
    durability_.request_flush(last_sequence_);
  }
  return false;
}

} // namespace covey
