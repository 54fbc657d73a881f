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
#include <vector>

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

/// Assigns jobs to helpers, which it starts on demand and stops when they are
/// idle. A thread keeps megabytes of buffers from its largest job until it
/// ends.
class helper_pool {
public:
  /// One more helper runs the upkeep.
  static constexpr size_t max_helpers = 16;
  static constexpr uint64_t max_idle_ms = 30'000;

  struct assignment {
    partition_helper_actor helper;
    partition_job job;
  };

  explicit helper_pool(std::function<partition_helper_actor()> start)
    : start_(std::move(start)) {}
  /// Stops all helpers.
  ~helper_pool();
  helper_pool(const helper_pool&) = delete;
  helper_pool& operator=(const helper_pool&) = delete;

  void add(partition_job x);
  /// Nothing if no job waits, or all helpers are busy.
  std::optional<assignment> next();
  /// The helper has finished its job.
  void release(const partition_helper_actor& helper, uint64_t now_ms);
  /// Stops the helpers that have had no job for `max_idle_ms`, except for the
  /// one that ran the last job and the one for the upkeep.
  void stop_idle(uint64_t now_ms);

private:
  struct idle_helper {
    partition_helper_actor helper;
    uint64_t since_ms = 0;
  };

  std::function<partition_helper_actor()> start_;
  std::deque<partition_job> waiting_;
  partition_helper_actor upkeeper_;
  /// The last one has the warmest caches and compiled scripts.
  std::deque<idle_helper> idle_;
  std::vector<partition_helper_actor> busy_;
};

} // namespace covey

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(covey::partition_job)
