// One replica of one partition: Raft, stale reads, and execution while it
// leads.

#pragma once

#include "covey/actors/linearizable/applied_reader.hpp"
#include "covey/actors/linearizable/partition_leader.hpp"
#include "covey/core/linearizable/stale_reads.hpp"

namespace covey {

/// The owner calls `execute`, `write` and `finish` in this order in each turn.
/// It may call only `write` with an open transaction.
class partition_replica {
public:
  /// `host` outlives the replica.
  partition_replica(const partition_leader::services& host,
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

  core::replica_freshness& freshness() {
    return freshness_;
  }
  core::stale_load& stale_load() {
    return stale_load_;
  }

  void submit(received_batch x);
  bool has_batches() const {
    return !queue_.empty() || has_stale_reads()
           || (beside_ && beside_->has_batches());
  }
  bool has_stale_reads() const {
    return stale_ && stale_->has_batches();
  }
  /// Whether another turn would make progress.
  bool has_work(const turn_budget& budget) const;
  bool has_chores(uint64_t date_ms, bool may_expire,
                  const core::eviction_limits& limits) const {
    return leader_ ? leader_->has_chores(date_ms, may_expire, limits)
                   : is_serving();
  }
  std::optional<core::room_claim> room() const {
    return leader_ ? leader_->room() : std::nullopt;
  }
  uint64_t expiry_lag_ms(uint64_t date_ms) const {
    return leader_ ? leader_->expiry_lag_ms(date_ms) : 0;
  }
  core::split_report splits() const {
    auto result = leader_ ? leader_->splits() : core::split_report{};
    stale_load_.amend(result);
    return result;
  }
  core::lock_report locks() const {
    return leader_ ? leader_->locks() : core::lock_report{};
  }
  std::vector<core::part_header> overdue_parts() const {
    return leader_ ? leader_->overdue_parts()
                   : std::vector<core::part_header>{};
  }
  /// This replica leads a closed partition, and refuses all batches.
  bool is_closed() const {
    return leader_ && leader_->is_closed();
  }
  bool is_busy() const {
    // A new leader may have inherited the pieces, and not be serving yet.
    const auto& group = raft_.group();
    return (leader_ && leader_->is_busy())
           || (raft_.leader_id() == group.self
               && group.entries.is_piece(group.applied + 1));
  }
  bool kill_script() {
    return leader_ && leader_->kill_script();
  }

  /// As `view_terms::leadership`, or 0 unless this replica leads.
  uint64_t leadership() {
    return leader_ && raft_.as_leader() != nullptr
               && leader_term_ == raft_.group().term
             ? leader_->view().leadership()
             : 0;
  }
  /// As in `partition_leader`.
  void tick(bool has_date) {
    if (leader_)
      leader_->tick(has_date);
  }

  /// As `partition_leader::execute`, if this replica is a serving leader.
  void execute(const core::partition_settings& settings,
               const core::host_context& context, turn_budget& budget);
  /// Runs the queued stale reads if the replica is at most `limit_ms` behind at
  /// the monotonic `now_ms`, and otherwise refuses them. 0 refuses all.
  void serve_stale_reads(uint64_t limit_ms, uint64_t now_ms,
                         core::host_context context, turn_budget& budget);
  /// The arguments are those of `raft::node::take_output`.
  void write(bool may_send_pages, bool may_postpone);
  /// Appends the responses that may leave now. Returns Raft's output, of which
  /// the owner must carry out the steps after the first.
  core::raft::output& finish(std::vector<addressed_response>& responses,
                             turn_budget& budget);

private:
  bool is_serving() const;
  /// Lets plain reads pass a long operation.
  void read_beside_leader(core::host_context context, turn_budget& budget);

  const partition_leader::services& host_;
  core::partition_id id_;
  uint32_t space_;
  core::raft::node raft_;
  core::raft::output output_;
  std::vector<received_batch> queue_;
  /// Of the term `leader_term_`.
  std::optional<partition_leader> leader_;
  uint64_t leader_term_ = 0;
  /// Of that term, while a long operation runs.
  std::unique_ptr<applied_reader> beside_;
  core::replica_freshness freshness_;
  core::stale_load stale_load_;
  /// Of the current copy; null until the first stale read.
  std::unique_ptr<applied_reader> stale_;
};

} // namespace covey
