// Deletion of slots that have moved to other nodes.

#pragma once

#include "covey/actors/storage/durability_queue.hpp"
#include "covey/actors/storage/range_query.hpp"
#include "covey/actors/storage/record_store.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace covey {

/// Deletes a slot's records in small steps, so that requests are not delayed.
class slot_remover {
public:
  static constexpr size_t rows_per_step = 128;

  slot_remover(const shard_context& context, shard_transaction& transaction,
               record_store& records, durability_queue& durability)
    : context_(context), transaction_(transaction), records_(records),
      durability_(durability) {}

  /// Deletes the next records, unless this node still replicates the slot. True
  /// once the slot is empty and the deletions are on disk.
  bool step(const slot_removal& slot);
  /// What `step` will read.
  range_query reads_of(const slot_removal& slot) const;
  /// Slots may have returned to this node.
  void view_changed() {
    resume_at_.clear();
  }

private:
  bool may_remove(const slot_removal& slot) const;
  key_range unread(const core::group_slot& at) const;

  const shard_context& context_;
  shard_transaction& transaction_;
  record_store& records_;
  durability_queue& durability_;
  /// The sequence number of the last deletion.
  uint64_t last_sequence_ = 0;
  /// For partly deleted slots, the key after the last deletion. A scan from the
  /// start of the slot would step over every deletion marker again.
  std::map<core::group_slot, std::string> resume_at_;
};

} // namespace covey
