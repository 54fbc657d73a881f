// The decisions behind stale reads: which replica serves them, whether it is
// recent enough, and what it returns.

#pragma once

#include "covey/core/cluster/ring/cluster_view.hpp"
#include "covey/core/linearizable/batch.hpp"
#include "covey/core/linearizable/contact_clock.hpp"
#include "covey/core/linearizable/operation_runner.hpp"
#include "covey/core/linearizable/splits/load_sampler.hpp"

namespace covey::core {

/// The voter that serves the stale reads of `self`: itself, or else one in its
/// data centre. Nothing if they go to the leader. The keyspace allows stale
/// reads, and the first of the `voters` is the preferred leader.
std::optional<member_index>
nearby_replica(const cluster_view& view, const keyspace& ks,
               const std::vector<member_index>& voters,
               std::optional<member_index> leader, member_index self,
               const std::function<bool(member_index)>& is_usable);

/// Tracks how recently a replica had applied all that its leader had committed.
/// Times are monotonic, and no clocks of different nodes are compared.
class replica_freshness {
public:
  /// At this time, the leader of `term` still had a majority, and nothing after
  /// `index` was committed.
  void note_commit(uint64_t term, uint64_t index, uint64_t now_ms);
  /// The leader is asleep, so it has committed nothing since its last message,
  /// and it still had a majority at this time.
  void renew(uint64_t now_ms) {
    note_commit(term_, newest_.index, now_ms);
  }
  /// Call it once the rows have the group's applied entries.
  void note_applied(const raft::group_state& group);
  /// The rows have every entry that was known to be committed at this time.
  std::optional<uint64_t> current_ms() const {
    return current_ms_;
  }

private:
  struct commit {
    uint64_t index = 0;
    std::optional<uint64_t> at_ms;
  };

  uint64_t term_ = 0;
  /// Under steady writes a replica may never reach the newest commit, so it
  /// also keeps an earlier one until it has applied that.
  commit awaited_;
  commit newest_;
  std::optional<uint64_t> current_ms_;
};

/// Of one run of stale reads, on the replica's monotonic clock.
struct read_horizon {
  /// As in `replica_freshness`.
  uint64_t current_ms = 0;
  /// The reads must reflect every write that was acknowledged before this time.
  uint64_t required_ms = 0;
};

/// Runs reads on the applied rows of one copy of a partition. It ignores locks,
/// hides expired keys, and discards any change.
class stale_executor {
public:
  /// `options` outlives the executor.
  explicit stale_executor(const executor_options& options)
    : options_(options), load_(options.now_us()) {}

  /// Returns the encoded results of the first items. An item that only the
  /// leader can run gets the status `deferred`. The results are empty if the
  /// context's meter has postponed the first item.
  /// Without a `horizon`, the reads are the plain reads of a leader that
  /// allows views, and their results need its confirmation.
  std::string run(row_reader& stored, const batch& x, const host_context& host,
                  std::optional<read_horizon> horizon);
  /// Without a horizon, and with eviction: as in `leader_notes`.
  std::vector<uint64_t> used_keys;
  /// Of the last `run`.
  execution_times take_times() {
    return std::move(times_);
  }
  const load_sampler& load() const {
    return load_;
  }

private:
  /// A transaction may be acknowledged while its part here is still an intent.
  /// Returns a time before which no such transaction was acknowledged.
  uint64_t settled_ms(row_reader& stored, uint64_t current_ms);

  const executor_options& options_;
  load_sampler load_;
  execution_times times_;
  /// The replica's `leader_notes::protocol`.
  std::any protocol_;
  /// The rows of the intents that existed as of `intents_ms_`.
  std::vector<std::string> intents_;
  uint64_t intents_ms_ = 0;
  uint64_t settled_ms_ = 0;
};

} // namespace covey::core
