// The pages that a trigger has read and not yet delivered, one for each shard.

#pragma once

#include "covey/core/dynamodb/trigger/shard_delivery.hpp"

namespace covey::core::dynamodb {

/// A batch to post, or one record to set aside.
struct delivery_job {
  std::string shard;
  event_batch batch;
  /// Not 0: the record has failed this often, and must be set aside.
  uint32_t failed_attempts = 0;
  /// The cause of its last failure.
  std::string cause{};
};

/// What a trigger has done since it was created.
struct trigger_progress {
  stream_position position{};
  uint64_t delivered = 0;
  uint64_t set_aside = 0;
};

/// A shard has one job at a time, and one that pauses does not delay others.
/// `now_ms` is a steady time.
class delivery_queue {
public:
  delivery_queue(delivery_limits limits, uint64_t delivered, uint64_t set_aside)
    : limits_(limits), delivered_(delivered), set_aside_(set_aside) {}

  /// The page has records, and its shard has no other page here.
  void add(record_page x, uint64_t now_ms);
  /// For the shard that has been due longest, if any is due.
  std::optional<delivery_job> begin_job(uint64_t now_ms);
  /// For a record to set aside, a success means that it is stored. Returns what
  /// to acknowledge if the job has completed its page.
  std::optional<shard_advance> end_job(const delivery_job& job,
                                       const batch_outcome& outcome,
                                       uint64_t now_ms);

  /// `acknowledged` covers the completed pages. Adds the parts of the others.
  trigger_progress progress(stream_position acknowledged) const;
  /// Why a shard is held up, or an empty string.
  std::string problem() const;

private:
  struct held_page {
    shard_delivery records;
    shard_advance advance;
    uint64_t due_ms = 0;
    bool is_busy = false;
    /// The cause of the last job's failure.
    std::string problem{};
    /// The cause of the last failure in the function.
    std::string cause{};
  };

  delivery_limits limits_;
  uint64_t delivered_;
  uint64_t set_aside_;
  std::map<std::string, held_page> pages_;
};

} // namespace covey::core::dynamodb
