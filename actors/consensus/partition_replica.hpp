// One replica of one partition: Raft, and execution while it leads.

#pragma once

#include "covey/actors/consensus/partition_store.hpp"
#include "covey/core/consensus/executor.hpp"
#include "covey/core/consensus/partition_settings.hpp"

namespace covey {

/// A batch, or a response, and the member that it comes from or goes to.
struct received_batch {
  core::member_index member = 0;
  core::uuid sender;
  core::batch batch;
};
using addressed_response = std::pair<core::member_index, core::batch_response>;

/// The owner calls `log_settings`, `execute`, `write` and `finish` in this
/// order in each turn. It may call only `write` with an open transaction.
class partition_replica {
public:
  /// `store` and `execution` outlive the replica.
  partition_replica(partition_store& store,
                    const core::executor_options& execution,
                    partition_store::stored_replica stored,
                    core::raft::voter_id self,
                    const core::raft::options& options, uint64_t seed);

  core::raft::node& raft() {
    return raft_;
  }
  const core::raft::node& raft() const {
    return raft_;
  }
  uint32_t space() const {
    return space_;
  }

  /// Queues a batch, replacing an earlier one of the same sender and lane.
  void submit(received_batch x);
  bool has_runnable_batch() const;
  bool has_chores(uint64_t date_ms, bool may_expire) const {
    return executor_ && executor_->has_chores(date_ms, may_expire);
  }

  /// This replica leads a closed partition, and refuses all batches.
  bool is_closed() const {
    return executor_ && settings_.is_closed;
  }

  /// A serving leader proposes `x` if its epoch is newer than that of the
  /// logged settings. They apply to everything that it executes afterwards.
  void log_settings(const core::partition_settings& x);
  /// Runs queued batches until `end_us`, deletes about `chores` rows more than
  /// they wrote, and proposes the effects as one entry. Returns the number of
  /// deleted rows.
  size_t execute(core::execution_context context, uint64_t end_us,
                 size_t chores);
  void write(bool may_send_pages);
  /// Appends the messages and responses that may leave now. Returns the Raft
  /// write that waits for a flush, or 0.
  uint64_t finish(std::vector<core::group_message>& messages,
                  std::vector<addressed_response>& responses);

private:
  /// Results that wait until `index` is applied and `round` is confirmed.
  struct held_response {
    uint64_t index = 0;
    uint64_t round = 0;
    addressed_response response;
  };

  addressed_response response_to(const received_batch& x,
                                 core::batch_response::kind what) const;
  /// Null unless commands may run.
  core::raft::leader* serving_leader();
  void end_leadership(std::vector<addressed_response>& responses);

  partition_store& store_;
  const core::executor_options& execution_;
  core::partition_id id_;
  uint32_t space_;
  core::raft::node raft_;
  core::raft::output output_;
  std::deque<received_batch> queue_;
  // Of the term `executor_term_`.
  uint64_t executor_term_ = 0;
  std::optional<partition_store::rows> rows_;
  std::optional<core::executor> executor_;
  core::partition_settings settings_;
  std::deque<held_response> held_;
};

} // namespace covey
