// The prepared parts of one partition.

#pragma once

#include "covey/core/linearizable/leader_rows.hpp"
#include "covey/core/linearizable/transactions/intent.hpp"

namespace covey::core {

/// Keeps the intents in rows and in memory, and their locks in step with them.
/// The object lasts for one term. Times are monotonic.
class intent_table {
public:
  static constexpr size_t max_intents = 10'000;
  static constexpr size_t max_bytes = 64 << 20;
  /// A part that is older asks for help in finishing.
  static constexpr uint64_t overdue_ms = 500;

  /// `rows` outlives this object.
  intent_table(leader_rows& rows, uint64_t now_ms);

  bool is_full() const {
    return all_.size() >= max_intents || bytes_ >= max_bytes;
  }
  /// Null if there is none.
  const intent* find(const part_id& id) const;
  /// None of its places is locked.
  void add(intent x, uint64_t now_ms);
  /// Applies the intent, and keeps a record of it if there are `others`. No
  /// limit applies, and the disk may be full.
  void commit(const part_id& id, std::vector<part_address> others,
              const execution_context& context, uint64_t now_ms);
  void remove(const part_id& id);

  bool has_overdue(uint64_t now_ms) const;
  /// Aborts the attempts whose home this is and whose gateway is too slow, ends
  /// the lock of a backup whose home is, and
  /// drops those parts that forced recovery has left in another's range.
  void expire(const execution_context& context, uint64_t now_ms);
  /// Some of the overdue parts that need another partition to finish.
  std::vector<part_header> overdue(uint64_t now_ms) const;

private:
  struct entry {
    intent stored;
    uint64_t holder = 0;
    uint64_t since_ms = 0;
    size_t bytes = 0;
  };

  void hold(intent x, size_t bytes, uint64_t now_ms);
  void apply_effects(const intent& x, execution_context context);

  leader_rows& rows_;
  /// Invariant: a part is added once and committed at most once, and holds its
  /// locks until it is committed or removed.
  std::map<part_id, entry> all_;
  size_t bytes_ = 0;
};

} // namespace covey::core
