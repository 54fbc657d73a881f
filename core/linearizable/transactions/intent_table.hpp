// The prepared parts of one partition.

#pragma once

#include "covey/core/linearizable/leader_rows.hpp"
#include "covey/core/linearizable/transactions/intent.hpp"
#include "covey/core/linearizable/transactions/lock_report.hpp"
#include "covey/core/raft/group_state.hpp"

namespace covey::core {

/// Keeps the intents in rows and in memory, and their locks in step with them.
/// The object lasts for one term. Times are monotonic.
class intent_table {
public:
  static constexpr size_t max_intents = 10'000;
  static constexpr size_t max_bytes = 64 << 20;

  /// `rows` outlives this object.
  intent_table(leader_rows& rows, uint64_t now_ms,
               raft::planted_bug planted = raft::planted_bug::none);

  bool is_full() const {
    return all_.size() >= max_intents || bytes_ >= max_bytes;
  }
  /// Null if there is none.
  const intent* find(const part_id& id) const;
  bool has_part_of(const request_id& attempt) const;
  /// None of its places is locked.
  void add(intent x, uint64_t now_ms);
  /// Takes the place of the part's pending intent, whose locks it keeps. No
  /// other part has locked any of its places.
  void replace(intent x);
  /// The part's number in the `key_locks`; 0 if the part is unknown.
  uint64_t holder_of(const part_id& id) const {
    auto i = all_.find(id);
    return i != all_.end() ? i->second.holder : 0;
  }
  /// The driver of the part is alive. Does nothing if the part is unknown.
  void renew(const part_id& id, uint64_t now_ms);
  /// Applies the intent, and keeps a record of it if there are `others`. No
  /// limit applies, and the disk may be full.
  void commit(const part_id& id, std::vector<part_address> others,
              const execution_context& context, uint64_t now_ms);
  /// As `remove`, for a part that has not committed. It is counted.
  void abort(const part_id& id);
  void remove(const part_id& id);

  lock_report report(uint64_t now_ms) const;
  /// A part is overdue once it is stuck, and then needs help to finish.
  bool has_overdue(uint64_t now_ms) const;
  /// Aborts the undecided homes whose driver has fallen silent, and ends the
  /// locks of such backups. Every other part waits for its home's decision.
  void expire(const execution_context& context, uint64_t now_ms);
  /// Some of the overdue parts that need another partition to finish.
  std::vector<part_header> overdue(uint64_t now_ms) const;

private:
  struct entry {
    intent stored;
    uint64_t holder = 0;
    uint64_t renewed_ms = 0;
    size_t bytes = 0;
    /// Set if forced recovery has left the part's own address in the range of
    /// another partition. Steps to this address reach the part.
    std::optional<part_address> reached_at{};
  };

  void hold(intent x, size_t bytes, uint64_t now_ms);
  bool is_overdue(const entry& x, uint64_t now_ms) const;
  void apply_effects(const intent& x, execution_context context);

  leader_rows& rows_;
  raft::planted_bug planted_;
  /// Invariant: a part is added once and committed at most once, and holds its
  /// locks until it is committed or removed.
  std::map<part_id, entry> all_;
  size_t bytes_ = 0;
  uint64_t aborts_ = 0;
};

} // namespace covey::core
