// The executor's side of read-modify-write on one key.

#pragma once

#include "covey/core/base/planted.hpp"
#include "covey/core/leaderless/caspaxos/update_batch.hpp"
#include "covey/core/leaderless/quorums/consistency.hpp"

#include <list>
#include <optional>
#include <string>
#include <vector>

namespace covey::core {

/// Defects for the simulation to find. Never set outside of tests.
enum class update_defect : uint8_t {
  none,
  rerun_adopted,
  refuse_unknown,
  trust_unsettled,
};

/// Runs the queued commands of one key in rounds of prepare and accept.
/// Source: Rystsov, "CASPaxos", 2018; docs/internals/design/updates.md has the
/// rest.
///
/// The caller must:
/// 1. call `start` in state `ready` and `execute` in state `executing`;
/// 2. after each call, send what `take_actions` returns, in the order of its
///    fields, and deliver the results;
/// 3. report only responses that belong to the current round and phase;
/// 4. call `tick` regularly until `empty`.
class update_core {
public:
  enum class state : uint8_t {
    /// No round is in progress.
    ready,
    /// Collecting promises and records from a quorum.
    preparing,
    /// Running commands on the value that was read.
    executing,
    /// Waiting for a quorum to store the proposal.
    accepting,
    /// The round failed; the next one can start after a tick.
    backing_off,
  };

  enum class failure : uint8_t {
    /// The replica knows a higher ballot or timestamp.
    conflict,
    /// A later round may succeed at this replica.
    transient,
    /// The replica cannot serve the key for now.
    permanent,
    /// Permanent, and the replica has certainly not stored the proposal.
    no_space,
  };

  struct plan {
    requirement need;
    home_set reachable = 0;
    conflict_policy policy = conflict_policy::siblings;
    /// The date, from which the ballot is taken.
    uint64_t date_us = 0;
  };

  struct actions {
    home_set prepare = 0;
    home_set accept = 0;
    home_set release = 0;
    /// The request ids that go with the prepare or the accept.
    std::vector<request_id> requests;
    std::shared_ptr<const std::string> proposal;
    bool adds_data = false;
    /// The proposal is chosen, and these replicas have stored it.
    home_set chosen = 0;
    std::vector<update_result> results;
  };

  static constexpr size_t max_batch = 256;
  static constexpr size_t max_batch_reply_bytes = 4 << 20;
  /// Proposals of unknown fate that are tracked before giving up.
  static constexpr size_t max_open_proposals = 16;
  /// How long a round waits for the other replicas after one has failed.
  static constexpr uint64_t stall_us = 500'000;

  explicit update_core(uint64_t executor,
                       update_defect defect = update_defect::none)
    : executor_(executor), defect_(defect) {}

  void submit(update_command command);
  /// Starts a round for the first commands of the queue.
  void start(plan next, uint64_t now_us);
  /// In state `ready`: fails the commands that `start` would take.
  void reject();
  /// Gives up the round, if any; the commands stay queued.
  void back_off();

  /// `interrupted`: the replica had an open promise to an earlier round.
  /// `known`: the requests of the batch that the replica has seen proposed.
  void promised(uint8_t replica, std::string record_bytes, bool interrupted,
                const std::vector<executed_request>& known, uint64_t now_us);
  void accepted(uint8_t replica);
  /// `floor`: with a conflict, the ballot to exceed.
  void failed(uint8_t replica, failure why, uint64_t floor, uint64_t now_us);
  /// Runs one step. With `wrap_up` the batch ends after the current command.
  void execute(const update_context& context, bool wrap_up);
  void tick(uint64_t now_us);

  actions take_actions();

  state current() const {
    return state_;
  }
  bool empty() const {
    return queue_.empty();
  }
  const update_command& front() const {
    return queue_.front().command;
  }
  uint64_t ballot() const {
    return round_.ballot;
  }
  /// The earliest deadline of the round's commands.
  uint64_t deadline_us() const {
    return round_.deadline_us;
  }
  /// Replicas that have succeeded in the current phase.
  home_set succeeded() const {
    return round_.succeeded;
  }

private:
  struct entry {
    update_command command;
    /// Part of a proposal that may have been stored.
    bool proposed = false;
    bool seen_elsewhere = false;
  };
  using queue = std::list<entry>;

  struct open_proposal {
    uint64_t ballot = 0;
    std::vector<update_result> results;
  };
  struct reading {
    std::string bytes;
    record parsed;
  };
  struct round {
    plan route;
    uint64_t ballot = 0;
    uint64_t started_us = 0;
    uint64_t deadline_us = UINT64_MAX;
    std::vector<entry*> commands;
    // Of the current phase.
    home_set succeeded = 0;
    home_set failed = 0;
    home_set unusable = 0;
    home_set full = 0;
    uint64_t first_failure_us = 0;
    /// A list, because records point into the bytes.
    std::list<reading> readings;
    /// A quorum has the value that was read, and no other round is open.
    bool settled = true;
    std::optional<update_batch> batch;
    std::shared_ptr<const std::string> outcome;
  };

  void select_commands();
  bool awaits(uint8_t replica) const;
  /// False if no commands are to run in this round.
  bool open_batch(const update_context& context);
  void propose();
  void complete();
  void end_round(state next);
  /// Fails the commands for which `matches` is true.
  template <class Predicate>
  void fail_if(Predicate matches);
  void fail_round();
  void forget_proposals();

  uint64_t executor_;
  update_defect defect_;
  state state_ = state::ready;
  queue queue_;
  round round_;
  /// Earlier proposals for the queued commands, oldest first.
  std::vector<open_proposal> open_;
  /// The highest ballot or timestamp seen.
  uint64_t floor_ = 0;
  uint32_t conflicts_ = 0;
  /// How long it took at most to learn of one of those conflicts.
  uint64_t lead_us_ = 0;
  actions actions_;
};

} // namespace covey::core
