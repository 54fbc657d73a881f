// The open promises of a shard, in memory and in the system table.

#pragma once

#include "covey/actors/storage/shard_transaction.hpp"
#include "covey/core/leaderless/caspaxos/promise.hpp"
#include "covey/storage/engine.hpp"

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace covey {

/// Promises by record key (docs/internals/format/system-table.md). There is one
/// for each round in flight, and for each round that a failure has interrupted.
/// Changes are part of the caller's transaction, which ends with `committed` or
/// `rolled_back`.
class promise_table final : public transaction_participant {
public:
  static constexpr size_t capacity = 500'000;

  /// False if the store cannot be read.
  bool load(storage::session& session, uint32_t shard);

  bool empty() const {
    return entries_.empty();
  }
  core::promise find(std::string_view key) const {
    auto i = empty() ? entries_.end() : entries_.find(key);
    return i != entries_.end() ? i->second.current : core::promise{};
  }
  bool has_room(const std::string& key) const;
  /// Stands in for promises that the disk may have lost: the shard neither
  /// promises nor accepts a ballot up to this one, for any key.
  uint64_t fence() const {
    return fence_;
  }
  void set_fence(uint64_t ballot) {
    fence_ = ballot;
  }

  /// The ballot must be above that of the key's open promise.
  storage::status add(storage::session& session, const std::string& key,
                      const core::promise& next, uint64_t round);
  /// Restores the earlier promise if `round` holds the current one; returns
  /// not_found otherwise.
  storage::status release(storage::session& session, const std::string& key,
                          uint64_t round);
  /// Ends the promise if the record now carries its ballot or a higher one.
  storage::status fulfil(storage::session& session, const std::string& key,
                         uint64_t accepted_ballot);
  void committed() override;
  void rolled_back() override;

  /// Checks the next few promises, and removes the obsolete ones in a
  /// transaction of its own.
  void sweep(shard_transaction& transaction,
             const std::function<bool(const std::string& key, uint64_t ballot)>&
               is_obsolete);

private:
  struct entry {
    core::promise current;
    // Not stored: after a restart a release has no effect.
    core::promise previous;
    uint64_t round = 0;
  };

  /// An entry without a ballot removes the key.
  storage::status write(storage::session& session, const std::string& key,
                        const entry& next);
  entry replace(const std::string& key, const entry& next);

  std::string prefix_;
  std::map<std::string, entry, std::less<>> entries_;
  std::vector<std::pair<std::string, entry>> undo_;
  std::string swept_to_;
  uint64_t fence_ = 0;
};

} // namespace covey
