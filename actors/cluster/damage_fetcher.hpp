// The part of the slot mover that fetches the records of damaged blocks
// (docs/internals/design/damage.md).

#pragma once

#include "covey/actors/cluster/slot_fetcher.hpp"
#include "covey/core/leaderless/repair/damaged_records.hpp"

#include <deque>

namespace covey {

/// Works in passes over the damaged ranges of all shards. The next pass retries
/// every part that has failed.
class damage_fetcher {
public:
  /// Both must outlive this object.
  damage_fetcher(mover_context& cx, const slot_fetcher& slots)
    : cx_(cx), slots_(slots) {}

  /// Ignores the responses to other operations.
  void take(const replica_answers& answers);
  void tick();

private:
  /// The operations of the slot fetcher have lower IDs.
  static constexpr uint64_t first_id = uint64_t{1} << 62U;

  struct shard_range : storage::damaged_range {
    uint32_t shard = 0;
  };

  /// A range within one keyspace and slot, or one that has no records to keep.
  struct part {
    shard_range range;
    core::keyspace_slot place;
    size_t awaited = 0;
    uint64_t deadline_us = 0;
    uint64_t watermark_ms = 0;
    std::vector<core::range_page> pages;
  };

  /// The slots of a keyspace in which a pass has found new losses.
  struct loss {
    uint32_t first_slot = UINT32_MAX;
    uint32_t last_slot = 0;
  };

  void begin_pass();
  /// The engine can end a loss by itself. This then sends the shard an empty
  /// patch, so that anti-entropy repair resumes in the slots of that loss.
  void resume_after_losses();
  void end_pass();
  void pump();
  /// Starts the first part of `range`, and returns the rest.
  shard_range start(shard_range range);
  void ask(part x, const std::string& key);
  void merge(const part& x);
  void send_patch(const part& x, record_patch patch);

  mover_context& cx_;
  const slot_fetcher& slots_;
  std::deque<shard_range> queue_;
  /// By the ID of their operations, which is the same for all replicas.
  std::map<uint64_t, part> parts_;
  uint64_t last_id_ = first_id;
  size_t open_patches_ = 0;
  bool is_in_pass_ = false;
  /// By shard: a key that was lost, until the shard has resumed.
  std::map<uint32_t, std::string> lost_keys_;
  bool has_repaired_ = false;
  uint64_t next_pass_ms_ = 0;
  uint64_t next_lost_pass_ms_ = 0;
  core::epoch_id epoch_;
  uint64_t newest_damage_ = 0;
  /// All damaged records were written before this date.
  uint64_t found_us_ = 0;
  /// By keyspace name.
  std::map<std::string, loss> losses_;
  /// Their damage was repaired without some of the other replicas.
  std::set<std::string> doubtful_keyspaces_;
};

} // namespace covey
