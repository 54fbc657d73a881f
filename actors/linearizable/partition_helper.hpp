// Threads that do a partition host's slow work: disk access and long
// operations.

#pragma once

#include "covey/actors/linearizable/job_queue.hpp"
#include "covey/actors/node/node_context.hpp"

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/stateful_actor.hpp>
#include <caf/typed_event_based_actor.hpp>

#include <deque>
#include <memory>
#include <optional>

namespace covey {

/// Responds with the job's ID once it has run.
using partition_helper_actor
  = caf::typed_actor<caf::replies_to<partition_job>::with<uint64_t>>;

struct partition_helper_state {
  std::unique_ptr<storage::session> session;

  static inline constexpr const char* name = "partition-helper";
};

/// Spawn detached in production. `engine` outlives the actor.
partition_helper_actor::behavior_type partition_helper(
  partition_helper_actor::stateful_pointer<partition_helper_state> self,
  storage::engine* engine, const node_context_ptr& node);

/// Assigns jobs to helpers, which it starts on demand.
class helper_pool {
public:
  /// One more helper runs the upkeep.
  static constexpr size_t max_helpers = 16;

  struct assignment {
    partition_helper_actor helper;
    partition_job job;
  };

  explicit helper_pool(std::function<partition_helper_actor()> start)
    : start_(std::move(start)) {}

  void add(partition_job x);
  /// Nothing if no job waits, or all helpers are busy.
  std::optional<assignment> next();
  /// The helper has finished its job.
  void release(const partition_helper_actor& helper);

private:
  std::function<partition_helper_actor()> start_;
  std::deque<partition_job> waiting_;
  partition_helper_actor upkeeper_;
  /// The last one has the warmest caches and compiled scripts.
  std::vector<partition_helper_actor> idle_;
  size_t started_ = 0;
};

} // namespace covey

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::partition_job)
