// Runs the commands of one round on the value that the round has read.

#pragma once

#include "covey/core/leaderless/caspaxos/lineage.hpp"
#include "covey/core/leaderless/caspaxos/update_command.hpp"

#include <string>
#include <vector>

namespace covey::core {

struct update_context {
  const procedure_table* procedures = nullptr;
  size_t max_value_bytes = 1 << 20;
  /// The time that commands see, and the time by which values expire.
  uint64_t now_ms = 0;
  uint64_t expired_ms = 0;
  /// When the keyspace was last flushed.
  uint64_t emptied_us = 0;
  /// Monotonic. Empty: commands are not timed.
  std::function<uint64_t()> now_us{};
};

/// Executes one step at a time, so that the caller can serve other work during
/// a long transaction. The bytes behind `base` must outlive the batch.
class update_batch {
public:
  update_batch(record base, const update_context& context);

  /// Runs the next step of `command`, and returns true after its last one.
  /// `seen_elsewhere`: another executor has proposed the same request id.
  bool step(const update_command& command, bool seen_elsewhere);

  bool changed() const {
    return changed_;
  }
  /// True if the batch found the key absent although a value is still stored,
  /// expired or behind a newer tombstone. A delete makes the absence final.
  bool hides_value() const {
    return hides_value_;
  }
  /// True if the proposal holds new data, which a full disk refuses. A smaller
  /// value or another expiry time is none.
  bool adds_data() const;
  size_t reply_bytes() const {
    return reply_bytes_;
  }
  const record& base() const {
    return base_;
  }
  const lineage& history() const {
    return history_;
  }
  std::vector<update_result>& results() {
    return results_;
  }
  /// The ids of the commands that have changed the value.
  const std::vector<request_id>& requests() const {
    return requests_;
  }

  /// The encoded record to propose: the new value, or else the old value under
  /// the new ballot. Call once.
  std::string propose(uint64_t executor, uint64_t ballot,
                      conflict_policy policy);

private:
  bool is_live(const sibling& s) const;
  void load(bool latest_only);
  /// The result of a command that must not run.
  std::optional<update_result> skip(const update_command& command,
                                    bool seen_elsewhere) const;
  /// Runs the next step and adds its reply. Returns false, without an effect,
  /// if the step has reached a limit.
  bool run(const update_command& command);
  /// Undoes the earlier steps. The last reply becomes that of the command.
  void roll_back(const update_command& command);
  void finish(const update_command& command);

  record base_;
  update_context context_;
  lineage history_;
  value_state state_;
  /// The `latest_only` with which `state_` was loaded.
  std::optional<bool> loaded_;
  size_t live_values_ = 0;
  bool changed_ = false;
  bool hides_value_ = false;
  size_t reply_bytes_ = 0;
  std::vector<update_result> results_;
  std::vector<request_id> requests_;
  // The command in progress.
  std::vector<reply> replies_;
  size_t command_bytes_ = 0;
  uint64_t command_us_ = 0;
  /// The state before its first change.
  std::optional<value_state> before_command_;
};

} // namespace covey::core
